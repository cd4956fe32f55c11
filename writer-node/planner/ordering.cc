#include "writer-node/planner/ordering.h"

#include <algorithm>
#include <span>

#include "common/sql/collation.h"
#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {
namespace {

constexpr size_t kOrderExpressionsMax = 64;

int IdOfPosition(size_t position) {
  return -2 - static_cast<int>(position);
}

// Returns whether rows that agree in the requested columns are adjacent.
bool AreGrouped(const std::vector<OrderedColumn>& order, const std::set<int>& constant,
                const SortRequest& request) {
  std::set<int> missing;
  for (const OrderedColumn& column : request.columns) {
    if (!constant.contains(column.id)) missing.insert(column.id);
  }
  for (const OrderedColumn& column : order) {
    if (missing.empty()) break;
    if (constant.contains(column.id)) continue;
    if (column.id == -1 || missing.erase(column.id) == 0) return false;
  }
  return missing.empty();
}

}  // namespace

int OrderIdOf(Planner& planner, const sql::Expr& expr) {
  if (expr.kind == sql::ExprKind::kColumn) return static_cast<int>(expr.slot);
  std::vector<ExprPtr>& known = planner.order_exprs_;
  if (!sql::HasColumns(expr) || sql::HasSubplans(expr) || sql::IsVolatile(expr)) return -1;
  ExprPtr folded = sql::Clone(expr);
  sql::FoldConstants(&folded);  // as the expressions of indexes are
  if (const int id = FindOrderId(planner, *folded, folded->type); id != -1) return id;
  if (known.size() == kOrderExpressionsMax) return -1;
  known.push_back(std::move(folded));
  return IdOfPosition(known.size() - 1);
}

int FindOrderId(const Planner& planner, const sql::Expr& key, const sql::Type& key_type) {
  for (size_t i = 0; i < planner.order_exprs_.size(); ++i) {
    const sql::Expr& known = *planner.order_exprs_[i];
    if (sql::Equal(known, key) &&
        sql::SameOrder(known.type.collation.get(), key_type.collation.get())) {
      return IdOfPosition(i);
    }
  }
  return -1;
}

std::set<int> ColumnsOfOrderId(const Planner& planner, int id) {
  std::set<int> ids;
  binder::CollectColumns(*planner.statement_, *planner.order_exprs_[static_cast<size_t>(-2 - id)],
                         &ids);
  return ids;
}

size_t SortedColumns(const std::vector<OrderedColumn>& order, const std::set<int>& constant,
                     const SortRequest& request) {
  if (request.any_order) return AreGrouped(order, constant, request) ? request.columns.size() : 0;
  // A column is constant within each run of the order once it has occurred.
  size_t sorted = 0, at = 0;
  const auto is_settled = [&](int id) {
    const auto earlier = std::span(order).first(at);
    return constant.contains(id) ||
           (id != -1 && std::ranges::count(earlier, id, &OrderedColumn::id) > 0);
  };
  for (; sorted < request.columns.size(); ++sorted) {
    const OrderedColumn& wanted = request.columns[sorted];
    if (wanted.id == -1) break;
    if (is_settled(wanted.id)) continue;
    while (at < order.size() && is_settled(order[at].id)) ++at;
    if (at == order.size()) break;
    const OrderedColumn& have = order[at++];
    if (have.id != wanted.id || have.descending != wanted.descending) break;
    if (!have.not_null && have.nulls_first != wanted.nulls_first) break;
  }
  return sorted;
}

}  // namespace borealis::planner
