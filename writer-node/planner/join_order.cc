// Chooses the order and the methods of joins by estimated cost, without building a plan.
//
// Plans are left-deep. From each of a few first leaves it adds the cheapest next step until none is
// left, and keeps the cheapest result. Costs are in rows touched.
#include <algorithm>
#include <utility>

#include "writer-node/pg_catalog/reader.h"
#include "writer-node/planner/index_paths.h"
#include "writer-node/planner/join_graph.h"
#include "writer-node/planner/selectivity.h"

namespace borealis::planner {
namespace {

constexpr double kUnknownShare = 0.3;
constexpr double kFunctionRows = 100;
constexpr double kWorkTableRows = 10;
constexpr double kHashedRowCost = 0.5;
constexpr double kLoopedPairCost = 0.3;
constexpr double kBatchedGetCost = 1.5;
constexpr double kRangeStartCost = 5;  // a round trip that is not shared with other rows
constexpr double kEarlyEndShare = 0.1;
constexpr double kEstimateMax = 1e18;
constexpr size_t kFirstLeavesMax = 6;
constexpr size_t kSearchedLeavesMax = 24;  // beyond that, the first connected leaf is next
constexpr int kEstimateDepthMax = 2;       // of nested products that are searched twice

Estimate EstimateQuery(Planner& planner, const binder::Query& query);

std::vector<const catalog::IndexDescriptor*> IndexesOf(const catalog::TableDescriptor& table) {
  std::vector<const catalog::IndexDescriptor*> indexes;
  if (table.is_virtual) return indexes;
  indexes.push_back(&table.primary);
  for (const auto& index : table.secondary) indexes.push_back(&index);
  return indexes;
}

// Returns whether a catalog table can compute just the rows that the conditions ask for.
bool HasVirtualKey(const Planner& planner, const binder::From& from,
                   const std::vector<Conjunct*>& conjuncts) {
  for (size_t i = 0; from.table->is_virtual && i < from.columns.size(); ++i) {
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

Estimate EstimateProduct(Planner& planner, const Product& product) {
  if (product.items.empty()) return {};
  const NestingGuard nesting(&planner.depth_);
  const JoinGraph graph = MakeJoinGraph(planner, product);
  ++planner.estimate_depth_;
  const Estimate total = ChooseJoinOrder(planner, graph, nullptr).back().total;
  --planner.estimate_depth_;
  return total;
}

Estimate EstimateSelect(Planner& planner, const binder::Query& query) {
  Product product;
  for (const binder::FromPtr& from : query.from) product.Add(*from);
  if (query.where != nullptr) product.AddCondition(*query.where);
  Estimate out = EstimateProduct(planner, product);
  if (query.aggregated) out.rows = GroupCount(planner, query, out.rows);
  if (!query.set_columns.empty()) out.rows *= kFunctionRows;
  return out;
}

Estimate EstimateQuery(Planner& planner, const binder::Query& query) {
  if (const auto known = planner.estimates_.find(&query); known != planner.estimates_.end()) {
    return {known->second.first, known->second.second};
  }
  const NestingGuard nesting(&planner.depth_);
  Simplify(planner.statement_, const_cast<binder::Query*>(&query));
  Estimate out;
  if (query.op != parser::SetOp::kNone) {
    const Estimate left = EstimateQuery(planner, *query.left);
    const Estimate right = EstimateQuery(planner, *query.right);
    const double turns = query.work_table >= 0 ? kWorkTableRows : 1;
    out = {left.rows + right.rows * turns, left.cost + right.cost * turns};
  } else if (!query.values.empty()) {
    out.rows = out.cost = static_cast<double>(query.values.size());
  } else {
    out = EstimateSelect(planner, query);
  }
  if (query.limit != nullptr) out.rows = LimitedRows(*query.limit, out.rows);
  planner.estimates_[&query] = {out.rows, out.cost};
  return out;
}

Estimate EstimateSource(Planner& planner, const binder::From& from) {
  switch (from.kind) {
    case binder::FromKind::kTable:
      return EstimateTable(planner, from, {});
    case binder::FromKind::kSubquery:
      return EstimateQuery(planner, *from.query);
    case binder::FromKind::kCte: {
      const binder::Query* query = from.cte->query.get();
      const double rows = query == nullptr ? kWorkTableRows : EstimateQuery(planner, *query).rows;
      return {rows, rows};
    }
    case binder::FromKind::kFunction: {
      const double rows = from.calls[0].function != nullptr ? kFunctionRows : 1;
      return {rows, rows};
    }
    case binder::FromKind::kWorkTable:
      return {kWorkTableRows, kWorkTableRows};
    case binder::FromKind::kJoin: {
      const Estimate left = EstimateSource(planner, *from.left);
      const Estimate right = EstimateSource(planner, *from.right);
      return {std::max(left.rows, right.rows), left.cost + right.cost};
    }
    case binder::FromKind::kSequence:
      break;
  }
  return {1, 1};
}

class JoinOrderSearch {
 public:
  JoinOrderSearch(Planner& planner, const JoinGraph& graph) : planner_(planner), graph_(graph) {
    for (const JoinLeaf& leaf : graph.leaves) alone_.push_back(EstimateLeaf(leaf));
  }

  std::vector<JoinStep> Best(const SortRequest* sort) {
    std::vector<size_t> firsts;
    for (size_t i = 0; i < graph_.leaves.size(); ++i) {
      const JoinLeaf& leaf = graph_.leaves[i];
      const bool free = leaf.kind == JoinKind::kInner && leaf.needs.empty();
      if (free || !leaf.unique_keys.empty()) firsts.push_back(i);
    }
    if (firsts.empty()) FailCircle();
    std::stable_sort(firsts.begin(), firsts.end(),
                     [&](size_t a, size_t b) { return alone_[a].rows < alone_[b].rows; });
    const size_t tried = graph_.leaves.size() > kSearchedLeavesMax ? 1 : kFirstLeavesMax;
    std::vector<JoinStep> best;
    double best_cost = 0;
    for (size_t i = 0; i < firsts.size(); ++i) {
      const bool early = EndsEarly(graph_.leaves[firsts[i]], sort);
      if (i >= tried && !early) continue;
      std::vector<JoinStep> steps = StartingWith(firsts[i]);
      const double cost = steps.back().total.cost * (early ? kEarlyEndShare : 1);
      if (!best.empty() && cost >= best_cost) continue;
      best = std::move(steps);
      best_cost = cost;
    }
    return best;
  }

 private:
  [[noreturn]] static void FailCircle() {
    throw PlanFailure{sql::InternalError("FROM items depend on one another in a circle")};
  }

  // Returns whether an index of the leaf starts like an ORDER BY that has a LIMIT.
  static bool EndsEarly(const JoinLeaf& leaf, const SortRequest* sort) {
    const binder::From* from = leaf.table();
    if (sort == nullptr || !sort->limited || from == nullptr) return false;
    const auto own = [&](const OrderedColumn& column) { return leaf.ids.count(column.id) > 0; };
    return std::ranges::all_of(sort->columns, own) &&
           std::ranges::any_of(IndexesOf(*from->table), [&](const catalog::IndexDescriptor* index) {
             const int position = from->table->ColumnPosition(index->columns[0].column);
             return position >= 0 &&
                    from->columns[static_cast<size_t>(position)].id == sort->columns[0].id;
           });
  }

  Estimate EstimateLeaf(const JoinLeaf& leaf) {
    planner_.CheckCancel();
    if (leaf.table() != nullptr) return EstimateTable(planner_, *leaf.table(), leaf.own);
    if (leaf.kind != JoinKind::kInner) return EstimateProduct(planner_, leaf.With({}));
    Estimate out = EstimateSource(planner_, *leaf.items[0]);
    for (size_t i = 0; i < leaf.own.size(); ++i) out.rows = std::max(1.0, out.rows * kUnknownShare);
    return out;
  }

  double CountValues(const sql::Expr& key) {
    const sql::Expr& e = key.kind == sql::ExprKind::kRelabel ? *key.args[0] : key;
    std::set<int> ids;
    binder::CollectColumns(*planner_.statement_, e, &ids);
    for (size_t i = 0; i < graph_.leaves.size(); ++i) {
      if (!Overlap(ids, graph_.leaves[i].ids)) continue;
      for (const binder::From* item : graph_.leaves[i].items) {
        if (item->kind != binder::FromKind::kTable || e.kind != sql::ExprKind::kColumn) continue;
        const auto found =
            std::ranges::find(item->columns, static_cast<int>(e.slot), &binder::BoundColumn::id);
        if (found == item->columns.end()) continue;
        return DistinctValues(planner_, *item, static_cast<int>(found - item->columns.begin()));
      }
      return alone_[i].rows;
    }
    return 1;
  }

  // Replaces the method by one that asks for each left row, if that is cheaper or required.
  void ConsiderProbing(const JoinLeaf& leaf, double left_rows, JoinStep* step) {
    const auto consider = [&](JoinMethod method, double each) {
      if (left_rows * each > step->total.cost) return;
      step->method = method;
      step->total.cost = left_rows * each;
    };
    if (leaf.lateral) {
      step->method = JoinMethod::kParameter;
      step->total.cost = left_rows * alone_[step->leaf].cost;
    } else if (step->on.empty()) {
      return;
    } else if (const std::optional<AccessPath> path = LookupPath(planner_, leaf, step->on)) {
      consider(JoinMethod::kLookup, path->point ? kBatchedGetCost : kRangeStartCost + path->cost);
    } else if (leaf.table() != nullptr) {
      std::vector<Conjunct*> all = leaf.own;
      all.insert(all.end(), step->on.begin(), step->on.end());
      consider(JoinMethod::kParameter,
               kRangeStartCost + EstimateTable(planner_, *leaf.table(), all).cost);
    } else if (leaf.kind != JoinKind::kInner && planner_.estimate_depth_ < kEstimateDepthMax &&
               std::ranges::none_of(leaf.items, [&](const binder::From* item) {
                 return item->kind == binder::FromKind::kSubquery ||
                        binder::CallsVolatile(*planner_.statement_, *item);
               })) {
      consider(JoinMethod::kParameter,
               kRangeStartCost + EstimateProduct(planner_, leaf.With(step->on)).cost);
    }
  }

  JoinStep Step(size_t index, const Estimate& left, const std::set<int>& have,
                const std::vector<Conjunct*>& pending) {
    planner_.CheckCancel();
    const JoinLeaf& leaf = graph_.leaves[index];
    const Estimate& right = alone_[index];
    JoinStep step{index, JoinMethod::kScan, leaf.on, {}};
    for (Conjunct* conjunct : pending) {
      const auto available = [&](int id) { return have.count(id) > 0 || leaf.ids.count(id) > 0; };
      if (leaf.kind == JoinKind::kInner && Overlap(conjunct->ids, leaf.ids) &&
          std::ranges::all_of(conjunct->ids, available)) {
        step.on.push_back(conjunct);
      }
    }
    double matches = right.rows;
    bool hashed = false;
    for (const Conjunct* conjunct : step.on) {
      const std::optional<HashKey> key = HashKeyOf(planner_, *conjunct, leaf.ids);
      hashed |= key.has_value();
      matches *= key ? 1 / std::max({1.0, CountValues(*key->inner), CountValues(*key->other)})
                     : kUnknownShare;
    }
    step.total.cost = right.cost + (hashed ? (left.rows + right.rows) * kHashedRowCost
                                           : left.rows * right.rows * kLoopedPairCost);
    ConsiderProbing(leaf, left.rows, &step);
    if (leaf.kind == JoinKind::kLeft) matches = std::max(1.0, matches);
    if (leaf.kind == JoinKind::kSemi) matches = std::min(1.0, matches);
    if (leaf.kind == JoinKind::kAnti) matches = 0.5;
    step.total.rows = std::clamp(left.rows * matches, 1.0, kEstimateMax);
    step.total.cost = left.cost + step.total.cost + step.total.rows * kLoopedPairCost;
    return step;
  }

  std::vector<JoinStep> StartingWith(size_t first) {
    const std::vector<JoinLeaf>& leaves = graph_.leaves;
    std::vector<JoinStep> steps = {{first, JoinMethod::kScan, {}, alone_[first]}};
    std::vector<bool> joined(leaves.size());
    std::set<int> have;
    std::vector<Conjunct*> pending = leaves[first].on;
    for (Conjunct* conjunct : graph_.conditions) {
      if (conjunct->movable && !sql::HasSubplans(*conjunct->expr)) pending.push_back(conjunct);
    }
    while (steps.size() < leaves.size()) {
      joined[steps.back().leaf] = true;
      have.insert(leaves[steps.back().leaf].ids.begin(), leaves[steps.back().leaf].ids.end());
      std::erase_if(pending, [&](const Conjunct* c) { return IsSubset(c->ids, have); });
      std::optional<JoinStep> best;
      bool best_connected = false;
      for (size_t i = 0; i < leaves.size(); ++i) {
        if (joined[i] || !IsSubset(leaves[i].needs, have)) continue;
        JoinStep step = Step(i, steps.back().total, have, pending);
        const bool connected = !step.on.empty() || leaves[i].lateral;
        if (!best || (connected == best_connected ? Weight(step) < Weight(*best) : connected)) {
          best = std::move(step);
          best_connected = connected;
        }
        if (leaves.size() > kSearchedLeavesMax && (connected || pending.empty())) break;
      }
      if (!best) FailCircle();
      steps.push_back(std::move(*best));
    }
    return steps;
  }

  // The rows count too, because every later step pays for them.
  static double Weight(const JoinStep& step) { return step.total.cost + 2 * step.total.rows; }

  Planner& planner_;
  const JoinGraph& graph_;
  std::vector<Estimate> alone_;  // by leaf
};

}  // namespace

Estimate EstimateTable(Planner& planner, const binder::From& from,
                       const std::vector<Conjunct*>& conjuncts) {
  const double all = planner.RowCount(*from.table);
  std::vector<const sql::Expr*> conditions;
  conditions.reserve(conjuncts.size());
  for (const Conjunct* conjunct : conjuncts) conditions.push_back(conjunct->expr);
  Estimate out{all * Selectivity(planner, from, conditions), all};
  std::erase_if(conditions, [](const sql::Expr* e) { return sql::IsVolatile(*e); });
  if (!from.table->is_virtual && !conditions.empty()) {
    IndexPathFinder finder(planner, from);
    for (const IndexPath& path : finder.FindAll(conditions)) {
      Estimate sum{0, 0};
      for (const IndexMatch& match : path) sum = {sum.rows + match.rows, sum.cost + match.cost};
      out = {std::min(out.rows, sum.rows), std::min(out.cost, sum.cost)};
    }
  }
  if (HasVirtualKey(planner, from, conjuncts)) out.cost = out.rows = std::min(out.rows, 2.0);
  out.rows = std::max(1.0, out.rows);
  return out;
}

std::optional<AccessPath> LookupPath(Planner& planner, const JoinLeaf& leaf,
                                     const std::vector<Conjunct*>& on) {
  const binder::From* from = leaf.table();
  if (from == nullptr || from->family != nullptr) return std::nullopt;
  std::vector<Conjunct*> all = on;
  all.insert(all.end(), leaf.own.begin(), leaf.own.end());
  const double rows = planner.RowCount(*from->table);
  std::optional<AccessPath> best;
  for (const catalog::IndexDescriptor* index : IndexesOf(*from->table)) {
    auto path = planner.PathOf(*from, *index, rows, all, /*lists=*/false);
    const auto joins = [&](const Conjunct* c) { return std::ranges::find(on, c) != on.end(); };
    if (!path || std::ranges::none_of(path->equal, joins)) continue;
    if (!best || path->cost < best->cost) best = std::move(path);
  }
  return best;
}

std::vector<JoinStep> ChooseJoinOrder(Planner& planner, const JoinGraph& graph,
                                      const SortRequest* sort) {
  return JoinOrderSearch(planner, graph).Best(sort);
}

}  // namespace borealis::planner
