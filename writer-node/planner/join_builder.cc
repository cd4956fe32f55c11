// Builds the joins of a product in the chosen order.
#include <algorithm>
#include <map>
#include <utility>

#include "writer-node/planner/estimates.h"
#include "writer-node/planner/join_nodes.h"
#include "writer-node/planner/join_order.h"
#include "writer-node/planner/repeated.h"

namespace borealis::planner {
namespace {

class JoinBuilder {
 public:
  JoinBuilder(Planner& planner, JoinGraph* graph, const std::set<int>* wanted,
              const SortRequest* sort)
      : planner_(planner), model_(planner, graph), search_(planner, &model_, sort), sort_(sort) {
    if (wanted == nullptr) return;
    wanted_ = *wanted;
    for (const Conjunct* conjunct : graph->conditions) {
      if (conjunct->movable && !sql::HasSubplans(*conjunct->expr)) continue;
      wanted_->insert(conjunct->ids.begin(), conjunct->ids.end());
    }
  }

  Rel Build() {
    const JoinPlan& best = search_.Best();
    for (Conjunct* conjunct : model_.graph().conditions) PlaceSubselect(conjunct, best);
    Rel rel = BuildTree(best, nullptr);
    if (sort_ != nullptr) RenameOrder(*sort_, &rel);
    return rel;
  }

 private:
  const JoinLeaf& LeafOf(const JoinPlan& plan) const {
    return model_.graph().leaves[static_cast<size_t>(plan.leaf)];
  }

  // A condition with a sub-select is costly, so it is tested where the fewest rows have its
  // columns. The right side of a direct join or of a probe has no rows of its own.
  void PlaceSubselect(Conjunct* conjunct, const JoinPlan& top) {
    if (conjunct->ids.empty() || !sql::HasSubplans(*conjunct->expr) ||
        binder::CallsVolatile(*planner_.statement_, *conjunct->expr)) {
      return;
    }
    const LeafSet leaves = model_.LeavesOf(conjunct->ids);
    const JoinPlan* best = &top;
    for (const JoinPlan* at = &top; at != nullptr && leaves.IsWithin(at->leaves);) {
      if (at->estimate.rows <= best->estimate.rows) best = at;
      const bool own_rows = at->method == JoinMethod::kHash || at->method == JoinMethod::kMerge;
      at = own_rows && !at->direct && leaves.IsWithin(at->right->leaves) ? at->right : at->left;
    }
    subselects_[best].push_back(conjunct);
  }

  Rel WithSubselects(const JoinPlan& plan, Rel rel) {
    const auto found = subselects_.find(&plan);
    if (found == subselects_.end()) return rel;
    return planner_.AddFilter(std::move(rel), found->second);
  }

  // The equalities of a class hold among all joined leaves, so any of its columns names the order.
  // Requires that the relation has the request's columns, or gets them by inner joins.
  void RenameOrder(const SortRequest& request, Rel* rel) const {
    std::vector<OrderedColumn> order;
    const auto is_listed = [&](int id) {
      return std::ranges::count(order, id, &OrderedColumn::id) > 0;
    };
    const auto equal_to = [this](int id) {
      return [this, id](const OrderedColumn& other) { return model_.AreEqual(other.id, id); };
    };
    for (const OrderedColumn& wanted : request.columns) {
      const auto is_equal = [&](int id) { return model_.AreEqual(id, wanted.id); };
      if (std::ranges::any_of(rel->constant, is_equal)) rel->constant.insert(wanted.id);
    }
    auto next = request.columns.begin();
    for (OrderedColumn column : rel->order) {
      const auto wanted = std::ranges::find_if(request.columns, equal_to(column.id));
      if (wanted != request.columns.end()) column.id = wanted->id;
      if (!is_listed(column.id)) order.push_back(column);
      // A column that equals an earlier one has one value in each run, so it may follow anywhere.
      for (; next != request.columns.end(); ++next) {
        if (rel->constant.contains(next->id) || is_listed(next->id)) continue;
        if (std::ranges::none_of(order, equal_to(next->id))) break;
        order.push_back(*next);
      }
    }
    rel->order = std::move(order);
  }

  // Returns the columns that are read above the join of these leaves; none for all.
  std::optional<std::set<int>> ReadAbove(const LeafSet& leaves) const {
    std::optional<std::set<int>> ids = wanted_;
    if (ids) model_.AddLaterReads(leaves, &*ids);
    return ids;
  }

