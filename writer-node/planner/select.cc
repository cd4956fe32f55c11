#include "writer-node/planner/select.h"

#include <algorithm>
#include <utility>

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

void AddSort(std::vector<SortKey> keys, Rel* rel) {
  auto sort = std::make_unique<Sort>();
  sort->keys = std::move(keys);
  Stack(std::move(sort), rel);
  rel->node->cost += rel->node->rows * 2;
  rel->order.clear();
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
