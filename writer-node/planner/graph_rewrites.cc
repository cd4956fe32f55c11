// Improves a join graph: drops the joins that cannot change the result, and derives conditions on
// single leaves from equalities and from ORs.
#include <algorithm>
#include <map>
#include <utility>

#include "writer-node/catalog/index_entries.h"
#include "writer-node/planner/column_estimates.h"
#include "writer-node/planner/fixed_groups.h"
#include "writer-node/planner/join_graph.h"
#include "writer-node/planner/key_condition.h"
#include "writer-node/planner/or_conditions.h"
#include "writer-node/planner/selectivity.h"

namespace borealis::planner {
namespace {

// A restriction that keeps more than this share of the rows is not worth testing.
constexpr double kRestrictionShareMax = 0.9;

// Returns the columns of the leaf's item that its conditions fix, for each row of the other leaves.
std::set<int> FixedColumns(const Planner& planner, const JoinLeaf& leaf) {
  std::set<int> fixed;
  for (const auto* conjuncts : {&leaf.on, &leaf.own}) {
    for (const Conjunct* conjunct : *conjuncts) {
      if (!IsPlainEquality(*conjunct->expr)) continue;
      const auto key = AsKeyCondition(planner, *leaf.items[0], *conjunct->expr);
      if (key) fixed.insert(ColumnIdOf(*key->key));
    }
  }
  return fixed;
}

bool HasUniqueKeyIn(const binder::From& from, const std::set<int>& fixed) {
  const catalog::TableDescriptor& table = *from.table;
  if (table.is_virtual || from.family != nullptr) return false;
  const auto is_fixed = [&](const catalog::IndexColumn& part) {
    return part.expression_sql.empty() && part.collation == 0 &&
           fixed.contains(from.columns[static_cast<size_t>(table.ColumnPosition(part.column))].id);
  };
  const auto proves = [&](const catalog::IndexDescriptor& index) {
    return index.unique && !index.deferrable && index.state == catalog::IndexState::kPublic &&
           index.predicate_sql.empty() && std::ranges::all_of(index.columns, is_fixed);
  };
  return proves(table.primary) || std::ranges::any_of(table.secondary, proves);
}

bool HasGroupKeysIn(const binder::From& from, const std::set<int>& fixed) {
  const binder::Query& query = *from.query;
  if (!query.aggregated || !query.grouping_sets.empty() || !query.set_columns.empty()) return false;
  return std::ranges::all_of(query.group_by, [&](const binder::GroupKey& key) {
    for (size_t i = 0; i < from.columns.size(); ++i) {
      const sql::Expr& output = *query.outputs[i].expr;
      if (fixed.contains(from.columns[i].id) && output.kind == sql::ExprKind::kColumn &&
          static_cast<int>(output.slot) == key.id) {
        return true;
      }
    }
    return key.dependent;
  });
}

// Returns whether the left join yields each left row exactly once, and has no other effect.
bool KeepsRowsAsTheyAre(const Planner& planner, const JoinLeaf& leaf) {
  if (leaf.kind != JoinKind::kLeft || leaf.items.size() != 1) return false;
  const binder::From& item = *leaf.items[0];
  const auto is_volatile = [&](const Conjunct* conjunct) {
    return binder::CallsVolatile(*planner.statement_, *conjunct->expr);
  };
  const bool table = item.kind == binder::FromKind::kTable;
  if ((!table && item.kind != binder::FromKind::kSubquery) ||
      std::ranges::any_of(leaf.on, is_volatile) || std::ranges::any_of(leaf.own, is_volatile) ||
      binder::CallsVolatile(*planner.statement_, item)) {
    return false;
  }
  const std::set<int> fixed = FixedColumns(planner, leaf);
  return table ? HasUniqueKeyIn(item, fixed) : HasGroupKeysIn(item, fixed);
}

// The last join goes first, since its ON may be all that reads an earlier one.
void RemoveUnusedJoins(const Planner& planner, const std::set<int>& wanted, JoinGraph* graph) {
  std::map<int, int> reads;
  for (const Conjunct* conjunct : graph->conditions) {
    for (const int id : conjunct->ids) ++reads[id];
  }
  for (const JoinLeaf& leaf : graph->leaves) {
    for (const int id : leaf.needs) ++reads[id];
  }
  const auto is_read = [&](int id) { return wanted.contains(id) || reads[id] > 0; };
  for (size_t i = graph->leaves.size(); i-- > 0;) {
    const JoinLeaf& leaf = graph->leaves[i];
    if (leaf.kind != JoinKind::kLeft || std::ranges::any_of(leaf.ids, is_read) ||
        !KeepsRowsAsTheyAre(planner, leaf)) {
      continue;
    }
    for (const int id : leaf.needs) --reads[id];
    graph->leaves.erase(graph->leaves.begin() + static_cast<ptrdiff_t>(i));
  }
}

// Returns whether two equalities of the first leaf read the same column, and no other.
bool RepeatsColumn(const JoinGraph& graph) {
  if (graph.leaves.empty() || graph.leaves[0].own.size() < 2) return false;
  std::set<int> seen;
  return std::ranges::any_of(graph.leaves[0].own, [&seen](const Conjunct* conjunct) {
    const sql::Function* function = conjunct->expr->function;
    return function != nullptr && function->op == "=" && conjunct->ids.size() == 1 &&
           !seen.insert(*conjunct->ids.begin()).second;
  });
}

bool IsInPrimaryKey(const binder::From& from, int id) {
  const auto found = std::ranges::find(from.columns, id, &binder::BoundColumn::id);
  if (found == from.columns.end() || from.family != nullptr || from.table->is_virtual) return false;
  const ColumnId column = from.table->columns[static_cast<size_t>(found - from.columns.begin())].id;
  return std::ranges::count(from.table->primary.columns, column, &catalog::IndexColumn::column) > 0;
}

// Returns whether a condition of an inner leaf asks for NULL in a column of its primary key, or in
// one where another condition rejects it.
bool AsksForMissingNull(const binder::Statement& statement, const JoinLeaf& leaf) {
  if (leaf.kind != JoinKind::kInner || leaf.table() == nullptr) return false;
  std::set<int> nulls;
  for (const Conjunct* conjunct : leaf.own) {
    const sql::Expr& e = *conjunct->expr;
    if (e.kind != sql::ExprKind::kIsNull || e.negated || e.all) continue;
    const int id = ColumnIdOf(*e.args[0]);
    if (IsInPrimaryKey(*leaf.table(), id)) return true;
    if (id >= 0) nulls.insert(id);
  }
  return !nulls.empty() && std::ranges::any_of(leaf.own, [&](const Conjunct* conjunct) {
    return RejectsNull(statement, *conjunct->expr, nulls);
  });
}

class ConditionDeriver {
 public:
  ConditionDeriver(Planner& planner, JoinGraph* graph)
      : planner_(planner), graph_(*graph), equal_(graph->ids) {
    for (JoinLeaf& leaf : graph_.leaves) {
      for (const int id : leaf.ids) leaf_of_[id] = &leaf;
    }
  }

