#include "writer-node/session/custom_plans.h"

#include <algorithm>
#include <utility>

#include "writer-node/binder/bound_walk.h"
#include "writer-node/planner/planner.h"

namespace borealis::session {
namespace {

// The time to bind and plan a statement, for each table that it uses and once more: about 25 us.
constexpr double kPlanningCostPerTable = 500;

// Partitions are pruned at run time, so a FamilyScan counts only for what its scans do.
bool ReadsRanges(const planner::PlanNode& node) {
  using planner::NodeKind;
  if (node.kind == NodeKind::kTableScan || node.kind == NodeKind::kIndexScan) return true;
  if (node.kind == NodeKind::kPointGet)
    return static_cast<const planner::PointGet&>(node).array_column >= 0;
  if (node.kind == NodeKind::kLookupJoin && !static_cast<const planner::LookupJoin&>(node).unique)
    return true;
  return std::ranges::any_of(planner::Children(node),
                             [](const planner::PlanNode* child) { return ReadsRanges(*child); });
}

// Returns the roots of the plan's trees.
std::vector<const planner::PlanNode*> TreesOf(const planner::Plan& plan) {
  std::vector<const planner::PlanNode*> trees = {plan.root.get()};
  for (const planner::Subplan& subplan : plan.subplans) trees.push_back(subplan.plan.get());
  for (const planner::PlannedCte& cte : plan.ctes) trees.push_back(cte.plan.get());
  std::erase(trees, nullptr);
  return trees;
}

// The root's cost need not include that of sub-selects and WITH queries.
double CostOfAllTrees(const planner::Plan& plan) {
  double cost = 0;
  for (const planner::PlanNode* tree : TreesOf(plan)) cost += tree->cost;
  return cost;
}

bool WantsCustomPlan(const PlanRequest& request, const planner::Plan& generic,
                     PlanHistory* history) {
  if (generic.param_types.empty() || generic.point_access_only) return false;
  // Another session may have planned the query again while this one waited for locks.
  Query::Memo unshared;
  Query::Memo& memo = request.query.plan.get() == &generic ? request.query.memo : unshared;
  if (!memo.may_gain_from_values) {
    memo.may_gain_from_values = MayGainFromValues(generic);
    memo.cost = CostOfAllTrees(generic);
  }
  if (!*memo.may_gain_from_values) return false;
  const std::string& mode = request.settings.Text(SettingId::kPlanCacheMode);
  if (mode == "force_generic_plan") return false;
  const double planning =
      kPlanningCostPerTable * static_cast<double>(generic.dependencies.size() + 1);
  const bool unnamed = request.history == nullptr && request.query.is_shared;
  return history->PrefersCustom(memo.cost, planning, unnamed) || mode == "force_custom_plan";
}

sql::SqlResult<planner::PlanRef> MakeCustomPlan(const PlanRequest& request) {
  SQL_ASSIGN_OR_RETURN(auto bound,
                       BindQuery(request.query, request.catalog, request.scope, kWithoutLocks));
  SubstituteParameters(bound.get(), request.values);
  return planner::MakePlan(std::move(bound), MakePlannerOptions(request.scope));
}

// Returns true for a lack of resources, a cancellation or an internal error.
bool EndsStatement(std::string_view sqlstate) {
  return sqlstate.starts_with("53") || sqlstate.starts_with("57") || sqlstate.starts_with("XX");
}

}  // namespace

bool MayGainFromValues(const planner::Plan& generic) {
  return !generic.param_types.empty() &&
         std::ranges::any_of(TreesOf(generic), [](const auto* tree) { return ReadsRanges(*tree); });
}

// Nothing is folded here. The planner does that, and leaves what fails for the run.
void SubstituteParameters(binder::Statement* statement, const std::vector<sql::Datum>& values) {
  const binder::ExprVisitor replace = [&values](sql::ExprPtr* node) {
    sql::Expr& expr = **node;
    if (expr.kind != sql::ExprKind::kParam || expr.slot >= values.size()) return;
    // Changed in place, it keeps its type and collation.
    expr.kind = sql::ExprKind::kConst;
    expr.value = values[std::exchange(expr.slot, 0)];
  };
  const binder::ExprVisitor rewrite = [&replace](sql::ExprPtr* expr) {
    if (*expr != nullptr) sql::Rewrite(expr, replace);
  };
  const auto rewrite_all = [&rewrite](auto* part) {
    if (part != nullptr) binder::ForEachExpr(part, rewrite);
  };
  rewrite_all(statement->select.get());
  rewrite_all(statement->modify.get());
  for (binder::Subquery& subquery : statement->subqueries) rewrite_all(subquery.query.get());
  for (const auto& table : statement->ctes) {
    rewrite_all(table->query.get());
    rewrite_all(table->modify.get());
  }
}

sql::SqlResult<planner::PlanRef> ChoosePlan(const PlanRequest& request,
                                            const planner::PlanRef& generic) {
  PlanHistory& history = request.history != nullptr ? *request.history : request.query.history;
  if (WantsCustomPlan(request, *generic, &history)) {
    sql::SqlResult<planner::PlanRef> custom = MakeCustomPlan(request);
    if (!custom.ok() && EndsStatement(custom.sqlstate())) return custom;
    // Any other error is left to the generic plan, which raises it only if the run gets that far.
    // The types can differ if a record variable of PL/pgSQL has lost its value since.
    if (custom.ok() && ParamTypes(**custom) == ParamTypes(*generic) &&
        HasResultTypes(**custom, ResultTypes(*generic))) {
      history.AddCustom(CostOfAllTrees(**custom));
      return custom;
    }
  }
  history.AddGeneric();
  return generic;
}

}  // namespace borealis::session
