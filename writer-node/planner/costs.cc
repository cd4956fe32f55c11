#include "writer-node/planner/costs.h"

#include <algorithm>
#include <cmath>

#include "writer-node/planner/estimates.h"
#include "writer-node/planner/selectivity.h"

namespace borealis::planner {
namespace {

constexpr ReadCosts kPoolCosts{.row = 1, .entry = 2, .fetch = 14, .range = 25};
constexpr ReadCosts kMissCosts{.row = 12, .entry = 8, .fetch = 100, .range = 3000};
// Even a table that fits is not in the pool at all times.
constexpr double kMissShareMin = 0.003;
constexpr double kScannedRowsMin = 1000, kUnanalyzedScannedRows = 10'000;

constexpr double kOperatorCost = 0.15, kRoutineCost = 50, kHashedSubplanCost = 2;
// Rows that do not depend on the outer row are kept, so later runs cost less than the first.
constexpr double kSubplanCostMax = 2000;
constexpr double kComparisonCost = 0.5;
// The rows that pass a filter are seldom spread evenly, so a LIMIT is reached later than they say.
// There may even be none, and the smaller the expected share, the more that would cost a plan that
// has no fallback.
constexpr double kLimitMargin = 2, kLimitExponent = 0.8;

double BytesPerRow(const catalog::TableDescriptor& table) {
  constexpr double kRowOverhead = 32, kVariableBytes = 16;
  double bytes = kRowOverhead;
  for (const catalog::ColumnDescriptor& column : table.columns) {
    const sql::TypeInfo* type = sql::FindType(column.type_oid);
    bytes += type != nullptr && type->length > 0 ? type->length : kVariableBytes;
  }
  return bytes;
}

}  // namespace

ReadCosts ReadCostsOf(Planner& planner, const catalog::TableDescriptor& table) {
  const double rows = planner.RowCount(table);
  const bool local = table.persistence == catalog::Persistence::kTemporary;
  const double held = planner.options_.pool_bytes / (rows * BytesPerRow(table));
  const double miss = local ? 0 : std::max(kMissShareMin, 1 - held);
  ReadCosts costs;
  costs.row = kPoolCosts.row + miss * kMissCosts.row;
  costs.entry = kPoolCosts.entry + miss * kMissCosts.entry;
  costs.fetch = kPoolCosts.fetch + miss * kMissCosts.fetch;
  costs.range = kPoolCosts.range + miss * kMissCosts.range;
  costs.analyzed = IsAnalyzed(planner, table);
  costs.growth = std::max(1.0, (costs.analyzed ? kScannedRowsMin : kUnanalyzedScannedRows) / rows);
  return costs;
}

double ReadFactorOf(Planner& planner, const catalog::TableDescriptor& table) {
  return ReadCostsOf(planner, table).fetch / kPoolCosts.fetch;
}

double ConditionCost(Planner& planner, const sql::Expr& condition) {
  double cost = condition.routine != nullptr ? kRoutineCost
                : condition.args.empty()     ? 0
                                             : kOperatorCost;
  if (condition.kind == sql::ExprKind::kInList) return cost;  // a long list is searched
  if (condition.kind == sql::ExprKind::kSubplan) {
    const binder::Query& query = *planner.statement_->subqueries[condition.slot].query;
    cost += binder::OuterColumns(*planner.statement_, &query).empty()
                ? kHashedSubplanCost
                : kReopenCost + std::min(EstimateQuery(planner, query).cost, kSubplanCostMax);
  }
  for (const ExprPtr& arg : condition.args) cost += ConditionCost(planner, *arg);
  return cost;
}

double SortCost(double rows, double kept) {
  constexpr double kKeptRowCost = 3;
  // With a limit, most rows lose against the worst kept row in one comparison.
  const double placed = kept >= rows ? rows : std::min(rows, kept * (1 + std::log(rows / kept)));
  return rows * kComparisonCost +
         placed * (kKeptRowCost + kComparisonCost * std::log2(std::min(rows, kept) + 1));
}

double LargeHashCost(double entries) {
  constexpr double kCachedEntries = 10'000, kSpilledEntries = 150'000;
  return entries < kCachedEntries ? 0 : entries < kSpilledEntries ? 0.5 : 4;
}

double WantedShare(const SortRequest& request, double rows) {
  const double share = request.wanted_rows / std::min(rows, request.groups);
  return std::min(1.0, request.guarded ? share : std::pow(share * kLimitMargin, kLimitExponent));
}

double CostFor(const Planner& planner, const Estimate& input, const SortRequest* request) {
  if (request == nullptr) return input.cost;
  const PlanSwitches& enable = planner.options_.enable;
  const double share = WantedShare(*request, input.rows);
  const double running = input.cost - input.startup;
  if (input.sorted == request->columns.size() || input.rows <= 1) {
    return input.startup + running * (input.sorted == request->columns.size() ? share : 1);
  }
  if (request->hashes && enable.hashagg) {
    const double groups = std::min(input.rows, request->groups);
    return input.cost + input.rows * LargeHashCost(groups) + groups * kHashBuildCost +
           (request->any_order ? 0 : SortCost(groups, request->wanted_rows));
  }
  const double kept = request->groups < kAllRows ? kAllRows : request->wanted_rows;
  if (input.sorted > 0 && input.run_share < 1 && enable.incremental_sort) {
    const double sorting = SortCost(std::max(1.0, input.rows * input.run_share)) / input.run_share;
    const double last_run = input.run_share * (request->guarded ? 1 : kLimitMargin);
    return input.startup + (running + sorting) * std::min(1.0, share + last_run);
  }
  return input.cost + SortCost(input.rows, kept) + PenaltyUnless(enable.sort);
}

}  // namespace borealis::planner
