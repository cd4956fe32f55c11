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

SqlResult<bool> LazyRows::Has(size_t index) {
  SQL_RETURN_IF_ERROR(state_->CheckCancel());
  if (index < rows_.size()) return true;
  if (ended_) return false;
  if (!std::exchange(opened_, true)) SQL_RETURN_IF_ERROR(source_->Open());
  Row row;
  SQL_ASSIGN_OR_RETURN(const bool more, source_->Next(&row));
  ended_ = !more;
  if (more) SQL_RETURN_IF_ERROR(rows_.Append(std::move(row)));
  return more;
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
