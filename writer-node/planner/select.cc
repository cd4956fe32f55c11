#include "writer-node/planner/select.h"

#include <algorithm>
#include <utility>

#include "writer-node/planner/costs.h"

namespace borealis::planner {
namespace {

constexpr int kPlanNestingMax = 600;

}  // namespace

NestingGuard::NestingGuard(int* depth) : depth_(depth) {
  if (*depth >= kPlanNestingMax) {
    throw PlanFailure{sql::SqlStatus("54001", "statement too complex: too many nested queries")};
  }
  ++*depth;
}

void Stack(std::unique_ptr<UnaryNode> node, Rel* rel) {
  if (node->columns.empty() && node->kind != NodeKind::kProject) node->columns = rel->node->columns;
  node->rows = rel->node->rows;
  node->cost = rel->node->cost;
  node->startup_cost = rel->node->startup_cost;
  node->child = std::move(rel->node);
  rel->node = std::move(node);
}

std::vector<int> SlotsFor(Planner& planner, const std::vector<const sql::Expr*>& exprs, Rel* rel) {
  auto project = std::make_unique<Project>();
  project->columns = rel->node->columns;
  for (const OutputColumn& column : project->columns) {
    project->exprs.push_back(
        sql::MakeColumn(static_cast<uint32_t>(project->exprs.size()), column.type));
  }
  std::vector<int> slots;
  for (const sql::Expr* expr : exprs) {
    ExprPtr value = planner.Lower(*expr, rel->ids);
    if (value->kind == sql::ExprKind::kColumn) {
      slots.push_back(static_cast<int>(value->slot));
      continue;
    }
    slots.push_back(static_cast<int>(project->exprs.size()));
    project->columns.push_back({"", expr->type});
    project->exprs.push_back(std::move(value));
  }
  if (project->exprs.size() > rel->ids.size()) {
    rel->ids.resize(project->exprs.size(), -1);
    Stack(std::move(project), rel);
  }
  return slots;
}

int SlotOf(const Rel& rel, int id) {
  const auto found = std::ranges::find(rel.ids, id);
  if (found == rel.ids.end()) throw PlanFailure{sql::InternalError("a sort key is missing")};
  return static_cast<int>(found - rel.ids.begin());
}

Sort* AddSort(const Planner& planner, std::vector<SortKey> keys, const SortRequest& request,
              Rel* rel) {
  const size_t sorted = SortedColumns(rel->order, rel->constant, request);
  if (sorted == request.columns.size()) return nullptr;
  const bool incremental =
      planner.options_.enable.incremental_sort &&
      std::any_of(request.columns.begin(), request.columns.begin() + static_cast<ptrdiff_t>(sorted),
                  [&](const OrderedColumn& column) { return !rel->constant.contains(column.id); });
  auto node = std::make_unique<Sort>();
  Sort* const sort = node.get();
  sort->keys = std::move(keys);
  sort->presorted = incremental ? sorted : 0;
  Stack(std::move(node), rel);
  sort->cost += SortCost(sort->rows, request.groups < kAllRows ? kAllRows : request.wanted_rows);
  if (!incremental) sort->startup_cost = sort->cost;
  rel->order = request.columns;
  return sort;
}

void EnsureOrder(const Planner& planner, const SortRequest& request, Rel* rel) {
  if (Planner::Satisfies(*rel, request)) return;
  std::vector<SortKey> keys;
  for (const OrderedColumn& column : request.columns) {
    keys.push_back({SlotOf(*rel, column.id), column.descending, column.nulls_first});
  }
  AddSort(planner, std::move(keys), request, rel);
}

std::unique_ptr<SetOp> MakeAppend(PlanPtr left, PlanPtr right) {
  auto node = std::make_unique<SetOp>();
  node->all = true;
  node->columns = left->columns;
  node->rows = left->rows + right->rows;
  node->cost = left->cost + right->cost;
  node->startup_cost = left->startup_cost;
  node->left = std::move(left);
  node->right = std::move(right);
  return node;
}

void LimitEstimate(double rows, PlanNode* node) {
  if (rows >= node->rows) return;
  node->cost = node->startup_cost + (node->cost - node->startup_cost) * rows / node->rows;
  node->rows = rows;
}

ExprPtr LowerOptional(Planner& planner, const ExprPtr& expr, const std::vector<int>& ids) {
  return expr == nullptr ? nullptr : planner.Lower(*expr, ids);
}

SetCall LowerSetCall(Planner& planner, const SetCall& call, const std::vector<int>& ids) {
  return {call.function, planner.LowerAll(call.args, ids), call.columns, call.spread, call.packed};
}

double LimitedRows(const sql::Expr& limit, double rows) {
  ExprPtr count = sql::Clone(limit);
  sql::FoldConstants(&count);
  if (count->kind != sql::ExprKind::kConst) return std::max(1.0, rows * 0.1);
  if (count->value.is_null()) return rows;
  return std::max(1.0, std::min(rows, static_cast<double>(count->value.int_value())));
}

}  // namespace borealis::planner
