#include "writer-node/planner/estimates.h"

#include <algorithm>
#include <utility>

#include "writer-node/pg_catalog/reader.h"
#include "writer-node/planner/access_choice.h"
#include "writer-node/planner/column_estimates.h"
#include "writer-node/planner/fallback.h"
#include "writer-node/planner/family.h"
#include "writer-node/planner/fixed_groups.h"
#include "writer-node/planner/join_order.h"
#include "writer-node/planner/requests.h"
#include "writer-node/planner/selectivity.h"

namespace borealis::planner {
namespace {

constexpr double kFunctionRows = 100;
constexpr double kWorkTableRows = 10;
constexpr double kVirtualRowCost = 10, kKeyedRows = 2;

// Returns whether a catalog table can compute just the rows that the conditions ask for.
bool HasVirtualKey(const Planner& planner, const binder::From& from,
                   const std::vector<Conjunct*>& conjuncts) {
  for (size_t i = 0; i < from.columns.size(); ++i) {
    if (catalog::VirtualKeyRank(*from.table, i) == 0) continue;
    for (const Conjunct* conjunct : conjuncts) {
      const auto key = HashKeyOf(planner, *conjunct, {from.columns[i].id}, false);
      if (key && (key->inner->args.empty() || key->inner->kind == sql::ExprKind::kRelabel)) {
        return true;
      }
    }
  }
  return false;
}

Estimate EstimateVirtualTable(Planner& planner, const binder::From& from,
                              const std::vector<Conjunct*>& conjuncts) {
  const double all = planner.RowCount(*from.table);
  const double made = HasVirtualKey(planner, from, conjuncts) ? kKeyedRows : all;
  const double rows = all * Selectivity(planner, from, MovableConditions(conjuncts));
  return {std::clamp(rows, 1.0, std::max(1.0, made)), made * kVirtualRowCost,
          made * kVirtualRowCost};
}

// Returns the estimate of a step that reads all of its input before it yields these rows.
Estimate Blocking(double rows, double cost) {
  return {rows, cost, cost};
}

// `sorted` refers to the request of the outputs.
Estimate EstimateSelect(Planner& planner, const binder::Query& query, const SortRequest& outputs) {
  const SelectInput input(planner, query);
  const std::optional<SortRequest> request = InputRequest(planner, query, outputs);
  Estimate out = EstimateProduct(planner, input.product, request ? &*request : nullptr);
  const bool complete = request && out.sorted == request->columns.size();
  if (query.aggregated) {
    const double groups = GroupCount(planner, query, out.rows);
    out.cost += out.rows * kAggregatedRowCost;
    const bool streams = complete && !request->any_order && !request->columns.empty();
    out = streams ? Estimate{groups, out.cost, out.startup, outputs.columns.size()}
                  : Blocking(groups, out.cost + groups * kHashBuildCost);
    if (query.having != nullptr) {
      out.rows = std::max(1.0, out.rows * ConditionShare(planner, {}, *query.having));
    }
  }
  if (!query.windows.empty()) out = Blocking(out.rows, out.cost + SortCost(out.rows));
  if (!query.set_columns.empty()) out.rows *= kFunctionRows;
  if (query.distinct) {
    const double groups = DistinctRows(planner, query, out.rows);
    if (!complete) out = Blocking(groups, out.cost + out.rows + groups * kHashBuildCost);
    out.rows = groups;
  }
  out.sorted = std::min(out.sorted, outputs.columns.size());
  return out;
}

Estimate EstimateSetOp(Planner& planner, const binder::Query& query, const SortRequest& outputs) {
  const std::optional<SortRequest> request = BranchRequest(query, outputs);
  const Estimate left = EstimateQuery(planner, *query.left, request ? &*request : nullptr);
  const Estimate right = EstimateQuery(planner, *query.right, request ? &*request : nullptr);
  const double turns = query.work_table >= 0 ? kWorkTableRows : 1;
  const double read = left.rows + right.rows * turns;
  Estimate out{query.op == parser::SetOp::kUnion ? read : left.rows,
               left.cost + right.cost * turns + (query.all ? 0 : read * kHashBuildCost),
               left.startup + right.startup};
  if (query.op != parser::SetOp::kUnion) out.startup = out.cost;
  if (request && std::min(left.sorted, right.sorted) == request->columns.size()) {
    out.sorted = request->columns.size();
  }
  return out;
}

Estimate EstimateSource(Planner& planner, const binder::From& from, const SortRequest* sort) {
  switch (from.kind) {
    case binder::FromKind::kTable:
      return EstimateTable(planner, from, {}, sort);
    case binder::FromKind::kSubquery: {
      const std::optional<SortRequest> request = SubqueryRequest(from, sort);
      return EstimateQuery(planner, *from.query, request ? &*request : nullptr);
    }
    case binder::FromKind::kCte: {
      const binder::Query* query = from.cte->query.get();
      const double rows = query == nullptr ? kWorkTableRows : EstimateQuery(planner, *query).rows;
      return {rows, rows};
    }
    case binder::FromKind::kFunction:
      return {FunctionRows(from), FunctionRows(from)};
    case binder::FromKind::kWorkTable:
      return {kWorkTableRows, kWorkTableRows};
    case binder::FromKind::kJoin: {
      const Estimate left = EstimateSource(planner, *from.left, nullptr);
      const Estimate right = EstimateSource(planner, *from.right, nullptr);
      return Blocking(std::max(left.rows, right.rows), left.cost + right.cost);
    }
    case binder::FromKind::kSequence:
      break;
  }
  return {1, 1};
}

std::optional<double> IntegerOf(const sql::Expr& expr) {
  ExprPtr value = sql::Clone(expr);
  sql::FoldConstants(&value);
  if (value->kind != sql::ExprKind::kConst || value->value.is_null() || !IsIntegerType(expr.type)) {
    return std::nullopt;
  }
  return static_cast<double>(value->value.int_value());
}

}  // namespace

double FunctionRows(const binder::From& from) {
  const binder::SetCall& call = from.calls[0];
  if (call.function == nullptr) return 1;
  if (!call.function->schema.empty() || call.args.empty()) return kFunctionRows;
  if (call.function->name == "unnest" && sql::IsArrayType(call.args[0]->type)) {
    return std::max(1.0, ArrayLength(*call.args[0]).value_or(kFunctionRows));
  }
  if (call.function->name != "generate_series" || call.args.size() != 2) return kFunctionRows;
  const std::optional<double> first = IntegerOf(*call.args[0]), last = IntegerOf(*call.args[1]);
  return first && last ? std::max(1.0, *last - *first + 1) : kFunctionRows;
}

Estimate AfterSort(const Planner& planner, Estimate input, const SortRequest& sort) {
  if (input.sorted == sort.columns.size()) return input;
  const PlanSwitches& enable = planner.options_.enable;
  if (input.sorted > 0 && enable.incremental_sort) {
    input.cost += SortCost(std::max(1.0, input.rows * input.run_share)) / input.run_share;
    input.startup += (input.cost - input.startup) * input.run_share;
  } else {
    input.startup = input.cost += SortCost(input.rows) + PenaltyUnless(enable.sort);
  }
  input.sorted = sort.columns.size();
  return input;
}

Estimate EstimateQuery(Planner& planner, const binder::Query& query, const SortRequest* sort) {
  const auto known = planner.estimates_.find(&query);
  const bool cached = sort == nullptr && FixedKeysOf(planner, query).empty();
  if (cached && known != planner.estimates_.end()) {
    return {known->second[0], known->second[1], known->second[2]};
  }
  const NestingGuard nesting(&planner.depth_);
  Simplify(planner.statement_, const_cast<binder::Query*>(&query));
  SortRequest outputs = OutputRequest(query, sort);
  outputs.guarded |= MayGuardLimit(planner, query, outputs);
  const auto values = static_cast<double>(query.values.size());
  Estimate out = query.op != parser::SetOp::kNone ? EstimateSetOp(planner, query, outputs)
                 : values > 0                     ? Estimate{values, values}
                                                  : EstimateSelect(planner, query, outputs);
  if (!query.order_by.empty()) {
    out = AfterSort(planner, out, outputs);
    out.sorted = sort == nullptr ? 0 : SortedColumns(outputs.columns, {}, *sort);
  } else if (sort == nullptr || outputs.columns.size() != sort->columns.size()) {
    out.sorted = 0;
  }
  if (query.limit != nullptr) {
    const double rows = LimitedRows(*query.limit, out.rows);
    out.cost = out.startup + (out.cost - out.startup) * rows / out.rows;
    out.rows = rows;
  }
  if (cached) planner.estimates_[&query] = {out.rows, out.cost, out.startup};
  return out;
}

Estimate EstimateUnordered(Planner& planner, const binder::Query& query) {
  return (query.op != parser::SetOp::kNone ? EstimateSetOp : EstimateSelect)(planner, query, {});
}

Estimate EstimateProduct(Planner& planner, const Product& product, const SortRequest* sort) {
  if (product.items.empty()) return {};
  const NestingGuard nesting(&planner.depth_);
  JoinGraph graph = MakeJoinGraph(planner, product);
  ++planner.estimate_depth_;
  Estimate total;
  if (graph.leaves.size() == 1) {
    total = EstimateLeaf(planner, graph.leaves[0], sort);
  } else {
    // On the heap, since each level of nested queries has its own.
    const auto model = std::make_unique<JoinModel>(planner, &graph);
    total = std::make_unique<JoinSearch>(planner, model.get(), sort)->Best().estimate;
  }
  --planner.estimate_depth_;
  return total;
}

Estimate EstimateLeaf(Planner& planner, const JoinLeaf& leaf, const SortRequest* sort) {
  planner.CheckCancel();
  if (leaf.table() != nullptr) return EstimateTable(planner, *leaf.table(), leaf.own, sort);
  if (leaf.kind != JoinKind::kInner) return EstimateProduct(planner, leaf.With({}), sort);
  return EstimateItem(planner, *leaf.items[0], leaf.own, sort);
}

Estimate EstimateItem(Planner& planner, const binder::From& from,
                      const std::vector<Conjunct*>& conjuncts, const SortRequest* sort) {
  if (from.kind == binder::FromKind::kTable) return EstimateTable(planner, from, conjuncts, sort);
  const FixedGroups fixed(planner, from, conjuncts);
  const binder::From* const item = &from;
  Estimate out = EstimateSource(planner, from, sort);
  for (const Conjunct* conjunct : fixed.rest()) {
    out.cost += out.rows * ConditionCost(planner, *conjunct->expr);
    out.rows = std::max(1.0, out.rows * ConditionShare(planner, {&item, 1}, *conjunct->expr));
  }
  return out;
}

Estimate EstimateTable(Planner& planner, const binder::From& from,
                       const std::vector<Conjunct*>& conjuncts, const SortRequest* sort) {
  if (from.table->is_virtual) return EstimateVirtualTable(planner, from, conjuncts);
  if (from.family != nullptr) return EstimateFamily(planner, from, conjuncts, sort);
  return ChooseAccess(planner, from, conjuncts, sort).estimate;
}

std::optional<AccessPath> LookupPath(Planner& planner, const JoinLeaf& leaf,
                                     const std::vector<Conjunct*>& on) {
  const binder::From* from = leaf.table();
  if (from == nullptr || from->family != nullptr || from->table->is_virtual) return std::nullopt;
  std::vector<Conjunct*> all = on;
  all.insert(all.end(), leaf.own.begin(), leaf.own.end());
  std::optional<AccessPath> best;
  const auto joins = [&](const Conjunct* c) { return std::ranges::find(on, c) != on.end(); };
  const auto consider = [&](const catalog::IndexDescriptor& index) {
    std::optional<AccessPath> path = planner.PathOf(*from, index, all);
    if (!path || std::ranges::none_of(path->equal, joins)) return;
    if (!best || path->cost < best->cost) best = std::move(path);
  };
  consider(from->table->primary);
  std::ranges::for_each(from->table->secondary, consider);
  return best;
}

}  // namespace borealis::planner