  void Run() {
    for (const JoinLeaf& leaf : graph_.leaves) {
      if (leaf.kind == JoinKind::kSemi) SpreadValuesOutOf(leaf);
    }
    for (const JoinLeaf& leaf : graph_.leaves) {
      if (leaf.kind != JoinKind::kInner) continue;
      for (const Conjunct* conjunct : leaf.own) {
        if (conjunct->ids.size() == 1) equal_.Add(*conjunct->expr);
      }
    }
    std::erase_if(graph_.conditions, [this](Conjunct* conjunct) {
      if (!ReadsInnerLeavesOnly(*conjunct) || !equal_.Add(*conjunct->expr)) return false;
      graph_.equalities.push_back(conjunct);
      return true;
    });
    graph_.classes = equal_.Classes();
    SpreadBounds();
    for (const EqualClass& each : graph_.classes) SpreadClass(each);
    for (const auto& [first, second] : equal_.value_pairs()) AddGate(MakeEquality(*first, *second));
    for (JoinLeaf& leaf : graph_.leaves) {
      if (leaf.kind != JoinKind::kInner) SpreadValuesIntoOn(&leaf);
    }
    for (Conjunct* conjunct : graph_.conditions) {
      if (conjunct->movable && conjunct->expr->kind == sql::ExprKind::kOr) SplitOr(conjunct);
    }
  }

