// Reads the rows in ranges of one index that pass a filter: one at a time or in batches, and here
// or on the members. Internal to the executor.
#pragma once

#include <memory>
#include <vector>

#include "common/sql/batch/batch_eval.h"
#include "writer-node/executor/row_selector.h"
#include "writer-node/executor/scan_fragment.h"

namespace borealis::executor {

class RangeScan {
 public:
  // `filter` may be null. Borrows all.
  RangeScan(const planner::PlanNode& node, const RowReader* reader,
            const catalog::IndexCodec* index, bool entries_only, const sql::Expr* filter);

  // The sink is used by NextBatch() only.
  void set_sink(PartialGroupSink* sink) { sink_ = sink; }
  RangeWalker& walker() { return walker_; }
  // As Operator's.
  void ExpectRows(size_t rows);
  bool OfferFilter(const PushedFilter& filter);
  // As RangeWalker::Start().
  void Start(std::vector<KeyRange> ranges, bool backward);
  // As Operator's.
  SqlResult<bool> Next(Row* row);
  SqlResult<sql::RowBatch> NextBatch();

 private:
  // Gives the walker the next part of the ranges. Returns false at the end. `many` says that the
  // parent reads batches.
  SqlResult<bool> Advance(bool many);

  const planner::PlanNode& node_;
  const RowReader* const reader_;
  ExecState* const state_;
  RangeWalker walker_;
  RowSelector selector_;
  Row tested_;  // by Next()
  PartialGroupSink* sink_ = nullptr;
  std::vector<KeyRange>
      undecided_;  // until the first row is asked for, of a scan that may be parallel
  std::unique_ptr<PartSource> parallel_;
};

}  // namespace borealis::executor
