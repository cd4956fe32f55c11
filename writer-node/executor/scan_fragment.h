// What the scans share that run a fragment, on members or on helpers. Internal to the executor.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "common/fragment/fragment.h"
#include "writer-node/executor/row_source.h"
#include "writer-node/planner/parallel_fragment.h"

namespace borealis::executor {

class JoinTable;

// Takes the groups that a fragment has aggregated, in the place of their rows.
class PartialGroupSink {
 public:
  virtual ~PartialGroupSink() = default;
  virtual const planner::Aggregate& aggregate_node() const = 0;
  // `record` is a group as in fragment::Reply. All earlier rows of the scan have been returned.
  virtual SqlStatus MergeGroup(ByteView record) = 0;
  // Returns the whole right side of a join that the groups pass by, or null if it has spilled.
  virtual const JoinTable* TableOf(const planner::HashJoin& /*join*/) const { return nullptr; }
};

// A scan at its first row. Borrows all.
struct ScanRequest {
  const planner::PlanNode& node;
  const RowReader& reader;
  const std::vector<KeyRange>& ranges;         // of the primary index, ascending and apart
  const PartialGroupSink* sink;                // may be null
  std::span<const sql::ColumnFilter> filters;  // of joins above
};

// The next part of a scan's ranges.
struct ScanPart {
  enum class Kind : uint8_t {
    kRange,       // is left to read
    kRows,        // have to pass the scan's filter yet
    kPassedRows,  // have passed it
    kGroups,
  };
  Kind kind = Kind::kRange;
  KeyRange range;
  txn::BorrowedPage records;  // their keys may be missing

  // Sets `records` to those of a fragment::Reply, whose bytes `pin` owns.
  SqlStatus SetRecords(ByteView encoded, std::shared_ptr<const void> pin);
};

// Yields the parts of a scan in key order.
class PartSource {
 public:
  virtual ~PartSource() = default;
  // Returns false at the end.
  virtual SqlResult<bool> Next(ScanPart* part) = 0;
};

// The fragment of one execution of a scan.
struct ScanFragment {
  struct JoinLimits {
    double rows = 0;
    size_t bytes = 0;
  };

  // Leaves the joins, and so the aggregation, to the operators if their tables together exceed the
  // limits. Returns with the loop lock.
  ScanFragment(const ScanRequest& scan, JoinLimits limits);
  // Copies the rows of the joins into the fragment. That is put off until it is sure to run.
  SqlStatus FillJoins(const ScanRequest& scan);

  planner::Consumer consumer;
  fragment::Fragment fragment;
  ScanPart::Kind result = ScanPart::Kind::kRows;  // what its records are
  double returned_rows = 0;                       // expected
};

}  // namespace borealis::executor
