// Plans UNION, INTERSECT and EXCEPT.
#include <algorithm>
#include <utility>

#include "writer-node/planner/costs.h"
#include "writer-node/planner/requests.h"

namespace borealis::planner {
namespace {

// A side that has to be sorted whole may be this small, or else a small share of the other.
constexpr double kSortedSideRowsMax = 1000, kSortedSideShareMax = 0.1;
constexpr double kSwappedRowsMin = 1000;

// Returns whether merging the sides beats a sort above them, which keeps only the first rows.
bool ShouldMerge(const Rel& left, const Rel& right, const SortRequest& request) {
  const auto serves = [&](const Rel& side, const Rel& other) {
    const double rows_max = std::max(kSortedSideRowsMax, side.node->rows * kSortedSideShareMax);
    return SortedColumns(side.order, side.constant, request) > 0 &&
           (SortedColumns(other.order, other.constant, request) > 0 ||
            other.node->rows <= rows_max);
  };
  return serves(left, right) || serves(right, left);
}

}  // namespace

Rel PlanSetOp(Planner& planner, const binder::Query& query, const SortRequest& outputs) {
  const std::optional<SortRequest> request = BranchRequest(query, outputs);
  Rel left = planner.PlanQuery(*query.left, true, request ? &*request : nullptr);
  Rel right = planner.PlanQuery(*query.right, true, request ? &*request : nullptr);
  // The left side's rows are kept in a hash table.
  if (query.op == parser::SetOp::kIntersect &&
      left.node->rows > std::max(kSwappedRowsMin, right.node->rows))
    std::swap(left, right);
  Rel out;
  std::vector<SortKey> order;
  if (request && ShouldMerge(left, right, *request)) {
    for (const OrderedColumn& column : request->columns) {
      order.push_back({column.id, column.descending, column.nulls_first});
    }
    AddSort(planner, order, *request, &left);
    AddSort(planner, order, *request, &right);
    out.order = request->columns;
  }
  std::unique_ptr<SetOp> node = MakeAppend(std::move(left.node), std::move(right.node));
  node->op = query.op;
  node->all = query.all;
  node->order = std::move(order);
  node->columns.clear();
  for (const auto& output : query.outputs) node->columns.push_back({output.name, output.type});
  if (!query.all) node->cost += node->rows * kHashBuildCost;
  if (query.op != parser::SetOp::kUnion) {
    node->rows = node->left->rows;
    node->startup_cost = node->cost;
  }
  out.ids.assign(node->columns.size(), -1);
  out.node = std::move(node);
  return out;
}

}  // namespace borealis::planner
