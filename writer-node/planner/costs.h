// The cost model (docs/design/planner.md). The unit is the time in which a scan reads one row from
// the buffer pool. Private to this module.
#pragma once

#include <cstddef>

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// Is added for a method that an enable_* setting switches off.
inline constexpr double kDisabledCost = 1e10;
inline constexpr double kEstimateMax = 1e18;
inline constexpr double kOutputRowCost = 0.5;  // for each row that a join makes
inline constexpr double kHashBuildCost = 3;
inline constexpr double kHashProbeCost = 0.7;
inline constexpr double kMergedRowCost = 2;
inline constexpr double kLoopedPairCost = 3;
inline constexpr double kReopenCost = 20;  // to start the inner side of a loop again
inline constexpr double kAggregatedRowCost = 1;

inline double PenaltyUnless(bool enabled) {
  return enabled ? 0 : kDisabledCost;
}

struct Estimate {
  double rows = 1;
  double cost = 0;
  double startup = 0;  // the part of `cost` that precedes the first row
  // By how many columns of a request the rows are sorted, and the share of the rows that agree in
  // those.
  size_t sorted = 0;
  double run_share = 1;
};

// What the ways of reading one table cost. A table that exceeds the buffer pool is read partly from
// members: a scan and a batch of keys share their round trips, and a range has one of its own.
struct ReadCosts {
  double row = 0;    // in a range of the primary index
  double entry = 0;  // in a range of a secondary index, without its row
  double fetch = 0;  // of one key among many
  double range = 0;  // to reach the first key of a range
  // Multiplies the cost of reading all rows. A table that is small, or was never analyzed, may be
  // much larger when the plan runs, and an index is then far better; else it is hardly worse.
  double growth = 1;
  bool analyzed = false;
};
ReadCosts ReadCostsOf(Planner& planner, const catalog::TableDescriptor& table);

// Returns TableAccess::read_factor.
double ReadFactorOf(Planner& planner, const catalog::TableDescriptor& table);

// Returns the cost of testing a condition for one row.
double ConditionCost(Planner& planner, const sql::Expr& condition);
// Returns the cost of sorting rows of which the first `kept` are needed.
double SortCost(double rows, double kept = kAllRows);
// Returns what a hash table of so many entries adds for each row that goes through it: misses of
// the processor's cache and, beyond work_mem, temporary files.
double LargeHashCost(double entries);

// Returns the share of its input that the request's consumer is expected to read if that is sorted.
double WantedShare(const SortRequest& request, double rows);
// Returns the cost of an input together with what the consumer must do for lack of an order.
// `request` may be null.
double CostFor(const Planner& planner, const Estimate& input, const SortRequest* request);

}  // namespace borealis::planner