 private:
  // The columns of an outer join's leaf turn NULL after its scan, so they join no class.
  bool ReadsInnerLeavesOnly(const Conjunct& conjunct) const {
    return std::ranges::all_of(
        conjunct.ids, [this](int id) { return leaf_of_.at(id)->kind == JoinKind::kInner; });
  }

  void AddOwn(ExprPtr condition, JoinLeaf* leaf) {
    const sql::Expr& kept = *planner_.made_exprs_.emplace_back(std::move(condition));
    leaf->own.push_back(graph_.AddConjunct(*planner_.statement_, kept));
  }

  void AddGate(ExprPtr condition) {
    const sql::Expr& kept = *planner_.made_exprs_.emplace_back(std::move(condition));
    graph_.conditions.push_back(graph_.AddConjunct(*planner_.statement_, kept));
  }

  // The bounds of a column hold for its class. If that has a value, they are tested on it once.
  void SpreadBounds() {
    constexpr size_t kSpreadBoundsMax = 4;
    std::map<int, std::vector<const sql::Expr*>> bounds;  // by column
    for (const JoinLeaf& leaf : graph_.leaves) {
      if (leaf.kind != JoinKind::kInner || leaf.table() == nullptr) continue;
      for (const Conjunct* conjunct : leaf.own) {
        const sql::Expr* column = equal_.BoundedColumn(*conjunct->expr);
        const EqualClass* found = column == nullptr ? nullptr : equal_.ClassOf(ColumnIdOf(*column));
        if (found == nullptr) continue;
        if (found->value != nullptr) {
          AddGate(WithColumnReplaced(*conjunct->expr, *column, *found->value));
        } else if (auto& known = bounds[ColumnIdOf(*column)]; known.size() < kSpreadBoundsMax) {
          known.push_back(conjunct->expr);
        }
      }
    }
    for (EqualClass& each : graph_.classes) SpreadNarrowest(bounds, &each);
  }

  void SpreadNarrowest(const std::map<int, std::vector<const sql::Expr*>>& bounds,
                       EqualClass* each) {
    int narrowest = -1;
    for (const sql::Expr* column : each->columns) {
      const auto own = bounds.find(ColumnIdOf(*column));
      if (own == bounds.end()) continue;
      const double share = Selectivity(planner_, *leaf_of_.at(own->first)->table(), own->second);
      if (share > std::min(each->bounded_share, kRestrictionShareMax)) continue;
      narrowest = own->first;
      each->bounded_share = share;
    }
    if (narrowest < 0) return;
    for (const sql::Expr* column : each->columns) {
      const int id = ColumnIdOf(*column);
      if (leaf_of_.at(id)->table() == nullptr) continue;
      each->bounded.insert(id);
      if (id == narrowest) continue;
      for (const sql::Expr* bound : bounds.at(narrowest)) {
        AddOwn(WithColumnReplaced(*bound, *equal_.BoundedColumn(*bound), *column), leaf_of_.at(id));
      }
    }
  }

  // Any other sub-select has received the value already if it can use it (simplify.cc).
  bool TakesValue(const JoinLeaf& leaf, int id) const {
    return leaf.items.size() != 1 || leaf.items[0]->kind != binder::FromKind::kSubquery ||
           GroupKeyBehind(planner_, *leaf.items[0], id) != nullptr;
  }

