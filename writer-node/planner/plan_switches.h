// Declares PostgreSQL's enable_* settings as the planner sees them.
#pragma once

namespace borealis::planner {

// A method that is switched off is still used where the query has no other plan.
struct PlanSwitches {
  bool seqscan = true;
  bool indexscan = true;
  bool indexonlyscan = true;
  bool bitmapscan = true;  // scans of several indexes, and of inverted ones
  bool hashjoin = true;
  bool mergejoin = true;
  bool nestloop = true;  // also lookup joins
  bool sort = true;
  bool incremental_sort = true;
  bool hashagg = true;
  bool material = true;
  bool partition_pruning = true;

  bool operator==(const PlanSwitches&) const = default;
};

}  // namespace borealis::planner
