// A merge sort: unlike std::sort it can be left in the middle, when the statement is cancelled.
#include "writer-node/executor/sort.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include "writer-node/executor/operators.h"
#include "writer-node/executor/spool.h"

namespace borealis::executor {

namespace {

constexpr size_t kRunRows = 256;

// Merges the sorted [begin, middle) and [middle, end). `space` is reused from call to call.
SqlStatus Merge(ExecState* state, const RowLess& less, Row* begin, Row* middle, Row* end,
                std::vector<Row>* space) {
  if (!less(*middle, middle[-1])) return {};
  space->assign(std::make_move_iterator(begin), std::make_move_iterator(middle));
  Row* out = begin;
  for (Row& left : *space) {
    for (; middle != end && less(*middle, left); ++middle) {
      SQL_RETURN_IF_ERROR(state->CheckCancel());
      *out++ = std::move(*middle);
    }
    SQL_RETURN_IF_ERROR(state->CheckCancel());
    *out++ = std::move(left);
  }
  return {};
}

// Sorts in memory; with a limit it keeps only the best rows, in a heap. Beyond work_mem it writes
// sorted runs to a file and merges them all at once, which takes one page of memory for each.
class SortOp final : public Operator {
 public:
  SortOp(ExecState* state, const planner::Sort& node)
      : state_(state),
        node_(node),
        child_(Build(state, *node.child)),
        less_(node.keys, TypesOf(node.child->columns)),
        memory_(state),
        spilled_(state, 0) {}

  SqlStatus Open() override {
    rows_.clear();
    runs_.clear();
    unfinished_.clear();
    spilled_.Clear();
    memory_.ReleaseAll();
    position_ = 0;
    SQL_RETURN_IF_ERROR(Load());
    if (runs_.empty()) return SortRows(state_, less_, &rows_);
    SQL_RETURN_IF_ERROR(WriteRun());
    for (Run& run : runs_) SQL_RETURN_IF_ERROR(Advance(&run));
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    if (position_ < rows_.size()) {
      row->swap(rows_[position_++]);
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

 private:
  struct Run {
    RowStore::Reader reader;
    size_t next = 0;
    size_t end = 0;
    const Row* head = nullptr;
  };
  // Of equal rows the one of the earlier run comes first, which keeps the sort stable.
  struct Later {
    const RowLess& less;
    bool operator()(const Run* a, const Run* b) const {
      const int order = less.Compare(*a->head, *b->head);
      return order != 0 ? order > 0 : a > b;
    }
  };

  SqlStatus Load() {
    SQL_ASSIGN_OR_RETURN(const auto limit, EvalCount(state_, node_.limit, true));
    SQL_ASSIGN_OR_RETURN(const auto offset, EvalCount(state_, node_.offset, false));
    size_t keep = SIZE_MAX;
    if (limit.has_value()) {
      keep = static_cast<size_t>(*limit) + static_cast<size_t>(offset.value_or(0));
    }
    const auto less = std::cref(less_);
    SQL_RETURN_IF_ERROR(child_->Open());
    for (Row row;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, child_->Next(&row));
      if (!more) return {};
      if (rows_.size() == keep) {
        if (keep == 0 || !less(row, rows_.front())) continue;
        std::pop_heap(rows_.begin(), rows_.end(), less);
        rows_.back() = row;
        std::push_heap(rows_.begin(), rows_.end(), less);
        continue;
      }
      SQL_RETURN_IF_ERROR(memory_.Charge(MemoryOf(row)));
      rows_.push_back(row);
      if (rows_.size() == keep) std::make_heap(rows_.begin(), rows_.end(), less);
      if (memory_.bytes() > RunBytes()) SQL_RETURN_IF_ERROR(WriteRun());
    }
  }

  // Runs grow with their number, so that the pages of the merge take no more than one run did.
  size_t RunBytes() const {
    if (state_->context.temp_directory.empty()) return SIZE_MAX;
    return std::max(state_->work_memory(), runs_.size() * kSpillPageBytes);
  }

  SqlStatus WriteRun() {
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

  SqlStatus Advance(Run* run) {
    if (run->next == run->end) return {};
    SQL_ASSIGN_OR_RETURN(run->head, run->reader.At(run->next++));
    unfinished_.push_back(run);
    std::push_heap(unfinished_.begin(), unfinished_.end(), Later{less_});
    return {};
  }

  ExecState* const state_;
  const planner::Sort& node_;
  OperatorPtr child_;
  const RowLess less_;
  MemoryAccount memory_;
  std::vector<Row> rows_;
  size_t position_ = 0;
  Spool spilled_;
  std::vector<Run> runs_;
  std::vector<Run*> unfinished_;  // a heap
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::Sort& node) {
  return std::make_unique<SortOp>(state, node);
}

SqlResult<std::optional<int64_t>> EvalCount(ExecState* state, const sql::ExprPtr& expr,
                                            bool limit) {
  if (expr == nullptr) return std::optional<int64_t>();
  SQL_ASSIGN_OR_RETURN(Datum value, state->Eval(*expr));
  if (value.is_null()) return std::optional<int64_t>();
  if (value.int_value() < 0) {
    return limit ? SqlStatus("2201W", "LIMIT must not be negative")
                 : SqlStatus("2201X", "OFFSET must not be negative");
  }
  return std::optional<int64_t>(value.int_value());
}

RowLess::RowLess(const std::vector<planner::SortKey>& keys, const std::vector<sql::Type>& types) {
  for (const planner::SortKey& key : keys) {
    const size_t slot = static_cast<size_t>(key.slot);
    keys_.push_back({slot, types[slot], key.descending, key.nulls_first});
  }
}

int RowLess::Compare(const Row& a, const Row& b) const {
  for (const Key& key : keys_) {
    const int order =
        sql::CompareForSort(key.type, a[key.slot], b[key.slot], key.descending, key.nulls_first);
    if (order != 0) return order;
  }
  return 0;
}

std::vector<planner::SortKey> KeysOfSlots(const std::vector<int>& slots) {
  std::vector<planner::SortKey> keys;
  keys.reserve(slots.size());
  for (int slot : slots) keys.push_back({slot});
  return keys;
}

SqlStatus SortRows(ExecState* state, const RowLess& less, std::vector<Row>* rows) {
  Row* const data = rows->data();
  const size_t size = rows->size();
  for (size_t from = 0; from < size; from += kRunRows) {
    if (from > 0) SQL_RETURN_IF_ERROR(state->CheckCancelNow());
    std::stable_sort(data + from, data + std::min(size, from + kRunRows), std::cref(less));
  }
  std::vector<Row> space;
  for (size_t run = kRunRows; run < size; run *= 2) {
    for (size_t from = 0; from + run < size; from += 2 * run) {
      Row* const middle = data + from + run;
      SQL_RETURN_IF_ERROR(
          Merge(state, less, data + from, middle, data + std::min(size, from + 2 * run), &space));
    }
  }
  return {};
}

}  // namespace borealis::executor
