#include "writer-node/planner/join_model.h"

#include <algorithm>
#include <cmath>

#include "writer-node/planner/estimates.h"

namespace borealis::planner {

JoinModel::JoinModel(Planner& planner, JoinGraph* graph)
    : planner_(planner), graph_(*graph), leaves_(graph->leaves.size()) {
  for (size_t i = 0; i < size(); ++i) {
    const JoinLeaf& leaf = graph_.leaves[i];
    items_.insert(items_.end(), leaf.items.begin(), leaf.items.end());
    for (const int id : leaf.ids) leaf_of_[id] = i;
    leaves_[i].alone = EstimateLeaf(planner, leaf, nullptr);
  }
  for (size_t i = 0; i < size(); ++i) {
    leaves_[i].needs = LeavesOf(graph_.leaves[i].needs);
    const LeafSet all = leaves_[i].needs | LeafSet::Of(i);
    all.ForEach([&](size_t leaf) { leaves_[leaf].neighbors |= all; });
    for (Conjunct* conjunct : graph_.leaves[i].on) AddCondition(conjunct, static_cast<int>(i));
  }
  for (const EqualClass& equal : graph_.classes) AddClass(equal);
  for (Conjunct* conjunct : graph_.equalities) {
    equalities_.try_emplace({*conjunct->ids.begin(), *conjunct->ids.rbegin()}, conjunct);
  }
  // The others are tested above all joins.
  for (Conjunct* conjunct : graph_.conditions) {
    if (conjunct->movable && !conjunct->ids.empty() && !sql::HasSubplans(*conjunct->expr)) {
      AddCondition(conjunct, -1);
    }
  }
  for (size_t i = 0; i < size(); ++i) {
    AddUniqueKeys(i);
    NoteNarrowing(i);
  }
}

LeafSet JoinModel::LeavesOf(const std::set<int>& ids) const {
  LeafSet leaves;
  for (const int id : ids) {
    if (const auto found = leaf_of_.find(id); found != leaf_of_.end()) leaves.Add(found->second);
  }
  return leaves;
}

KeySide JoinModel::MakeSide(const sql::Expr& expr, bool mergeable) const {
  std::set<int> ids;
  binder::CollectColumns(*planner_.statement_, expr, &ids);
  KeySide side{&expr, LeavesOf(ids), mergeable ? ColumnIdOf(expr) : -1};
  double rows = 1;
  std::vector<const binder::From*> items;
  side.leaves.ForEach([&](size_t leaf) {
    rows = std::max(rows, alone(leaf).rows);
    items.insert(items.end(), graph_.leaves[leaf].items.begin(), graph_.leaves[leaf].items.end());
  });
  side.values = EstimateValues(planner_, items, expr);
  if (side.values.distinct == 0) side.values.distinct = rows;
  const bool own = std::ranges::count(items, side.values.table) > 0;
  side.kept = DistinctAfterFilter(side.values.distinct,
                                  own ? planner_.RowCount(*side.values.table->table) : rows, rows);
  return side;
}

void JoinModel::AddPredicate(JoinPredicate predicate) {
  planner_.CheckCancel();
  predicate.leaves.ForEach([&](size_t leaf) {
    leaves_[leaf].predicates.push_back(static_cast<int>(predicates_.size()));
    leaves_[leaf].neighbors |= predicate.leaves;
  });
  predicates_.push_back(std::move(predicate));
}

void JoinModel::AddCondition(Conjunct* conjunct, int owner) {
  const sql::Expr& expr = *conjunct->expr;
  JoinPredicate predicate{LeavesOf(conjunct->ids), owner, conjunct, {}};
  if (owner >= 0) predicate.leaves.Add(static_cast<size_t>(owner));
  std::set<int> first;
  if (!expr.args.empty()) binder::CollectColumns(*planner_.statement_, *expr.args[0], &first);
  if (HashKeyOf(planner_, *conjunct, first)) {
    for (const ExprPtr& arg : expr.args) {
      predicate.sides.push_back(MakeSide(*arg, IsPlainEquality(expr)));
    }
  }
  // A column of an outer join's leaf has NULLs that its statistics do not know.
  const bool unmatched = owner < 0 && expr.kind == sql::ExprKind::kIsNull && !expr.negated;
  predicate.share = unmatched ? 0.3 : ConditionShare(planner_, items_, expr);
  if (unmatched && ColumnIdOf(*expr.args[0]) >= 0) {
    const auto values = EstimateValues(planner_, items_, *expr.args[0]);
    predicate.unmatched_only = values.table != nullptr && values.null_share == 0;
  }
  predicate.cost = ConditionCost(planner_, expr);
  if (const auto found = graph_.implied_shares.find(conjunct);
      found != graph_.implied_shares.end()) {
    predicate.implied = found->second == 0;
    predicate.share = predicate.implied ? 1 : std::min(1.0, predicate.share / found->second);
  }
  AddPredicate(std::move(predicate));
}

// Joins use a side's first column. That of the largest table comes first, since the filter of a
// hash join gains most there.
void JoinModel::AddClass(const EqualClass& equal) {
  JoinPredicate predicate;
  predicate.implied = equal.value != nullptr;
  for (const sql::Expr* column : equal.columns) {
    KeySide& side = predicate.sides.emplace_back(MakeSide(*column, true));
    predicate.leaves |= side.leaves;
    if (equal.bounded.contains(side.id)) {
      side.bounded_share = equal.bounded_share;
      side.values.null_share = 0;
    }
    side.kept = std::clamp(side.values.distinct * side.bounded_share, 1.0, side.kept);
    class_of_[ColumnIdOf(*column)] = static_cast<int>(predicates_.size());
  }
  std::ranges::stable_sort(predicate.sides, std::greater<>(), [this](const KeySide& side) {
    return alone(leaf_of_.at(side.id)).rows;
  });
  AddPredicate(std::move(predicate));
}

void JoinModel::AddUniqueKeys(size_t leaf) {
  const binder::From* from = graph_.leaves[leaf].table();
  if (from == nullptr || from->table->is_virtual || leaves_[leaf].predicates.size() < 2) return;
  const auto add = [&](const catalog::IndexDescriptor& index) {
    if (!index.unique || index.columns.size() < 2) return;
    UniqueKey key{leaf, {}, planner_.RowCount(*from->table)};
    for (const catalog::IndexColumn& part : index.columns) {
      if (!part.expression_sql.empty()) return;
      const int id =
          from->columns[static_cast<size_t>(from->table->ColumnPosition(part.column))].id;
      const auto found = std::ranges::find_if(leaves_[leaf].predicates, [&](int each) {
        return std::ranges::count(predicates_[static_cast<size_t>(each)].sides, id, &KeySide::id);
      });
      if (found == leaves_[leaf].predicates.end()) return;
      if (predicates_[static_cast<size_t>(*found)].implied) return;
      key.predicates.push_back(*found);
    }
    unique_keys_.push_back(std::move(key));
  };
  add(from->table->primary);
  std::ranges::for_each(from->table->secondary, add);
}

// A table of which others use only a small part, as they do of a calendar, has fewer values in its
// other keys too once it is joined with them.
void JoinModel::NoteNarrowing(size_t leaf) {
  constexpr double kUsedShareMax = 0.1;
  const binder::From* from = graph_.leaves[leaf].table();
  if (from == nullptr || leaves_[leaf].predicates.size() < 2) return;
  const auto is_own = [from](const KeySide& side) { return side.values.table == from; };
  const KeySide* user = nullptr;
  double share = kUsedShareMax;
  for (const int number : leaves_[leaf].predicates) {
    const JoinPredicate& predicate = predicates_[static_cast<size_t>(number)];
    const auto own = std::ranges::find_if(predicate.sides, is_own);
    if (own == predicate.sides.end() || predicate.conjunct != nullptr) continue;
    for (const KeySide& other : predicate.sides) {
      if (is_own(other) || other.values.distinct >= share * own->values.distinct) continue;
      share = other.values.distinct / own->values.distinct;
      user = &other;
    }
  }
  for (const int number : leaves_[leaf].predicates) {
    for (KeySide& side : predicates_[static_cast<size_t>(number)].sides) {
      if (user == nullptr || !is_own(side)) continue;
      side.narrowing = user->leaves;
      side.narrowed = std::max(1.0, planner_.RowCount(*from->table) * share);
    }
  }
}

// Calls fn(predicate, its position among those of `single`, whether it is part of ON).
//
// A condition applies at the first join that has all of its leaves. One that reads nothing but the
// leaf of an outer join has to wait for that join too, and follows it like all that are not its ON.
template <typename Fn>
void JoinModel::ForEachApplying(const LeafSet& left, const LeafSet& right, int single, bool direct,
                                const Fn& fn) const {
  const std::vector<int>* listed =
      single < 0 ? nullptr : &leaves_[static_cast<size_t>(single)].predicates;
  const size_t count = listed != nullptr ? listed->size() : predicates_.size();
  const bool inner = !direct || graph_.leaves[static_cast<size_t>(single)].kind == JoinKind::kInner;
  for (size_t i = 0; i < count; ++i) {
    const int number = listed != nullptr ? (*listed)[i] : static_cast<int>(i);
    const JoinPredicate& predicate = predicates_[static_cast<size_t>(number)];
    if (inner && !(predicate.leaves.Overlaps(left) && predicate.leaves.Overlaps(right))) continue;
    if (predicate.conjunct != nullptr && !predicate.leaves.IsWithin(left, right)) continue;
    fn(number, i, inner || predicate.owner == single);
  }
}

// A condition on the side with more values is taken to keep those within the other's range, as
// queries ask for what exists: a year of a calendar of 200 finds a fifth of five years' sales, not
// a 200th.
std::optional<JoinKey> JoinModel::KeyOf(int number, JoinedLeaves left, JoinedLeaves right,
                                        JoinFacts* facts) {
  const JoinPredicate& predicate = predicates_[static_cast<size_t>(number)];
  JoinKey key{number};
  double left_kept = left.rows, right_kept = right.rows;
  double left_domain = kAllRows, right_domain = kAllRows;
  for (const KeySide& side : predicate.sides) {
    const bool on_left = side.leaves.IsWithin(left.leaves);
    if (!on_left && !side.leaves.IsWithin(right.leaves)) continue;
    const KeySide*& first = on_left ? key.left : key.right;
    double& kept = on_left ? left_kept : right_kept;
    double& domain = on_left ? left_domain : right_domain;
    if (first == nullptr) first = &side;
    const bool narrowed = side.narrowing.IsWithin(on_left ? left.leaves : right.leaves);
    domain = std::min({domain, side.values.distinct, narrowed ? side.narrowed : kAllRows});
    kept = std::min({kept, side.kept, domain});
  }
  if (key.left == nullptr || key.right == nullptr) return std::nullopt;
  if (predicate.implied) return key;
  const auto [entry, is_new] = pairs_.try_emplace(std::minmax(key.left, key.right));
  PairFacts& pair = entry->second;
  if (is_new) {
    pair = {SharedDomain(planner_, key.left->values, key.right->values),
            CommonValueShare(planner_, key.left->values, key.right->values)};
  }
  // Bounds that both sides have been given do not count twice.
  const double bounded = std::max(key.left->bounded_share, key.right->bounded_share);
  const double domain =
      std::max({std::min(pair.domain, std::max(left_domain, right_domain) * bounded), left_kept,
                right_kept, 1.0});
  const double present = (1 - key.left->values.null_share) * (1 - key.right->values.null_share);
  key.share = std::max({present / domain, pair.common_share, 1 / kEstimateMax});
  facts->found_share = std::min(facts->found_share, right_kept / domain);
  return key;
}

// The columns of one key are seldom independent. If they are a table's unique key, each row of the
// other side is taken to have one partner in it; else each further column counts less.
double JoinModel::CombinedShare(const std::vector<JoinKey>& keys, const LeafSet& left,
                                const LeafSet& right) const {
  if (keys.size() < 2) return keys.empty() ? 1 : keys[0].share;
  const UniqueKey* best = nullptr;
  const auto is_key = [&](int number) {
    return std::ranges::count(keys, number, &JoinKey::predicate);
  };
  for (const UniqueKey& unique : unique_keys_) {
    if ((!left.Has(unique.leaf) && !right.Has(unique.leaf)) ||
        !std::ranges::all_of(unique.predicates, is_key)) {
      continue;
    }
    if (best == nullptr || unique.rows > best->rows) best = &unique;
  }
  double least = best != nullptr ? 1 / best->rows : 1, others = 1;
  for (const JoinKey& key : keys) {
    if (best != nullptr && std::ranges::count(best->predicates, key.predicate) > 0) continue;
    others *= std::max(least, key.share);
    least = std::min(least, key.share);
  }
  return least * std::sqrt(others);
}

void JoinModel::Describe(JoinedLeaves left, JoinedLeaves right, int single, bool direct,
                         JoinFacts* facts) {
  facts->keys.clear();
  *facts = {std::move(facts->keys)};
  ForEachApplying(left.leaves, right.leaves, single, direct,
                  [&](int number, size_t position, bool on) {
                    const JoinPredicate& predicate = predicates_[static_cast<size_t>(number)];
                    if (!on) {
                      facts->unmatched_only |= predicate.unmatched_only;
                      if (!predicate.unmatched_only) facts->after_share *= predicate.share;
                      return;
                    }
                    facts->connected = true;
                    if (position < LeafSet::kWordBits) facts->on_mask |= uint64_t{1} << position;
                    if (const std::optional<JoinKey> key = KeyOf(number, left, right, facts)) {
                      facts->keys.push_back(*key);
                    } else {
                      facts->rest_share *= predicate.share;
                      facts->rest_cost += predicate.cost;
                    }
                  });
  facts->key_share = CombinedShare(facts->keys, left.leaves, right.leaves);
}

Conjunct* JoinModel::Equality(const KeySide& a, const KeySide& b) {
  Conjunct*& known = equalities_[std::minmax(a.id, b.id)];
  if (known == nullptr) {
    const sql::Expr& made = *planner_.made_exprs_.emplace_back(MakeEquality(*a.expr, *b.expr));
    known = graph_.AddConjunct(*planner_.statement_, made);
  }
  return known;
}

JoinConditions JoinModel::Conditions(const LeafSet& left, const LeafSet& right, int single,
                                     bool direct) {
  JoinConditions out;
  ForEachApplying(left, right, single, direct, [&](int number, size_t, bool on) {
    const JoinPredicate& predicate = predicates_[static_cast<size_t>(number)];
    if (predicate.conjunct != nullptr)
      return (on ? out.on : out.after).push_back(predicate.conjunct);
    const KeySide& first = *std::ranges::find_if(
        predicate.sides, [&](const KeySide& side) { return side.leaves.IsWithin(left); });
    for (const KeySide& side : predicate.sides) {
      if (!side.leaves.IsWithin(right)) continue;
      out.on.push_back(Equality(first, side));
      if (single < 0) break;  // a single leaf may have an index on any of them
    }
  });
  return out;
}

std::vector<Conjunct*> JoinModel::ConditionsOfMask(size_t leaf, uint64_t mask) {
  std::vector<Conjunct*> out;
  for (; mask != 0; mask &= mask - 1) {
    const int number = leaves_[leaf].predicates[static_cast<size_t>(std::countr_zero(mask))];
    const JoinPredicate& predicate = predicates_[static_cast<size_t>(number)];
    if (predicate.conjunct != nullptr) {
      out.push_back(predicate.conjunct);
      continue;
    }
    const KeySide& other = *std::ranges::find_if(
        predicate.sides, [&](const KeySide& side) { return !side.leaves.Has(leaf); });
    for (const KeySide& side : predicate.sides) {
      if (side.leaves.Has(leaf)) out.push_back(Equality(other, side));
    }
  }
  return out;
}

void JoinModel::AddLaterReads(const LeafSet& joined, std::set<int>* ids) const {
  for (const JoinPredicate& predicate : predicates_) {
    if (predicate.leaves.IsWithin(joined) || !predicate.leaves.Overlaps(joined)) continue;
    if (predicate.conjunct != nullptr) {
      ids->insert(predicate.conjunct->ids.begin(), predicate.conjunct->ids.end());
      continue;
    }
    ids->insert(std::ranges::find_if(predicate.sides, [&](const KeySide& side) {
                  return side.leaves.IsWithin(joined);
                })->id);
  }
  for (size_t i = 0; i < size(); ++i) {
    if (!joined.Has(i)) ids->insert(graph_.leaves[i].needs.begin(), graph_.leaves[i].needs.end());
  }
}

int JoinModel::EqualColumnIn(size_t leaf, int id) const {
  if (graph_.leaves[leaf].ids.contains(id)) return id;
  const auto found = class_of_.find(id);
  if (found == class_of_.end()) return -1;
  for (const KeySide& side : predicates_[static_cast<size_t>(found->second)].sides) {
    if (side.leaves.Has(leaf)) return side.id;
  }
  return -1;
}

bool JoinModel::AreEqual(int a, int b) const {
  const auto first = class_of_.find(a), second = class_of_.find(b);
  return a == b ||
         (first != class_of_.end() && second != class_of_.end() && first->second == second->second);
}

}  // namespace borealis::planner
