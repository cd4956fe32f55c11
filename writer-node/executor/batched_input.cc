#include "writer-node/executor/batched_input.h"

#include <algorithm>
#include <utility>

#include "writer-node/executor/give_way.h"

namespace borealis::executor {
namespace {

// Splitting does not help against one frequent key, so it ends; the memory limit then decides.
constexpr size_t kSplitsMax = 3;

}  // namespace

void ClearKeys(sql::KeyTable* table) {
  while (table->ClearSome()) GiveWay();
}

void ClearRows(sql::RowArena* rows) {
  while (rows->DropChunk()) GiveWay();
}

SqlStatus BatchedInput::Open(Operator* source) {
  for (Level& level : levels_) level.rows->Release();
  levels_.clear();
  level_ = 0;
  split_ = ended_ = false;
  source_ = source;
  return source->Open();
}

SqlResult<bool> BatchedInput::Next(Row* row) {
  if (is_first()) return source_->Next(row);
  SQL_RETURN_IF_ERROR(state_->CheckCancel());
  const Level& level = levels_[level_ - 1];
  return level.rows->Take(level.parts_begun - 1, row);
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
  levels_.push_back({std::make_unique<SplitRows>(state_)});
}

SqlStatus BatchedInput::Defer(size_t hash, std::span<const Datum> row) {
  Split();
  const size_t part = (hash >> (level_ * SplitRows::kPartBits)) % SplitRows::kParts;
  return levels_.back().rows->Append(part, row);
}

bool BatchedInput::NextBatch() {
  const auto has_parts = [](const Level& level) { return level.parts_begun < SplitRows::kParts; };
  if (std::ranges::none_of(levels_, has_parts)) return false;
  for (; !has_parts(levels_.back()); levels_.pop_back()) levels_.back().rows->Release();
  ++levels_.back().parts_begun;
  level_ = levels_.size();
  split_ = ended_ = false;
  return true;
}

SqlStatus DuplicateFilter::Open(Operator* source) {
  ClearKeys(&seen_);
  memory_.ReleaseAll();
  new_rows_.clear();
  taken_ = 0;
  return input_.Open(source);
}

SqlResult<bool> DuplicateFilter::Next(Row* row, bool many) {
  if (taken_ == new_rows_.size()) {
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, NextRows(many));
    if (rows.empty()) return false;
    taken_ = 0;
  }
  const Datum* const values = new_rows_[taken_++];
  row->assign(values, values + width_);
  return true;
}

SqlResult<sql::RowBatch> DuplicateFilter::NextRows(bool many) {
  while (taken_ == new_rows_.size()) {
    new_rows_.clear();
    taken_ = 0;
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, many ? input_.NextRows() : input_.NextRow());
    SQL_RETURN_IF_ERROR(KeepNew(rows));
    if (!rows.empty()) continue;
    ClearKeys(&seen_);
    memory_.ReleaseAll();
    if (!input_.NextBatch()) break;
  }
  return sql::RowBatch(new_rows_).subspan(std::exchange(taken_, new_rows_.size()));
}

SqlStatus DuplicateFilter::KeepNew(sql::RowBatch rows) {
  keys_.Reserve(1);
  for (const Datum* row : rows) {
    for (size_t i = 0; i < slots_.size(); ++i) keys_.row(0)[i].Alias(row[slots_[i]]);
    const Datum* const key = slots_.empty() ? row : keys_.row(0);
    const sql::KeyTable::Hash hash = seen_.HashOf(key);
    if (seen_.Find(key, hash) != sql::KeyTable::kAbsent) continue;
    if (input_.IsFull(memory_.bytes())) {
      SQL_RETURN_IF_ERROR(input_.Defer(hash.partition_bits(), {row, width_}));
      continue;
    }
    seen_.Add(key, hash);
    SQL_RETURN_IF_ERROR(
        memory_.Charge(sql::BytesOfValues(key, seen_.width()) + sql::KeyTable::kEntryBytes));
    new_rows_.push_back(row);
  }
  return {};
}

}  // namespace borealis::executor
