// Plans the single items of FROM, and WITH queries.
#include <algorithm>
#include <utility>

#include "writer-node/planner/column_estimates.h"
#include "writer-node/planner/estimates.h"
#include "writer-node/planner/fixed_groups.h"
#include "writer-node/planner/plan_modify.h"
#include "writer-node/planner/repeated.h"
#include "writer-node/planner/requests.h"

namespace borealis::planner {
namespace {

Rel RelOf(PlanPtr node, const binder::From& from, double rows) {
  for (const auto& column : from.columns) node->columns.push_back({column.name, column.type});
  node->rows = node->cost = rows;
  Rel rel;
  rel.node = std::move(node);
  rel.ids = IdsOf(from.columns);
  return rel;
}

Rel PlanFunctions(Planner& planner, const binder::From& from) {
  auto scan = std::make_unique<FunctionScan>();
  for (const SetCall& call : from.calls) scan->calls.push_back(LowerSetCall(planner, call, {}));
  scan->ordinality = from.ordinality;
  scan->alias = from.alias;
  return RelOf(std::move(scan), from, FunctionRows(from));
}

Rel PlanSubqueryItem(Planner& planner, const binder::From& from, const SortRequest* sort) {
  const std::optional<SortRequest> request = SubqueryRequest(from, sort);
  Rel rel = planner.PlanQuery(*from.query, false, request ? &*request : nullptr);
  for (size_t i = 0; i < from.columns.size(); ++i) rel.ids[i] = from.columns[i].id;
  for (OrderedColumn& column : rel.order) column.id = rel.ids[static_cast<size_t>(column.id)];
  for (const int position : std::exchange(rel.constant, {})) {
    rel.constant.insert(rel.ids[static_cast<size_t>(position)]);
  }
  return rel;
}

// Plans an item that is not a table, without conditions.
Rel PlanSource(Planner& planner, const binder::From& from, const SortRequest* sort) {
  switch (from.kind) {
    case binder::FromKind::kTable:
      break;
    case binder::FromKind::kSubquery:
      return PlanSubqueryItem(planner, from, sort);
    case binder::FromKind::kFunction:
      return PlanFunctions(planner, from);
    case binder::FromKind::kJoin:
      return PlanFullJoin(planner, from);
    case binder::FromKind::kCte: {
      auto scan = std::make_unique<CteScan>();
      scan->cte = PlanCte(planner, *from.cte);
      scan->alias = from.alias;
      scan->bindings = planner.Bindings(planner.ctes_.at(from.cte).context, {});
      const double rows = planner.plan_->ctes[scan->cte].plan->rows;
      return RelOf(std::move(scan), from, rows);
    }
    case binder::FromKind::kWorkTable: {
      auto scan = std::make_unique<WorkTableScan>();
      scan->work_table = from.work_table;
      scan->alias = from.alias;
      // Nothing above may keep these rows from one iteration to the next.
      planner.ParamFor(from.work_table, {sql::oid::kInt8, -1});
      return RelOf(std::move(scan), from, 10);
    }
    case binder::FromKind::kSequence: {
      auto scan = std::make_unique<SequenceScan>();
      scan->sequence = from.sequence;
      return RelOf(std::move(scan), from, 1);
    }
  }
  return planner.PlanTable(from, {}, nullptr);
}

Rel PlanOnce(Planner& planner, const binder::From& from, const std::vector<Conjunct*>& own,
             const SortRequest* sort) {
  if (from.kind == binder::FromKind::kTable) return planner.PlanTable(from, own, sort);
  const FixedGroups fixed(planner, from, own);
  Rel rel = PlanSource(planner, from, sort);
  double rows = rel.node->rows;
  const binder::From* const item = &from;
  for (const Conjunct* conjunct : fixed.rest())
    rows *= ConditionShare(planner, {&item, 1}, *conjunct->expr);
  rel = planner.AddFilter(std::move(rel), fixed.rest());
  rel.node->rows = std::max(1.0, rows);
  return rel;
}

// Keeps the rows that do not depend on the outer row, unless an index finds them.
Rel PlanRepeatedly(Planner& planner, const binder::From& from, const std::vector<Conjunct*>& own,
                   const SortRequest* sort) {
  std::set<int> ids;
  binder::DefinedColumns(from, &ids);
  const RepeatedConditions conditions = SplitByOuterColumns(planner, ids, own);
  const bool table = from.kind == binder::FromKind::kTable;
  const bool varies = table ? conditions.keys.empty()
                            : !binder::OuterColumns(*planner.statement_, from).empty() ||
                                  binder::CallsVolatile(*planner.statement_, from);
  const auto has_index = [&] {
    return EstimateItem(planner, from, own).cost <
           EstimateItem(planner, from, conditions.fixed).cost / 2;
  };
  if (varies || (!conditions.keys.empty() && has_index()))
    return PlanOnce(planner, from, own, sort);
  Rel rel = PlanOnce(planner, from, conditions.fixed, nullptr);
  if (!conditions.keys.empty()) {
    AddHashIndex(planner, conditions.keys, &rel);
  } else if (from.kind == binder::FromKind::kSubquery) {
    Stack(std::make_unique<Materialize>(), &rel);
  }
  return planner.AddFilter(std::move(rel), conditions.rest);
}

}  // namespace

Rel PlanItem(Planner& planner, const binder::From& from, const std::vector<Conjunct*>& own,
             const SortRequest* sort) {
  return IsRepeated(planner) ? PlanRepeatedly(planner, from, own, sort)
                             : PlanOnce(planner, from, own, sort);
}

size_t PlanCte(Planner& planner, const binder::CommonTable& table) {
  const auto [entry, added] = planner.ctes_.try_emplace(&table);
  if (!added) return entry->second.position;
  const NestingGuard nesting(&planner.depth_);
  const InnerContext inside(planner, &entry->second.context);
  PlanPtr plan = table.modify != nullptr ? PlanModify(planner, *table.modify)
                                         : planner.PlanQuery(*table.query, true).node;
  entry->second.position = planner.plan_->ctes.size();
  planner.plan_->ctes.push_back({table.name, std::move(plan)});
  return entry->second.position;
}

Rel PlanRecursiveUnion(Planner& planner, const binder::Query& query) {
  auto node = std::make_unique<RecursiveUnion>();
  node->work_table = query.work_table;
  node->all = query.all;
  node->left = planner.PlanQuery(*query.left, true).node;
  Context context;
  context.repeated = true;
  {
    const InnerContext inside(planner, &context);
    node->right = planner.PlanQuery(*query.right, true).node;
  }
  node->bindings = planner.Bindings(context, {query.work_table});
  for (const auto& output : query.outputs) node->columns.push_back({output.name, output.type});
  node->rows = node->left->rows + 10 * node->right->rows;
  node->cost = node->left->cost + 10 * node->right->cost;
  Rel out;
  out.ids.assign(node->columns.size(), -1);
  out.node = std::move(node);
  return out;
}

}  // namespace borealis::planner
