// Plans what lies between FROM and the select list: groups, windows and set-returning calls.
#include <algorithm>
#include <numeric>
#include <utility>

#include "writer-node/planner/column_estimates.h"
#include "writer-node/planner/costs.h"
#include "writer-node/planner/requests.h"

namespace borealis::planner {
namespace {

AggregateCall LowerAggregate(Planner& planner, const binder::AggregateSpec& spec,
                             const std::vector<int>& ids, const std::vector<int>& key_ids) {
  AggregateCall call;
  call.aggregate = spec.aggregate;
  call.direct_args = planner.LowerAll(spec.direct_args, key_ids);
  call.args = planner.LowerAll(spec.args, ids);
  call.distinct = spec.distinct;
  call.filter = LowerOptional(planner, spec.filter, ids);
  call.type = spec.type;
  for (const auto& [expr, sort] : spec.order_by) {
    call.order_by.push_back(planner.Lower(*expr, ids));
    call.order_keys.push_back({sort.output, sort.descending, sort.nulls_first});
  }
  for (const binder::SortSpec& sort : spec.within_group) {
    call.order_keys.push_back({sort.output, sort.descending, sort.nulls_first});
  }
  // Nothing promises it, but PostgreSQL's DISTINCT sorts, and applications rely on that.
  for (size_t i = 0; call.distinct && spec.aggregate->shows_order && i < call.args.size(); ++i) {
    call.order_keys.push_back({static_cast<int>(call.order_by.size() + i), false, false});
  }
  return call;
}

void AddGroupingSets(const binder::Query& query, Aggregate* node) {
  node->sets = query.grouping_sets;
  if (node->sets.empty()) {
    std::vector<int>& all = node->sets.emplace_back();
    for (size_t i = 0; i < query.group_by.size(); ++i) {
      if (!query.group_by[i].dependent) all.push_back(static_cast<int>(i));
    }
  }
  for (size_t i = 0; i < query.group_by.size(); ++i) {
    if (query.group_by[i].dependent) node->dependent_keys.push_back(static_cast<int>(i));
  }
}

// Sorts the input of an aggregation that is not to use a hash table, if it can.
void SortGroups(Planner& planner, const binder::Query& query, const SortRequest& request,
                Rel* input) {
  std::vector<const sql::Expr*> exprs;
  for (const OrderedColumn& column : request.columns) {
    const auto key = std::ranges::find_if(query.group_by, [&](const binder::GroupKey& each) {
      return OrderIdOf(planner, *each.expr) == column.id;
    });
    if (column.id == -1 || !sql::IsOrdered(key->expr->type)) return;
    exprs.push_back(key->expr.get());
  }
  std::vector<SortKey> keys;
  for (const int slot : SlotsFor(planner, exprs, input)) {
    const OrderedColumn& column = request.columns[keys.size()];
    keys.push_back({slot, column.descending, column.nulls_first});
  }
  AddSort(planner, std::move(keys), request, input);
}

// Returns whether the groups are to be made one after the other. If they are few and all needed, a
// hash table costs nothing, and members can aggregate for it.
bool StreamsGroups(Planner& planner, const binder::Query& query, const SortRequest* request,
                   double groups, Rel* input) {
  constexpr double kStreamedGroupsMin = 1000;
  if (request == nullptr) return false;
  SortRequest adjacent = *request;
  adjacent.any_order = true;
  if (!planner.options_.enable.hashagg) {
    if (!Planner::Satisfies(*input, adjacent)) SortGroups(planner, query, *request, input);
  } else if (groups < kStreamedGroupsMin && WantedShare(*request, groups) == 1) {
    return false;
  }
  return !input->order.empty() && Planner::Satisfies(*input, adjacent) &&
         std::ranges::all_of(query.group_by, [](const binder::GroupKey& key) {
           return key.dependent || sql::IsOrdered(key.expr->type);
         });
}

// Gives the groups the order of their rows, in terms of their keys.
void KeepGroupOrder(Planner& planner, const binder::Query& query, const Rel& input, Rel* groups) {
  std::map<int, int> key_of;
  for (const binder::GroupKey& key : query.group_by) {
    const int id = OrderIdOf(planner, *key.expr);
    key_of.try_emplace(id, key.id);
    if (input.constant.contains(id)) groups->constant.insert(key.id);
  }
  for (OrderedColumn column : input.order) {
    if (input.constant.contains(column.id)) continue;
    if (column.id == -1 || !key_of.contains(column.id)) return;
    column.id = key_of[column.id];
    groups->order.push_back(column);
  }
}

bool SameSortKey(const SortKey& a, const SortKey& b) {
  return a.slot == b.slot && a.descending == b.descending && a.nulls_first == b.nulls_first;
}

// `sorted` is the order of the last window.
void AddWindow(Planner& planner, const binder::Window& window, std::vector<SortKey>* sorted,
               Rel* rel) {
  std::vector<const sql::Expr*> exprs;
  for (const ExprPtr& key : window.partition_by) exprs.push_back(key.get());
  for (const auto& key : window.order_by) exprs.push_back(key.first.get());
  const std::vector<int> slots = SlotsFor(planner, exprs, rel);
  auto node = std::make_unique<WindowAgg>();
  std::vector<SortKey> keys;
  for (size_t i = 0; i < window.partition_by.size(); ++i) {
    node->partition_slots.push_back(slots[i]);
    keys.push_back({slots[i], false, false});
  }
  for (const auto& [expr, sort] : window.order_by) {
    keys.push_back({slots[keys.size()], sort.descending, sort.nulls_first});
    node->order.push_back(keys.back());
  }
  if (keys.size() > sorted->size() ||
      !std::equal(keys.begin(), keys.end(), sorted->begin(), SameSortKey)) {
    *sorted = keys;
    AddSort(planner, std::move(keys), WindowRequest(planner, window), rel);
  }
  node->frame = binder::CloneFrame(window.frame);
  node->frame.start.offset = LowerOptional(planner, window.frame.start.offset, {});
  node->frame.end.offset = LowerOptional(planner, window.frame.end.offset, {});
  node->frame.range_key = LowerOptional(planner, window.frame.range_key, rel->ids);
  node->columns = rel->node->columns;
  for (const binder::WindowCall& call : window.calls) {
    node->calls.push_back(
        {call.function, call.name, LowerAggregate(planner, call.spec, rel->ids, {})});
    node->columns.push_back({call.name, call.spec.type});
  }
  Stack(std::move(node), rel);
  for (const binder::WindowCall& call : window.calls) rel->ids.push_back(call.spec.id);
}

}  // namespace

Rel PlanAggregate(Planner& planner, const binder::Query& query, const SortRequest* request,
                  Rel input) {
  auto node = std::make_unique<Aggregate>();
  Rel out;
  node->rows = GroupCount(planner, query, input.node->rows);
  node->sorted = StreamsGroups(planner, query, request, node->rows, &input);
  if (node->sorted) KeepGroupOrder(planner, query, input, &out);
  for (const binder::GroupKey& key : query.group_by) {
    node->keys.push_back(planner.Lower(*key.expr, input.ids));
    node->columns.push_back({"", key.expr->type});
    out.ids.push_back(key.id);
  }
  AddGroupingSets(query, node.get());
  const std::vector<int> key_ids = out.ids;
  for (const binder::AggregateSpec& spec : query.aggregates) {
    node->calls.push_back(LowerAggregate(planner, spec, input.ids, key_ids));
    node->columns.push_back({std::string(spec.aggregate->name), spec.type});
    out.ids.push_back(spec.id);
  }
  for (const binder::GroupingCall& call : query.groupings) {
    node->groupings.push_back(call.keys);
    node->columns.push_back({"grouping", {sql::oid::kInt4, -1}});
    out.ids.push_back(call.id);
  }
  node->plain = query.group_by.empty();
  node->cost = input.node->cost + input.node->rows * kAggregatedRowCost;
  node->startup_cost = node->sorted ? input.node->startup_cost : node->cost;
  node->child = std::move(input.node);
  out.node = std::move(node);
  if (query.having == nullptr) return out;
  Conjunct having;
  having.expr = query.having.get();
  return planner.AddFilter(std::move(out), {&having});
}

Rel PlanWindows(Planner& planner, const binder::Query& query, Rel input) {
  std::vector<SortKey> sorted;
  for (const binder::Window* window : WindowsInOrder(query))
    AddWindow(planner, *window, &sorted, &input);
  return input;
}

Rel PlanSetCalls(Planner& planner, const binder::Query& query, binder::SetStage stage, Rel input) {
  std::map<int, std::vector<const binder::SetColumn*>> levels;
  for (const binder::SetColumn& column : query.set_columns) {
    if (column.stage == stage) levels[column.level].push_back(&column);
  }
  for (const auto& [level, columns] : levels) {
    auto node = std::make_unique<ProjectSet>();
    node->columns = input.node->columns;
    for (const binder::SetColumn* column : columns) {
      node->calls.push_back(LowerSetCall(planner, column->call, input.ids));
      node->columns.push_back({std::string(column->call.function->name), column->type});
    }
    Stack(std::move(node), &input);
    input.node->rows *= 100;
    for (const binder::SetColumn* column : columns) input.ids.push_back(column->id);
  }
  return input;
}

}  // namespace borealis::planner