  // Joins equate one column of each side, so those within one leaf are equated there.
  void SpreadClass(const EqualClass& each) {
    std::map<const JoinLeaf*, const sql::Expr*> first;
    for (const sql::Expr* column : each.columns) {
      const int id = ColumnIdOf(*column);
      JoinLeaf* leaf = leaf_of_.at(id);
      const auto [earlier, is_first] = first.try_emplace(leaf, column);
      if (!is_first) AddOwn(MakeEquality(*earlier->second, *column), leaf);
      if (each.value != nullptr && !each.given_value.contains(id) && TakesValue(*leaf, id)) {
        AddOwn(MakeEquality(*column, *each.value), leaf);
      }
    }
  }

  // A semi join keeps only left rows with a match. If ON equates a column of theirs with one that
  // has a value in all right rows, they have that value too.
  void SpreadValuesOutOf(const JoinLeaf& leaf) {
    EqualColumns right(graph_.ids);
    for (const Conjunct* conjunct : leaf.own) right.Add(*conjunct->expr);
    for (const Conjunct* conjunct : leaf.on) {
      const sql::Expr& condition = *conjunct->expr;
      for (size_t side = 0; side < 2 && IsPlainEquality(condition); ++side) {
        const EqualClass* other = right.ClassOf(ColumnIdOf(*condition.args[1 - side]));
        const auto left = leaf_of_.find(ColumnIdOf(*condition.args[side]));
        if (other != nullptr && other->value != nullptr && left != leaf_of_.end() &&
            left->second->kind == JoinKind::kInner && TakesValue(*left->second, left->first)) {
          AddOwn(MakeEquality(*condition.args[side], *other->value), left->second);
        }
      }
    }
  }

  // If ON equates a column with one that has a value in all left rows, only that value can match.
  void SpreadValuesIntoOn(JoinLeaf* leaf) {
    for (const Conjunct* conjunct : leaf->on) {
      const sql::Expr& condition = *conjunct->expr;
      for (size_t side = 0; side < 2 && IsPlainEquality(condition); ++side) {
        const int id = ColumnIdOf(*condition.args[side]);
        const EqualClass* other = equal_.ClassOf(ColumnIdOf(*condition.args[1 - side]));
        if (other != nullptr && other->value != nullptr && leaf->ids.contains(id) &&
            TakesValue(*leaf, id)) {
          AddOwn(MakeEquality(*condition.args[side], *other->value), leaf);
          graph_.implied_shares[conjunct] = 0;
        }
      }
    }
  }

  void SplitOr(Conjunct* conjunct) {
    std::vector<JoinLeaf*> leaves;
    for (const int id : conjunct->ids) {
      if (std::ranges::count(leaves, leaf_of_.at(id)) == 0) leaves.push_back(leaf_of_.at(id));
    }
    for (JoinLeaf* leaf : leaves) {
      if (leaf->kind != JoinKind::kInner) continue;
      ExprPtr restriction = RestrictionByOr(planner_, *conjunct->expr, leaf->ids, graph_.ids);
      if (restriction == nullptr) continue;
      const double share = ConditionShare(planner_, leaf->items, *restriction);
      if (share > kRestrictionShareMax) continue;
      AddOwn(std::move(restriction), leaf);
      graph_.implied_shares.try_emplace(conjunct, 1).first->second *= share;
    }
  }

  Planner& planner_;
  JoinGraph& graph_;
  EqualColumns equal_;
  std::map<int, JoinLeaf*> leaf_of_;  // by column
};

}  // namespace

void ImproveJoinGraph(Planner& planner, const std::set<int>* wanted, JoinGraph* graph) {
  if (graph->leaves.size() > 1 && wanted != nullptr) RemoveUnusedJoins(planner, *wanted, graph);
  if (graph->leaves.size() > 1 || RepeatsColumn(*graph)) ConditionDeriver(planner, graph).Run();
  const auto is_empty = [&](const JoinLeaf& leaf) {
    return AsksForMissingNull(*planner.statement_, leaf);
  };
  if (std::ranges::any_of(graph->leaves, is_empty)) {
    const sql::Expr& never = *planner.made_exprs_.emplace_back(sql::MakeBool(false));
    graph->conditions.push_back(graph->AddConjunct(*planner.statement_, never));
  }
}

}  // namespace borealis::planner
