#include "writer-node/executor/range_scan.h"

#include <algorithm>
#include <utility>

#include "writer-node/executor/helped_scan.h"
#include "writer-node/executor/parallel_scan.h"

namespace borealis::executor {

RangeScan::RangeScan(const planner::PlanNode& node, const RowReader* reader,
                     const catalog::IndexCodec* index, bool entries_only, const sql::Expr* filter)
    : node_(node),
      reader_(reader),
      state_(reader->state()),
      walker_(reader, index, entries_only),
      selector_(reader, walker_.entry_decoder(), filter) {}

void RangeScan::ExpectRows(size_t rows) {
  // Some rows will not pass, and a further page may cost a round trip.
  constexpr size_t kFilteredRowsMin = 8;
  walker_.ExpectRows(selector_.condition() != nullptr ? std::max(rows, kFilteredRowsMin) : rows);
}

bool RangeScan::OfferFilter(const PushedFilter& filter) {
  selector_.filters().Add(filter);
  return true;
}

void RangeScan::Start(std::vector<KeyRange> ranges, bool backward) {
  parallel_ = nullptr;
  selector_.set_input_has_passed(false);
  if (reader_->access().parallel != planner::ParallelScan::kNever && !walker_.may_jump()) {
    undecided_ = std::exchange(ranges, {});
  }
  walker_.Start(std::move(ranges), backward);
}

SqlResult<bool> RangeScan::Advance(bool many) {
  selector_.set_input_has_passed(false);
  if (!undecided_.empty()) {
    std::vector<KeyRange> ranges = std::exchange(undecided_, {});
    const std::vector<sql::ColumnFilter> filters = selector_.filters().Current();
    const ScanRequest request{node_, *reader_, ranges, sink_, filters};
    SQL_ASSIGN_OR_RETURN(parallel_, ParallelScan::Start(request));
    if (parallel_ == nullptr && many) {
      SQL_ASSIGN_OR_RETURN(parallel_, StartHelpedScan(request));
    }
    if (parallel_ == nullptr) {
      walker_.Start(std::move(ranges), false);
      return true;
    }
  }
  for (ScanPart part; parallel_ != nullptr;) {
    SQL_ASSIGN_OR_RETURN(const bool more, parallel_->Next(&part));
    if (!more) {
      parallel_ = nullptr;
    } else if (part.kind == ScanPart::Kind::kRange) {
      walker_.Start(std::move(part.range.start), std::move(part.range.end), false);
      return true;
    } else if (part.kind != ScanPart::Kind::kGroups) {
      selector_.set_input_has_passed(part.kind == ScanPart::Kind::kPassedRows);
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
  const sql::Expr* const condition = selector_.condition();
  ScanFilters& filters = selector_.filters();
  // Only the rows that pass are copied.
  const bool tests = condition != nullptr || !filters.empty();
  if (!tests) row->clear();
  Row& values = tests ? tested_ : *row;
  values.resize(reader_->access().table->columns.size());
  for (;;) {
    SQL_ASSIGN_OR_RETURN(const bool found, walker_.NextInto(values.data(), tests));
    if (!found) {
      SQL_ASSIGN_OR_RETURN(const bool more, Advance(false));
      if (!more) return false;
      continue;
    }
    bool passes = filters.empty() || !filters.Begin(1) || filters.Passes(values.data());
    if (passes && condition != nullptr) {
      SQL_RETURN_IF_ERROR(sql::EvalPredicate(*condition, state_->eval, values.data(), &passes));
    }
    if (!passes) continue;
    if (tests) *row = values;
    SQL_RETURN_IF_ERROR(walker_.SkipDuplicates());
    return true;
  }
}

SqlResult<sql::RowBatch> RangeScan::NextBatch() {
  for (;;) {
    SQL_ASSIGN_OR_RETURN(const std::span<const txn::RowView> stored, walker_.Peek());
    if (stored.empty()) {
      SQL_ASSIGN_OR_RETURN(const bool more, Advance(true));
      if (!more) return sql::RowBatch();
      continue;
    }
    // An error of the condition tells of the rows too, so they count as read in any case.
    SqlResult<sql::RowBatch> passed = selector_.Select(stored);
    SQL_RETURN_IF_ERROR(walker_.Consume(selector_.taken()));
    if (!passed.ok()) return passed;
    if (passed->empty()) continue;
    const size_t last = selector_.PositionOf(passed->size() - 1);
    SQL_RETURN_IF_ERROR(walker_.SkipDuplicates(selector_.taken() - 1 - last));
    return passed;
  }
}

}  // namespace borealis::executor
