#include "writer-node/executor/batched_input.h"

#include <algorithm>
#include <utility>

#include "writer-node/executor/give_way.h"

namespace borealis::executor {
namespace {

// Each part takes a page of memory and, once that is full, a file.
constexpr int kBitsPerSplit = 6;
constexpr size_t kPartsPerSplit = size_t{1} << kBitsPerSplit;
// Splitting does not help against one frequent key, so it ends; the memory limit then decides.
constexpr int kSplitsMax = 4;
constexpr size_t kHashMemoryFactor = 2;  // PostgreSQL's default hash_mem_multiplier

}  // namespace

void ClearKeys(sql::KeyTable* table) {
  while (table->ClearSome()) GiveWay();
}

void ClearRows(sql::RowArena* rows) {
  while (rows->DropChunk()) GiveWay();
}

SqlStatus BatchedInput::Open(Operator* source) {
  if (rows_ != nullptr) rows_->Clear();
  for (Batch& batch : waiting_) batch.rows->Clear();
  waiting_.clear();
  level_ = 0;
  split_ = ended_ = false;
  source_ = source;
  return source->Open();
}

SqlResult<bool> BatchedInput::Next(Row* row) {
  if (is_first()) return source_->Next(row);
  if (position_ == rows_->size()) return false;
  SQL_RETURN_IF_ERROR(state_->CheckCancel());
  SQL_ASSIGN_OR_RETURN(const Row* found, reader_.At(position_++));
  *row = *found;
  return true;
}

SqlResult<sql::RowBatch> BatchedInput::NextRow() {
  SQL_ASSIGN_OR_RETURN(const bool more, Next(&row_));
  row_values_ = row_.data();
  return sql::RowBatch(&row_values_, more ? 1 : 0);
}

SqlResult<sql::RowBatch> BatchedInput::NextRows() {
  if (is_first() && source_->YieldsBatches()) return source_->NextBatch();
  if (!state_->allows_batches()) return NextRow();
  // The rows keep their storage from call to call. A short input makes only few of them.
  const size_t rows_max = std::clamp<size_t>(2 * gathered_.size(), 4, sql::kBatchRowsMax);
  gathered_values_.clear();
  for (size_t bytes = 0; !ended_ && gathered_values_.size() < rows_max;) {
    if (gathered_values_.size() == gathered_.size()) gathered_.emplace_back();
    Row& row = gathered_[gathered_values_.size()];
    SQL_ASSIGN_OR_RETURN(const bool more, Next(&row));
    ended_ = !more;
    if (ended_) break;
    gathered_values_.push_back(row.data());
    bytes += sql::BytesOfValues(row.data(), row.size());
    if (bytes < sql::kBatchBytesMax) continue;
    gathered_.resize(gathered_values_.size());
    break;
  }
  return sql::RowBatch(gathered_values_);
}

bool BatchedInput::IsFull(size_t bytes) const {
  // Once a key was deferred the table stays full, even if memory is plentiful again.
  return split_ || (level_ < kSplitsMax &&
                    state_->ShouldSpill(bytes, state_->work_memory() * kHashMemoryFactor));
}

void BatchedInput::Split() {
  if (std::exchange(split_, true)) return;
  for (size_t i = 0; i < kPartsPerSplit; ++i) {
    waiting_.push_back({std::make_unique<Spool>(state_, 0), level_ + 1});
  }
}

SqlStatus BatchedInput::Defer(size_t hash, std::span<const Datum> row) {
  Split();
  const size_t part = (hash >> (level_ * kBitsPerSplit)) % kPartsPerSplit;
  return waiting_[waiting_.size() - 1 - part].rows->AppendCopy(row);
}

bool BatchedInput::NextBatch() {
  if (waiting_.empty()) return false;
  if (rows_ != nullptr) rows_->Clear();
  rows_ = std::move(waiting_.back().rows);
  level_ = waiting_.back().level;
  waiting_.pop_back();
  reader_ = rows_->NewReader();
  position_ = 0;
  split_ = ended_ = false;
  return true;
}

SqlStatus DuplicateFilter::Open(Operator* source) {
  ClearKeys(&seen_);
  memory_.ReleaseAll();
  return input_.Open(source);
}

SqlResult<bool> DuplicateFilter::Next(Row* row) {
  for (;;) {
    SQL_ASSIGN_OR_RETURN(const bool more, input_.Next(row));
    if (!more) {
      ClearKeys(&seen_);
      memory_.ReleaseAll();
      if (input_.NextBatch()) continue;
      return false;
    }
    key_.clear();
    for (int slot : slots_) key_.push_back((*row)[static_cast<size_t>(slot)]);
    const Row& key = slots_.empty() ? *row : key_;
    const sql::KeyTable::Hash hash = seen_.HashOf(key.data());
    if (seen_.Find(key.data(), hash) != sql::KeyTable::kAbsent) continue;
    if (input_.IsFull(memory_.bytes())) {
      SQL_RETURN_IF_ERROR(input_.Defer(hash.partition_bits(), *row));
      continue;
    }
    seen_.Add(key.data(), hash);
    SQL_RETURN_IF_ERROR(memory_.Charge(MemoryOf(key) + sql::KeyTable::kEntryBytes));
    return true;
  }
}

}  // namespace borealis::executor
