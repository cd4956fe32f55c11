#include "writer-node/executor/range_scan.h"

#include <utility>

#include "writer-node/executor/batched_input.h"

namespace borealis::executor {

RangeScan::RangeScan(const planner::PlanNode& node, const RowReader* reader,
                     const catalog::IndexCodec* index, bool entries_only, const sql::Expr* filter)
    : node_(node),
      reader_(reader),
      state_(reader->state()),
      condition_(state_->ConditionToTest(filter)),
      walker_(reader, index, entries_only),
      rows_(reader->access().table->columns.size()),
      filter_(condition_, &state_->eval, PaceOf(state_)) {}

void RangeScan::Start(std::vector<KeyRange> ranges, bool backward) {
  parallel_ = nullptr;
  if (reader_->access().parallel != planner::ParallelScan::kNever) {
    undecided_ = std::exchange(ranges, {});
  }
  walker_.Start(std::move(ranges), backward);
}

SqlResult<bool> RangeScan::Advance() {
  if (!undecided_.empty()) {
    std::vector<KeyRange> ranges = std::exchange(undecided_, {});
    const bool partial = sink_ != nullptr && reader_->access().partial_aggregation;
    SQL_ASSIGN_OR_RETURN(parallel_,
                         ParallelScan::Start(state_, node_, reader_->access(),
                                             partial ? &sink_->aggregate_node() : nullptr, ranges));
    if (parallel_ == nullptr) {
      walker_.Start(std::move(ranges), false);
      return true;
    }
  }
  for (ParallelScan::Part part; parallel_ != nullptr;) {
    SQL_ASSIGN_OR_RETURN(const bool more, parallel_->Next(&part));
    if (!more) {
      parallel_ = nullptr;
    } else if (part.is_local) {
      walker_.Start(std::move(part.range.start), std::move(part.range.end), false);
      return true;
    } else if (!parallel_->aggregates()) {
      // They go through the filter again, as members may have applied only a part of it.
      walker_.StartWithRows(std::move(part.records));
      return true;
    } else {
      for (const txn::RowView& group : part.records.rows) {
        SQL_RETURN_IF_ERROR(sink_->MergeGroup(group.value));
      }
    }
  }
  return false;
}

SqlResult<bool> RangeScan::Next(Row* row) {
  for (;;) {
    // Only the rows that pass are copied.
    if (condition_ != nullptr) rows_.Reserve(1);
    if (condition_ == nullptr) row->assign(rows_.width(), Datum());
    Datum* const values = condition_ != nullptr ? rows_.row(0) : row->data();
    SQL_ASSIGN_OR_RETURN(const bool found, walker_.NextInto(values, condition_ != nullptr));
    if (!found) {
      SQL_ASSIGN_OR_RETURN(const bool more, Advance());
      if (!more) return false;
      continue;
    }
    if (condition_ == nullptr) return true;
    bool passes = false;
    SQL_RETURN_IF_ERROR(sql::EvalPredicate(*condition_, state_->eval, values, &passes));
    if (!passes) continue;
    row->assign(values, values + rows_.width());
    return true;
  }
}

SqlResult<sql::RowBatch> RangeScan::NextBatch() {
  for (;;) {
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, walker_.NextBatch(&rows_));
    if (rows.empty()) {
      SQL_ASSIGN_OR_RETURN(const bool more, Advance());
      if (!more) return rows;
      continue;
    }
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch passed, filter_.Apply(rows));
    if (!passed.empty()) return passed;
  }
}

}  // namespace borealis::executor
