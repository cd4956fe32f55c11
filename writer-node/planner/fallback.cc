#include "writer-node/planner/fallback.h"

#include <algorithm>
#include <utility>

#include "writer-node/planner/plan_query.h"
#include "writer-node/planner/repeated.h"

namespace borealis::planner {
namespace {

constexpr double kHeldRowsMax = 10'000;
constexpr int kFallbacksMax = 16;  // each level of nesting doubles the plans
constexpr double kSaferFactor = 2;
// The second plan's cost is an estimate too, so the first gets several times what it expects.
constexpr double kBudgetPerExpectedCost = 3;

// Nothing that costs less is given up, or is worth planning twice: about a millisecond, unless it
// runs for each outer row.
double LeastBudget(const Planner& planner) {
  return IsRepeated(planner) ? 2'000 : 20'000;
}

// Returns whether each row that the plan reads makes a row of its result at once.
bool YieldsAllItReads(const PlanNode& node) {
  if (node.kind == NodeKind::kTableScan || node.kind == NodeKind::kIndexScan) {
    return dynamic_cast<const TableAccess&>(node).filter == nullptr;
  }
  const bool passes = node.kind == NodeKind::kProject || node.kind == NodeKind::kFamilyScan ||
                      (node.kind == NodeKind::kSetOp && static_cast<const SetOp&>(node).all) ||
                      (node.kind == NodeKind::kLookupJoin &&
                       static_cast<const LookupJoin&>(node).join == JoinKind::kLeft);
  return passes && std::ranges::all_of(Children(node), [](const PlanNode* child) {
           return YieldsAllItReads(*child);
         });
}

}  // namespace

bool MayFallBack(const Planner& planner) {
  const binder::Statement& statement = *planner.statement_;
  const auto only_reads = [](const auto& lock) {
    return lock.mode == wire::LockKind::kAccessShare;
  };
  const auto is_inlined = [](const auto& cte) {
    return cte->query == nullptr && cte->modify == nullptr;
  };
  return planner.fallbacks_ < kFallbacksMax && !statement.calls_volatile && !statement.code.runs &&
         statement.modify == nullptr && std::ranges::all_of(statement.locks, only_reads) &&
         std::ranges::all_of(statement.ctes, is_inlined);
}

bool MayGuardLimit(const Planner& planner, const binder::Query& query, const SortRequest& outputs) {
  return query.limit != nullptr && outputs.wanted_rows <= kHeldRowsMax && query.values.empty() &&
         MayFallBack(planner);
}

double CostAtRisk(const Planner& planner, const PlanNode& plan) {
  if (plan.kind == NodeKind::kProject || plan.kind == NodeKind::kSetOp) {
    double cost = 0;
    for (const PlanNode* child : Children(plan)) cost += CostAtRisk(planner, *child);
    return cost;
  }
  if (plan.kind != NodeKind::kLimit) return 0;
  const PlanNode& input = *static_cast<const Limit&>(plan).child;
  return IsSafer(planner, plan.cost, input.cost) && !YieldsAllItReads(input) ? input.cost : 0;
}

bool IsSafer(const Planner& planner, double second_cost, double cost_at_risk) {
  return std::max(second_cost, LeastBudget(planner)) * kSaferFactor < cost_at_risk;
}

void AddFallback(Planner& planner, const std::function<Rel()>& plan_second, const SortRequest* sort,
                 double wanted_rows, Rel* first) {
  ++planner.fallbacks_;
  Rel second = plan_second();
  const bool sorted = sort != nullptr && !sort->any_order && Planner::Satisfies(*first, *sort) &&
                      Planner::Satisfies(second, *sort);
  first->order = sorted ? sort->columns : std::vector<OrderedColumn>();
  first->constant.clear();
  auto node = std::make_unique<Fallback>();
  node->columns = first->node->columns;
  node->rows = first->node->rows;
  node->startup_cost = node->cost = first->node->cost;
  node->budget =
      std::max({LeastBudget(planner), second.node->cost / 2, node->cost * kBudgetPerExpectedCost});
  node->wanted_rows = static_cast<size_t>(wanted_rows);
  node->first = std::move(first->node);
  node->second = std::move(second.node);
  first->node = std::move(node);
}

}  // namespace borealis::planner
