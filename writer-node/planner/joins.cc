// Builds the joins of FROM in the chosen order.
#include <algorithm>
#include <tuple>
#include <utility>

#include "writer-node/planner/join_graph.h"

namespace borealis::planner {
namespace {

// An outer join changes sides only for a clear gain, because it then loses its order.
constexpr double kOuterSwapFactor = 4;

Rel PlanProduct(Planner& planner, const Product& product, const SortRequest* sort);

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

// One input of a join.
struct JoinInput {
  Rel rel;
  std::vector<int> params;
};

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
bool ShouldSwap(JoinKind kind, const JoinInput& left, const JoinInput& right) {
  if (kind != JoinKind::kInner && kind != JoinKind::kLeft) return false;
  if (left.params.empty() != right.params.empty()) return left.params.empty();
  const double factor = kind == JoinKind::kLeft ? kOuterSwapFactor : 1;
  return right.rel.node->rows > left.rel.node->rows * factor;
}

Rel HashOrLoop(Planner& planner, JoinKind kind, JoinInput left, JoinInput right,
               const std::vector<Conjunct*>& on, bool keep_order) {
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
  if (!keep_order && (!loop || kind == JoinKind::kInner) && ShouldSwap(kind, left, right)) {
    std::swap(left, right);
    std::swap(join->left_keys, join->right_keys);
    if (kind == JoinKind::kLeft) kind = JoinKind::kRight;
  }
  if (loop) {
    auto keep = std::make_unique<Materialize>();
    keep->params = std::move(right.params);
    Stack(std::move(keep), &right.rel);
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

Rel JoinByLookup(Planner& planner, Rel left, const JoinLeaf& leaf,
                 const std::vector<Conjunct*>& on) {
  const AccessPath path = LookupPath(planner, leaf, on).value();
  auto join = std::make_unique<LookupJoin>();
  join->index = path.index->id;
  join->unique = path.point;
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

Rel PlanLeaf(Planner& planner, const JoinLeaf& leaf, const SortRequest* sort) {
  return leaf.kind == JoinKind::kInner ? PlanItem(planner, *leaf.items[0], leaf.own, sort)
                                       : PlanProduct(planner, leaf.With({}), sort);
}

Rel JoinByParameter(Planner& planner, Rel left, const JoinLeaf& leaf,
                    const std::vector<Conjunct*>& on) {
  for (Conjunct* conjunct : on) conjunct->used = true;
  Context context;
  context.repeated = true;
  Rel right;
  {
    const InnerContext inside(planner, &context);
    right = PlanProduct(planner, leaf.With(on), nullptr);
  }
  std::vector<ParamBinding> bindings = planner.Bindings(context, left.ids);
  return LoopJoin(planner, leaf.kind, std::move(left), std::move(right), std::move(bindings), {});
}

class JoinBuilder {
 public:
  JoinBuilder(Planner& planner, const Product& product, const SortRequest* sort)
      : planner_(planner),
        graph_(MakeJoinGraph(planner, product)),
        sort_(sort),
        mark_(ParamMark(planner)),
        pending_(graph_.conditions) {}

  Rel Build() {
    if (graph_.leaves.empty()) {
      rel_.node = std::make_unique<Result>();
    } else if (graph_.leaves.size() == 1) {
      Start(graph_.leaves[0]);
    } else {
      const std::vector<JoinStep> steps = ChooseJoinOrder(planner_, graph_, sort_);
      Start(graph_.leaves[steps[0].leaf]);
      for (size_t i = 1; i < steps.size(); ++i) Join(steps[i]);
    }
    // Conditions without columns are tested once, before anything is read.
    const std::vector<Conjunct*> gates =
        Take([](const Conjunct& c) { return c.movable && c.ids.empty(); });
    rel_ = planner_.AddFilter(std::move(rel_), Take([](const Conjunct&) { return true; }));
    if (!gates.empty()) {
      auto gate = std::make_unique<Filter>();
      gate->condition = planner_.AndOf(gates, {});
      gate->once = true;
      Stack(std::move(gate), &rel_);
    }
    return std::move(rel_);
  }

 private:
  template <typename Fn>
  std::vector<Conjunct*> Take(const Fn& wanted) {
    std::vector<Conjunct*> out;
    std::erase_if(pending_, [&](Conjunct* conjunct) {
      if (!conjunct->used && wanted(*conjunct)) out.push_back(conjunct);
      return conjunct->used || wanted(*conjunct);
    });
    return out;
  }

  void Start(const JoinLeaf& leaf) {
    const auto own = [&](const OrderedColumn& column) { return leaf.ids.count(column.id) > 0; };
    const bool sorts = sort_ != nullptr && (sort_->limited || graph_.leaves.size() == 1) &&
                       std::ranges::all_of(sort_->columns, own);
    rel_ = PlanLeaf(planner_, leaf, sorts ? sort_ : nullptr);
    keep_order_ = sorts && planner_.Satisfies(rel_, *sort_);
    if (leaf.kind == JoinKind::kInner) return;
    auto distinct = std::make_unique<Distinct>();
    distinct->slots = SlotsFor(planner_, leaf.unique_keys, &rel_);
    Stack(std::move(distinct), &rel_);
    rel_.order.clear();
    pending_.insert(pending_.end(), leaf.on.begin(), leaf.on.end());
  }

  void Join(const JoinStep& step) {
    const JoinLeaf& leaf = graph_.leaves[step.leaf];
    switch (step.method) {
      case JoinMethod::kLookup:
        rel_ = JoinByLookup(planner_, std::move(rel_), leaf, step.on);
        break;
      case JoinMethod::kParameter:
        rel_ = JoinByParameter(planner_, std::move(rel_), leaf, step.on);
        break;
      case JoinMethod::kScan: {
        JoinInput left{std::move(rel_), ParamsSince(planner_, mark_)};
        const size_t mark = ParamMark(planner_);
        JoinInput right{PlanLeaf(planner_, leaf, nullptr), ParamsSince(planner_, mark)};
        rel_ = HashOrLoop(planner_, leaf.kind, std::move(left), std::move(right), step.on,
                          keep_order_);
        break;
      }
    }
    rel_.node->rows = step.total.rows;
    rel_.node->cost = step.total.cost;
    const std::set<int> have(rel_.ids.begin(), rel_.ids.end());
    const std::vector<Conjunct*> ready = Take([&](const Conjunct& c) {
      return c.movable && !c.ids.empty() && IsSubset(c.ids, have) && !sql::HasSubplans(*c.expr);
    });
    rel_ = planner_.AddFilter(std::move(rel_), ready);
  }

  Planner& planner_;
  const JoinGraph graph_;
  const SortRequest* const sort_;
  const size_t mark_;
  std::vector<Conjunct*> pending_;
  Rel rel_;
  bool keep_order_ = false;
};

Rel PlanProduct(Planner& planner, const Product& product, const SortRequest* sort) {
  const NestingGuard nesting(&planner.depth_);
  return JoinBuilder(planner, product, sort).Build();
}

}  // namespace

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
                      std::vector<Conjunct>* conjuncts, const SortRequest* sort) {
  Product product;
  for (const binder::From* item : items) product.Add(*item);
  for (Conjunct& conjunct : *conjuncts) {
    product.conditions.push_back(conjunct.expr);
    conjunct.used = true;
  }
  return PlanProduct(*this, product, sort);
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
  Rel rel = HashOrLoop(planner, JoinKind::kFull, std::move(left), std::move(right), on, false);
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
