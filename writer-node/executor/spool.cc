#include "writer-node/executor/spool.h"

#include <algorithm>

namespace borealis::executor {

SqlResult<bool> RowQueue::Next(Row* row) {
  if (position_ == rows_.size()) return false;
  SQL_RETURN_IF_ERROR(reader_.Get(position_++, row));
  return true;
}

void LazyRows::Reset() {
  rows_.Clear();
  opened_ = ended_ = false;
}

SqlResult<bool> LazyRows::Has(size_t index, bool many) {
  SQL_RETURN_IF_ERROR(state_->CheckCancel());
  if (index < rows_.size()) return true;
  if (ended_) return false;
  if (!std::exchange(opened_, true)) SQL_RETURN_IF_ERROR(source_.Open());
  SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, source_.Read(many));
  ended_ = rows.empty();
  for (const Datum* row : rows) SQL_RETURN_IF_ERROR(rows_.Append(Row(row, row + width_)));
  return !ended_;
}

SqlResult<sql::RowBatch> LazyRowsCursor::NextBatch() {
  batch_.clear();
  SQL_RETURN_IF_ERROR(rows_.Has(position_, true).status());
  const size_t end = std::min(rows_.rows().size(), position_ + sql::kBatchRowsMax);
  for (size_t read = 0, bytes = 0; position_ < end && bytes < sql::kBatchBytesMax; ++position_) {
    const Row* row = rows_.rows().InMemory(position_);
    if (row == nullptr) {
      if (read == from_disk_.size()) from_disk_.emplace_back();
      SQL_RETURN_IF_ERROR(reader_.Get(position_, &from_disk_[read]));
      row = &from_disk_[read++];
      bytes += MemoryOf(*row);
      if (bytes >= sql::kBatchBytesMax) from_disk_.resize(read);
    }
    batch_.push_back(row->data());
  }
  return sql::RowBatch(batch_);
}

SqlResult<bool> LazyRows::Get(size_t index, RowStore::Reader* reader, Row* row) {
  SQL_ASSIGN_OR_RETURN(const bool has, Has(index));
  if (!has) return false;
  SQL_RETURN_IF_ERROR(reader->Get(index, row));
  return true;
}

bool ChangeDetector::Changed(Row values) {
  if (std::exchange(seen_, true) && std::ranges::equal(values, values_, sql::Identical)) {
    return false;
  }
  values_ = std::move(values);
  return true;
}

bool ChangeDetector::Changed(const ExecState& state, const std::vector<int>& params) {
  Row values;
  values.reserve(params.size());
  for (int number : params) values.push_back(state.params[static_cast<size_t>(number - 1)]);
  return Changed(std::move(values));
}

}  // namespace borealis::executor
