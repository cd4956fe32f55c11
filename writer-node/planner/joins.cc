// Builds single join nodes, and filters.
#include <algorithm>
#include <tuple>
#include <utility>

#include "writer-node/planner/costs.h"
#include "writer-node/planner/join_nodes.h"

namespace borealis::planner {
namespace {

// Fewer look-ups than these never pay for a scan, whatever the statistics say of the table's size.
constexpr double kLookupsBeforeHashMin = 1000;

std::vector<int> BothIds(std::vector<int> left, const std::vector<int>& right) {
  left.insert(left.end(), right.begin(), right.end());
  return left;
}

// Completes a join node whose right side has these columns. The left side's order is kept.
Rel FinishJoin(Planner& planner, std::unique_ptr<JoinNode> join, JoinKind kind, Rel left,
               const std::vector<OutputColumn>& columns, const std::vector<int>& ids,
               const std::vector<Conjunct*>& on) {
  join->join = kind;
  join->condition = planner.AndOf(on, BothIds(left.ids, ids));
  std::vector<OutputColumn> all = left.node->columns;
  if (kind != JoinKind::kSemi && kind != JoinKind::kAnti) {
    all.insert(all.end(), columns.begin(), columns.end());
    left.ids = BothIds(std::move(left.ids), ids);
  }
  join->columns = std::move(all);
  if (kind == JoinKind::kRight || kind == JoinKind::kFull) {
    left.order.clear();
    left.constant.clear();
  }
  join->rows = left.node->rows;
  join->cost = left.node->cost;
  join->startup_cost = left.node->startup_cost;
  join->left = std::move(left.node);
  left.node = std::move(join);
  return left;
}

Rel LoopJoin(Planner& planner, JoinKind kind, Rel left, Rel right,
             std::vector<ParamBinding> bindings, const std::vector<Conjunct*>& on) {
  auto loop = std::make_unique<NestedLoop>();
  loop->bindings = std::move(bindings);
  loop->right = std::move(right.node);
  const std::vector<OutputColumn>& columns = loop->right->columns;
  return FinishJoin(planner, std::move(loop), kind, std::move(left), columns, right.ids, on);
}

// The right side is kept in memory, and for as long as its parameters stay the same.
bool ShouldSwap(JoinKind kind, const JoinInput& left, const JoinInput& right, HashedSide side) {
  if (side == HashedSide::kRightKeepingOrder) return false;
  if (kind != JoinKind::kInner && kind != JoinKind::kLeft) return false;
  if (left.params.empty() != right.params.empty()) return left.params.empty();
  return side == HashedSide::kLeft;
}

}  // namespace

size_t ParamMark(const Planner& planner) {
  return planner.contexts_.empty() ? 0 : planner.contexts_.back()->uses.size();
}

// Returns the internal parameters that what was planned since `mark` reads.
std::vector<int> ParamsSince(const Planner& planner, size_t mark) {
  if (planner.contexts_.empty()) return {};
  const std::vector<int>& uses = planner.contexts_.back()->uses;
  const std::set<int> unique(uses.begin() + static_cast<ptrdiff_t>(mark), uses.end());
  return {unique.begin(), unique.end()};
}

Rel HashOrLoop(Planner& planner, JoinKind kind, JoinInput left, JoinInput right,
               const std::vector<Conjunct*>& on, HashedSide side) {
  const bool keep_order = side == HashedSide::kRightKeepingOrder;
  const std::set<int> right_ids(right.rel.ids.begin(), right.rel.ids.end());
  auto join = std::make_unique<HashJoin>();
  std::vector<Conjunct*> rest;
  for (Conjunct* conjunct : on) {
    const std::optional<HashKey> key = HashKeyOf(planner, *conjunct, right_ids);
    if (!key.has_value()) {
      rest.push_back(conjunct);
      continue;
    }
    conjunct->used = true;
    join->key_types.push_back(key->type);
    for (auto [input, expr, keys] : {std::tuple{&left, key->other, &join->left_keys},
                                     std::tuple{&right, key->inner, &join->right_keys}}) {
      const size_t mark = ParamMark(planner);
      keys->push_back(planner.Lower(*expr, input->rel.ids));
      for (int param : ParamsSince(planner, mark)) input->params.push_back(param);
    }
  }
  const bool loop = join->key_types.empty() && kind != JoinKind::kFull;
  if ((!loop || kind == JoinKind::kInner) && ShouldSwap(kind, left, right, side)) {
    std::swap(left, right);
    std::swap(join->left_keys, join->right_keys);
    if (kind == JoinKind::kLeft) kind = JoinKind::kRight;
  }
  if (loop) {
    auto keep = std::make_unique<Materialize>();
    keep->params = std::move(right.params);
    const binder::Statement& statement = *planner.statement_;
    if (planner.options_.enable.material || statement.calls_volatile || planner.has_effects_) {
      Stack(std::move(keep), &right.rel);
    }
    return LoopJoin(planner, kind, std::move(left.rel), std::move(right.rel), {}, rest);
  }
  join->keeps_order = keep_order;
  if (!keep_order) left.rel.order.clear();
  join->right_params = std::move(right.params);
  join->right = std::move(right.rel.node);
  const std::vector<OutputColumn>& columns = join->right->columns;
  return FinishJoin(planner, std::move(join), kind, std::move(left.rel), columns, right.rel.ids,
                    rest);
}

Rel JoinByLookup(Planner& planner, Rel left, const JoinLeaf& leaf, const AccessPath& path,
                 const std::vector<Conjunct*>& on, double scan_cost) {
  auto join = std::make_unique<LookupJoin>();
  join->index = path.index->id;
  join->unique = path.point;
  join->index_only = path.index_only;
  if (planner.options_.enable.hashjoin && ReadCostsOf(planner, *leaf.table()->table).analyzed) {
    // The keys of the leaf's own conditions narrow each look-up, but not the scan of a hash table.
    const double whole = planner.RowCount(*leaf.table()->table) * kHashBuildCost;
    join->hash_after_rows = std::max(kLookupsBeforeHashMin, std::max(scan_cost, whole) / path.cost);
  }
  join->keys = planner.LowerAll(path.equal_values, left.ids);
  const auto remaining = [&](std::vector<Conjunct*> conjuncts) {
    for (Conjunct* conjunct : conjuncts) conjunct->used = true;
    std::erase_if(conjuncts, [&](const Conjunct* c) {
      return std::ranges::find(path.equal, c) != path.equal.end();
    });
    return conjuncts;
  };
  planner.FillAccess(*leaf.table(), join.get(), join.get());
  const std::vector<int> ids = IdsOf(leaf.table()->columns);
  join->filter = planner.ScanFilter(*leaf.table(), remaining(leaf.own));
  const std::vector<OutputColumn> columns = std::move(join->columns);
  return FinishJoin(planner, std::move(join), leaf.kind, std::move(left), columns, ids,
                    remaining(on));
}

Rel JoinByParameter(Planner& planner, Rel left, const JoinLeaf& leaf,
                    const std::vector<Conjunct*>& on, const std::set<int>* wanted) {
  Product product = leaf.With(on);
  product.wanted = wanted;
  SortRequest first;
  first.wanted_rows = 1;
  const bool tests = leaf.kind == JoinKind::kSemi || leaf.kind == JoinKind::kAnti;
  for (Conjunct* conjunct : on) conjunct->used = true;
  Context context;
  context.repeated = true;
  Rel right;
  {
    const InnerContext inside(planner, &context);
    right = PlanProduct(planner, product, tests ? &first : nullptr);
  }
  std::vector<ParamBinding> bindings = planner.Bindings(context, left.ids);
  return LoopJoin(planner, leaf.kind, std::move(left), std::move(right), std::move(bindings), {});
}

Rel JoinByMerge(Planner& planner, JoinKind kind, Rel left, Rel right,
                const std::vector<std::pair<int, int>>& keys, const std::vector<Conjunct*>& rest) {
  auto join = std::make_unique<MergeJoin>();
  for (const auto& [left_id, right_id] : keys) {
    join->left_keys.push_back({SlotOf(left, left_id)});
    join->right_keys.push_back({SlotOf(right, right_id)});
    join->key_types.push_back(left.node->columns[static_cast<size_t>(SlotOf(left, left_id))].type);
  }
  join->right = std::move(right.node);
  const std::vector<OutputColumn>& columns = join->right->columns;
  return FinishJoin(planner, std::move(join), kind, std::move(left), columns, right.ids, rest);
}

void NarrowJoin(const std::set<int>& wanted, Rel* rel) {
  auto& join = static_cast<JoinNode&>(*rel->node);
  std::vector<int> output, ids;
  std::vector<OutputColumn> columns;
  for (size_t i = 0; i < rel->ids.size(); ++i) {
    if (!wanted.contains(rel->ids[i])) continue;
    output.push_back(static_cast<int>(i));
    ids.push_back(rel->ids[i]);
    columns.push_back(join.columns[i]);
  }
  if (ids.size() == rel->ids.size()) return;
  join.output = std::move(output);
  join.columns = std::move(columns);
  rel->ids = std::move(ids);
}

void Planner::AddConjuncts(const sql::Expr& expr, std::vector<Conjunct>* out) {
  if (expr.kind == sql::ExprKind::kAnd) {
    for (const ExprPtr& arg : expr.args) AddConjuncts(*arg, out);
    return;
  }
  Conjunct c;
  c.expr = &expr;
  binder::CollectColumns(*statement_, expr, &c.ids);
  c.movable = !sql::IsVolatile(expr);
  out->push_back(std::move(c));
}

ExprPtr Planner::AndOf(const std::vector<Conjunct*>& conjuncts, const std::vector<int>& ids) {
  if (conjuncts.empty()) return nullptr;
  // Sub-selects last: they cost the most, and may fail on rows that the others drop.
  std::vector<Conjunct*> ordered = conjuncts;
  std::stable_partition(ordered.begin(), ordered.end(),
                        [](const Conjunct* c) { return !sql::HasSubplans(*c->expr); });
  std::vector<ExprPtr> parts;
  for (Conjunct* c : ordered) {
    parts.push_back(Lower(*c->expr, ids));
    c->used = true;
  }
  return sql::MakeAnd(std::move(parts));
}

Rel Planner::AddFilter(Rel rel, const std::vector<Conjunct*>& conjuncts) {
  if (conjuncts.empty()) return rel;
  auto filter = std::make_unique<Filter>();
  filter->condition = AndOf(conjuncts, rel.ids);
  Stack(std::move(filter), &rel);
  rel.node->rows = std::max(1.0, rel.node->rows * 0.3);
  return rel;
}

Rel Planner::PlanFrom(const std::vector<const binder::From*>& items,
                      std::vector<Conjunct>* conjuncts) {
  Product product;
  for (const binder::From* item : items) product.Add(*item);
  for (Conjunct& conjunct : *conjuncts) {
    product.conditions.push_back(conjunct.expr);
    conjunct.used = true;
  }
  return PlanProduct(*this, product, nullptr);
}

Rel PlanFullJoin(Planner& planner, const binder::From& from) {
  const auto plan_side = [&](const binder::From& side) {
    Product product;
    product.Add(side);
    const size_t mark = ParamMark(planner);
    return JoinInput{PlanProduct(planner, product, nullptr), ParamsSince(planner, mark)};
  };
  JoinInput left = plan_side(*from.left);
  JoinInput right = plan_side(*from.right);
  const Estimate total{std::max(left.rel.node->rows, right.rel.node->rows),
                       left.rel.node->cost + right.rel.node->cost};
  std::vector<Conjunct> conjuncts;
  if (from.on != nullptr) planner.AddConjuncts(*from.on, &conjuncts);
  std::vector<Conjunct*> on;
  on.reserve(conjuncts.size());
  for (Conjunct& conjunct : conjuncts) on.push_back(&conjunct);
  Rel rel = HashOrLoop(planner, JoinKind::kFull, std::move(left), std::move(right), on,
                       HashedSide::kRight);
  rel.node->rows = total.rows;
  rel.node->cost = total.cost + total.rows;
  std::vector<const sql::Expr*> merged;
  merged.reserve(from.merged.size());
  for (const ExprPtr& value : from.merged) merged.push_back(value.get());
  const std::vector<int> slots = SlotsFor(planner, merged, &rel);
  for (size_t i = 0; i < slots.size(); ++i) {
    rel.ids[static_cast<size_t>(slots[i])] = from.columns[i].id;
  }
  return rel;
}

}  // namespace borealis::planner