  // `direct` says that it is the right side of a direct join.
  Rel BuildLeaf(const JoinPlan& plan, const SortRequest* sort, bool direct) {
    const JoinLeaf& leaf = LeafOf(plan);
    if (plan.requested) {
      const SortRequest request = *search_.methods().RequestOfLeaf(static_cast<size_t>(plan.leaf));
      Rel rel = PlanItem(planner_, *leaf.items[0], leaf.own, &request);
      const auto is_column = [](const OrderedColumn& column) { return column.id >= 0; };
      if (std::ranges::all_of(request.columns, is_column)) EnsureOrder(planner_, request, &rel);
      return rel;
    }
    if (leaf.kind == JoinKind::kInner) return PlanItem(planner_, *leaf.items[0], leaf.own, sort);
    std::optional<std::set<int>> read = ReadByOthers(leaf);
    Product product = leaf.With({});
    product.wanted = read ? &*read : nullptr;
    Rel rel = PlanProduct(planner_, product, direct ? sort : nullptr);
    if (direct) return rel;
    auto distinct = std::make_unique<Distinct>();
    distinct->slots = SlotsFor(planner_, leaf.unique_keys, &rel);
    Stack(std::move(distinct), &rel);
    rel.node->rows = plan.estimate.rows;
    rel.order.clear();
    return rel;
  }

  // Returns the columns that anything but the leaf's own conditions may read; none for all.
  std::optional<std::set<int>> ReadByOthers(const JoinLeaf& leaf) const {
    std::optional<std::set<int>> ids = wanted_;
    if (!ids) return ids;
    const JoinGraph& graph = model_.graph();
    for (const auto* conjuncts : {&leaf.on, &graph.conditions}) {
      for (const Conjunct* each : *conjuncts) ids->insert(each->ids.begin(), each->ids.end());
    }
    for (const JoinLeaf& other : graph.leaves) ids->insert(other.needs.begin(), other.needs.end());
    return ids;
  }

  // A tree may be thousands of joins deep on its left, so that side is built by a loop.
  Rel BuildTree(const JoinPlan& top, const SortRequest* sort, bool direct = false) {
    const NestingGuard nesting(&planner_.depth_);
    std::vector<const JoinPlan*> joins;
    const JoinPlan* first = &top;
    for (; first->left != nullptr; first = first->left) joins.push_back(first);
    std::optional<SortRequest> key;
    if (!joins.empty() && joins.back()->method == JoinMethod::kMerge) {
      key = JoinMethods::RequestOfKey(*joins.back()->merge_key.left);
    }
    const size_t mark = ParamMark(planner_);
    Rel rel = BuildLeaf(*first,
                        joins.empty() ? sort
                        : key         ? &*key
                                      : nullptr,
                        direct && joins.empty());
    rel = WithSubselects(*first, std::move(rel));
    for (auto join = joins.rbegin(); join != joins.rend(); ++join) {
      rel =
          WithSubselects(**join, BuildJoin(**join, {std::move(rel), ParamsSince(planner_, mark)}));
    }
    return rel;
  }

  Rel BuildJoin(const JoinPlan& plan, JoinInput left) {
    const JoinPlan& right = *plan.right;
    const JoinConditions conditions =
        model_.Conditions(plan.left->leaves, right.leaves, right.leaf, plan.direct);
    const JoinKind kind = plan.direct ? LeafOf(right).kind : JoinKind::kInner;
    Rel rel;
    if (plan.method == JoinMethod::kHash) {
      const size_t mark = ParamMark(planner_);
      JoinInput input{BuildTree(right, nullptr, plan.direct), ParamsSince(planner_, mark)};
      const HashedSide side = plan.requested && !sort_->columns.empty()
                                  ? HashedSide::kRightKeepingOrder
                              : plan.swapped ? HashedSide::kLeft
                                             : HashedSide::kRight;
      rel = HashOrLoop(planner_, kind, std::move(left), std::move(input), conditions.on, side);
    } else if (plan.method == JoinMethod::kMerge) {
      rel = BuildMerge(plan, kind, std::move(left.rel), conditions.on);
    } else {
      rel = BuildProbe(plan, std::move(left.rel), conditions.on);
    }
    if (std::optional<std::set<int>> read = ReadAbove(plan.leaves)) {
      for (const Conjunct* each : conditions.after)
        read->insert(each->ids.begin(), each->ids.end());
      NarrowJoin(*read, &rel);
    }
    SetEstimate(plan.estimate, rel.node.get());
    rel = planner_.AddFilter(std::move(rel), conditions.after);
    SetEstimate(plan.estimate, rel.node.get());
    return rel;
  }

  static void SetEstimate(const Estimate& estimate, PlanNode* node) {
    node->rows = estimate.rows;
    node->cost = estimate.cost;
    node->startup_cost = estimate.startup;
  }

