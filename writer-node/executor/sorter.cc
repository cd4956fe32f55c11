#include "writer-node/executor/sorter.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace borealis::executor {

Sorter::Sorter(ExecState* state, RowLess less)
    : state_(state), less_(std::move(less)), memory_(state), spilled_(state, 0) {}

void Sorter::Reset(size_t keep) {
  keep_ = keep;
  rows_.clear();
  runs_.clear();
  unfinished_.clear();
  spilled_.Clear();
  memory_.ReleaseAll();
  position_ = 0;
}

SqlStatus Sorter::Add(std::span<const Datum> row) {
  const auto less = std::cref(less_);
  if (rows_.size() == keep_) {
    if (keep_ == 0 || less_.Compare(row.data(), rows_.front().data()) >= 0) return {};
    std::pop_heap(rows_.begin(), rows_.end(), less);
    rows_.back().assign(row.begin(), row.end());
    std::push_heap(rows_.begin(), rows_.end(), less);
    return {};
  }
  constexpr size_t kEntryBytes = 16;  // by which SortRows() sorts
  SQL_RETURN_IF_ERROR(
      memory_.Charge(sizeof(Row) + kEntryBytes + sql::BytesOfValues(row.data(), row.size())));
  rows_.emplace_back(row.begin(), row.end());
  if (rows_.size() == keep_) std::make_heap(rows_.begin(), rows_.end(), less);
  // Runs grow with their number, so that the pages of the merge take no more than one run did.
  const bool full = memory_.bytes() > runs_.size() * kSpillPageBytes &&
                    state_->ShouldSpill(memory_.bytes(), state_->work_memory());
  return full ? WriteRun() : SqlStatus();
}

SqlStatus Sorter::Sort() {
  if (runs_.empty()) return SortRows(state_, less_, &rows_);
  SQL_RETURN_IF_ERROR(WriteRun());
  std::vector<Row>().swap(rows_);
  for (Run& run : runs_) {
    SQL_RETURN_IF_ERROR(state_->CheckCancelNow());
    SQL_RETURN_IF_ERROR(Advance(&run));
  }
  return {};
}

SqlResult<bool> Sorter::Next(Row* row) {
  SQL_RETURN_IF_ERROR(state_->CheckCancel());
  if (position_ < rows_.size()) {
    *row = std::move(rows_[position_++]);
    return true;
  }
  if (unfinished_.empty()) return false;
  std::pop_heap(unfinished_.begin(), unfinished_.end(), Later{less_});
  Run* run = unfinished_.back();
  unfinished_.pop_back();
  *row = *run->head;
  SQL_RETURN_IF_ERROR(Advance(run));
  return true;
}

SqlStatus Sorter::WriteRun() {
  SQL_RETURN_IF_ERROR(SortRows(state_, less_, &rows_));
  runs_.push_back({spilled_.NewReader(), spilled_.size(), spilled_.size() + rows_.size()});
  for (Row& row : rows_) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_RETURN_IF_ERROR(spilled_.Append(std::move(row)));
  }
  rows_.clear();
  memory_.ReleaseAll();
  return {};
}

SqlStatus Sorter::Advance(Run* run) {
  if (run->next == run->end) return {};
  SQL_ASSIGN_OR_RETURN(run->head, run->reader.At(run->next++));
  unfinished_.push_back(run);
  std::push_heap(unfinished_.begin(), unfinished_.end(), Later{less_});
  return {};
}

}  // namespace borealis::executor