  Rel BuildProbe(const JoinPlan& plan, Rel left, const std::vector<Conjunct*>& on) {
    const JoinLeaf& leaf = LeafOf(*plan.right);
    const std::optional<AccessPath> path =
        plan.method == JoinMethod::kLookup ? LookupPath(planner_, leaf, on) : std::nullopt;
    if (path) {
      const Estimate& scan = plan.right->estimate;
      return JoinByLookup(planner_, std::move(left), leaf, *path, on,
                          scan.cost + scan.rows * kHashBuildCost);
    }
    const std::optional<std::set<int>> read = ReadAbove(plan.leaves);
    std::optional<std::set<int>> all = ReadByOthers(leaf);
    if (all) all->insert(read->begin(), read->end());
    return JoinByParameter(planner_, std::move(left), leaf, on, all ? &*all : nullptr);
  }

  // If both sides have to be sorted anyway, they are sorted by all keys.
  Rel BuildMerge(const JoinPlan& plan, JoinKind kind, Rel left, std::vector<Conjunct*> on) {
    SortRequest of_left = JoinMethods::RequestOfKey(*plan.merge_key.left);
    SortRequest of_right = JoinMethods::RequestOfKey(*plan.merge_key.right);
    Rel right = BuildTree(*plan.right, &of_right, plan.direct);
    RenameOrder(of_left, &left);
    RenameOrder(of_right, &right);
    const bool sorts = !Planner::Satisfies(left, of_left) && !Planner::Satisfies(right, of_right);
    std::vector<std::pair<int, int>> keys = {{of_left.columns[0].id, of_right.columns[0].id}};
    std::erase_if(on, [&](Conjunct* conjunct) {
      if (!IsPlainEquality(*conjunct->expr)) return false;
      std::pair key(ColumnIdOf(*conjunct->expr->args[0]), ColumnIdOf(*conjunct->expr->args[1]));
      if (key.first < 0 || key.second < 0) return false;
      if (std::ranges::count(left.ids, key.first) == 0) std::swap(key.first, key.second);
      if (std::ranges::count(left.ids, key.first) == 0 ||
          std::ranges::count(right.ids, key.second) == 0 || (key != keys[0] && !sorts)) {
        return false;
      }
      conjunct->used = true;
      if (key == keys[0]) return true;
      keys.push_back(key);
      of_left.columns.push_back({key.first});
      of_right.columns.push_back({key.second});
      return true;
    });
    EnsureOrder(planner_, of_left, &left);
    EnsureOrder(planner_, of_right, &right);
    return JoinByMerge(planner_, kind, std::move(left), std::move(right), keys, on);
  }

  Planner& planner_;
  JoinModel model_;
  JoinSearch search_;
  const SortRequest* const sort_;
  std::map<const JoinPlan*, std::vector<Conjunct*>> subselects_;  // to test on its rows
  std::optional<std::set<int>> wanted_;                           // above all joins; none: all
};

// Conditions without columns are tested once, before anything is read.
bool IsGate(const Conjunct* conjunct) {
  return conjunct->movable && conjunct->ids.empty();
}

Rel PlanLeaves(Planner& planner, JoinGraph* graph, const Product& product,
               const SortRequest* sort) {
  if (graph->leaves.empty()) {
    Rel rel;
    rel.node = std::make_unique<Result>();
    return rel;
  }
  // Only a scan that tests all conditions itself knows the first row of a group.
  std::optional<SortRequest> all_rows;
  if (sort != nullptr && sort->distinct_columns > 0 &&
      (graph->leaves.size() > 1 || !std::ranges::all_of(graph->conditions, IsGate))) {
    all_rows = *sort;
    all_rows->distinct_columns = 0;
    sort = &*all_rows;
  }
  if (graph->leaves.size() == 1) {
    return PlanItem(planner, *graph->leaves[0].items[0], graph->leaves[0].own, sort);
  }
  // Its state would weigh on the stack of nested queries.
  return std::make_unique<JoinBuilder>(planner, graph, product.wanted, sort)->Build();
}

}  // namespace

Rel PlanProduct(Planner& planner, const Product& product, const SortRequest* sort) {
  const NestingGuard nesting(&planner.depth_);
  if (std::optional<Rel> kept = PlanProductOnce(planner, product)) return std::move(*kept);
  JoinGraph graph = MakeJoinGraph(planner, product);
  Rel rel = PlanLeaves(planner, &graph, product, sort);
  std::vector<Conjunct*> gates, rest;
  for (Conjunct* conjunct : graph.conditions) {
    if (!conjunct->used) (IsGate(conjunct) ? gates : rest).push_back(conjunct);
  }
  rel = planner.AddFilter(std::move(rel), rest);
  if (gates.empty()) return rel;
  auto gate = std::make_unique<Filter>();
  gate->condition = planner.AndOf(gates, {});
  gate->once = true;
  Stack(std::move(gate), &rel);
  return rel;
}

}  // namespace borealis::planner
