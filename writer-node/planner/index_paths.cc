#include "writer-node/planner/index_paths.h"

#include <algorithm>

#include "common/sql/key.h"
#include "writer-node/binder/implication.h"
#include "writer-node/catalog/index_entries.h"
#include "writer-node/planner/selectivity.h"

namespace borealis::planner {
namespace {

using sql::ExprKind;
using Conditions = std::vector<const sql::Expr*>;

constexpr size_t kAlternativesMax = 1000;
constexpr int kOrsTriedMax = 4;
constexpr double kArrayRanges = 10;

// Returns conjunctions of which one holds whenever the condition does. A row comparison arrives
// here as nested ORs, and becomes adjacent ranges.
std::vector<Conditions> SplitAlternatives(const sql::Expr& condition) {
  if (condition.kind != ExprKind::kOr && condition.kind != ExprKind::kAnd) return {{&condition}};
  std::vector<Conditions> out(condition.kind == ExprKind::kAnd ? 1 : 0);
  for (const ExprPtr& arg : condition.args) {
    std::vector<Conditions> parts = SplitAlternatives(*arg);
    if (condition.kind == ExprKind::kOr) {
      std::move(parts.begin(), parts.end(), std::back_inserter(out));
      if (out.size() > kAlternativesMax) return {{&condition}};
    } else if (out.size() == 1) {
      for (Conditions& part : parts) part.insert(part.end(), out[0].begin(), out[0].end());
      out = std::move(parts);
    } else {
      for (Conditions& each : out) each.push_back(arg.get());
    }
  }
  return out;
}

// The conditions on one column of an index.
class KeyColumnConditions {
 public:
  KeyColumnConditions(const sql::Expr& key, sql::Type type, const std::vector<KeyCondition>& all)
      : type_(std::move(type)) {
    for (const KeyCondition& condition : all) {
      if (sql::Equal(*condition.key, WithoutRelabel(key)) && ComparesAsKey(condition, type_)) {
        conditions_.push_back(&condition);
      }
    }
  }

  // Returns the first usable condition with that operator, and its values.
  const KeyCondition* Find(KeyOperator op, std::vector<ExprPtr>* values) const {
    for (const KeyCondition* condition : conditions_) {
      if (condition->op != op) continue;
      values->clear();
      for (size_t i = 0; i < condition->values.size(); ++i) {
        values->push_back(ValueForKey(*condition, i, type_));
      }
      if (std::find(values->begin(), values->end(), nullptr) == values->end()) return condition;
    }
    return nullptr;
  }

  // Fixes the column by a value, by IS NULL, or as the one column with a list of values.
  bool AddEquality(IndexMatch* match) const {
    IndexRange& range = match->range;
    std::vector<ExprPtr> values;
    const KeyCondition* found = Find(KeyOperator::kEqual, &values);
    if (found == nullptr) found = Find(KeyOperator::kIsNull, &values);
    if (found == nullptr && range.any_position < 0) {
      found = Find(KeyOperator::kInList, &values);
      if (found == nullptr) found = Find(KeyOperator::kInArray, &values);
    }
    if (found == nullptr) return false;
    range.is_null.push_back(found->op == KeyOperator::kIsNull);
    if (found->op == KeyOperator::kEqual || found->op == KeyOperator::kIsNull) {
      range.equal.push_back(values.empty() ? sql::MakeNull(type_) : std::move(values[0]));
    } else {
      range.any_position = static_cast<int>(range.equal.size());
      range.any = std::move(values);
      range.any_is_array = found->op == KeyOperator::kInArray;
      range.equal.push_back(nullptr);
    }
    match->fixed.push_back(found->condition);
    match->exact.push_back(found->condition);
    return true;
  }

  // Bounds the column. Returns the LIKE condition if that is what bounds it.
  const sql::Expr* AddBounds(IndexMatch* match) const {
    std::vector<ExprPtr> values;
    for (const KeyOperator op : {KeyOperator::kAbove, KeyOperator::kBelow}) {
      const KeyCondition* found = Find(op, &values);
      if (found == nullptr) continue;
      (op == KeyOperator::kAbove ? match->range.lower : match->range.upper) =
          RangeBound{std::move(values[0]), found->inclusive};
      match->exact.push_back(found->condition);
    }
    if (match->range.lower || match->range.upper) return nullptr;
    const KeyCondition* like = Find(KeyOperator::kLike, &values);
    if (like == nullptr || sql::HasSubplans(*values[0]) || StartsWithWildcard(*values[0])) {
      const KeyCondition* present = Find(KeyOperator::kIsNotNull, &values);
      match->range.not_null = present != nullptr;
      if (present != nullptr) match->exact.push_back(present->condition);
      return nullptr;
    }
    match->range.like_pattern = std::move(values[0]);
    return like->condition;
  }

 private:
  // Also looks into '%' || $1, which is how programs search for a substring.
  static bool StartsWithWildcard(const sql::Expr& pattern) {
    if (pattern.kind == ExprKind::kCall) {
      return !pattern.args.empty() && StartsWithWildcard(*pattern.args[0]);
    }
    return pattern.kind == ExprKind::kConst && pattern.value.kind() == sql::DatumKind::kString &&
           pattern.value.string_value().find_first_of("%_") == 0;
  }

  const sql::Type type_;
  std::vector<const KeyCondition*> conditions_;
};

bool AllImply(const Conditions& conditions, const sql::Expr& conclusion) {
  std::vector<ExprPtr> copies;
  copies.reserve(conditions.size());
  for (const sql::Expr* condition : conditions) copies.push_back(sql::Clone(*condition));
  ExprPtr premise = sql::MakeAnd(std::move(copies));
  sql::FoldConstants(&premise);
  return binder::Implies(*premise, conclusion);
}

// Whether a key gives the value back. It loses the padding of char(n), the scale of a numeric, and
// the sign of a float's zero.
bool KeyKeepsValue(const sql::Type& type) {
  const sql::TypeOid oid = sql::BaseType(type).oid;
  return sql::IsKeyDecodable(type) && oid != sql::oid::kBpchar && oid != sql::oid::kNumeric &&
         oid != sql::oid::kFloat4 && oid != sql::oid::kFloat8;
}

}  // namespace

// Returns whether the statement reads the column nowhere but in these conditions, which are its own
// expressions or copies. Statements that lock or change rows read more than their expressions show.
bool IndexPathFinder::IsReadOnlyBy(int id, const Conditions& conditions) const {
  const binder::Statement& statement = *planner_.statement_;
  if (conditions.empty() || statement.modify != nullptr || !statement.ctes.empty() ||
      !planner_.whole_rows_.empty() || planner_.reads_member_rows_) {
    return false;
  }
  std::set<const sql::Expr*> known;
  for (const sql::Expr* condition : conditions) {
    sql::Visit(*condition, [&known](const sql::Expr& e) { return known.insert(&e).second; });
  }
  bool only = true;
  binder::ForEachExpr(statement.select.get(), [&](ExprPtr* expr) {
    planner_.CheckCancel();
    binder::VisitColumns(statement, **expr, [&](const sql::Expr& column) {
      only = only && (static_cast<int>(column.slot) != id || known.contains(&column));
    });
  });
  return only;
}

bool IndexPathFinder::EntriesSuffice(const catalog::IndexDescriptor& index,
                                     const Conditions& implied) const {
  const catalog::TableDescriptor& table = *from_.table;
  std::vector<bool> held(from_.columns.size());
  const auto is_included = [&index](ColumnId column) {
    return index.covering && std::ranges::count(index.included, column) > 0;
  };
  for (size_t i = 0; i < held.size(); ++i) held[i] = is_included(table.columns[i].id);
  for (const auto* parts : {&index.columns, &table.primary.columns}) {
    for (const catalog::IndexColumn& part : *parts) {
      if (!part.expression_sql.empty() || is_included(part.column)) continue;
      const auto position = static_cast<size_t>(table.ColumnPosition(part.column));
      if (planner_.NeedsColumn(from_, position) && !KeyKeepsValue(table.KeyType(part)))
        return false;
      held[position] = true;
    }
  }
  for (size_t i = 0; i < held.size(); ++i) {
    if (!held[i] && planner_.NeedsColumn(from_, i) && !IsReadOnlyBy(from_.columns[i].id, implied))
      return false;
  }
  return true;
}

bool IndexPathFinder::Covers(const BoundIndex& index, const Conditions& conditions) {
  return index.predicate == nullptr || AllImply(conditions, *index.predicate);
}

void IndexPathFinder::AddConditions(const Conditions& conditions, bool subselects,
                                    Conjunction* out) const {
  for (const sql::Expr* condition : conditions) {
    if (!subselects && sql::HasSubplans(*condition)) continue;
    out->all.push_back(condition);
    auto keyed = AsKeyCondition(planner_, from_, *condition);
    if (!keyed) continue;
    // The index's expressions have their constants folded.
    if (keyed->key->kind != ExprKind::kColumn) {
      sql::FoldConstants(&folded_keys_.emplace_back(sql::Clone(*keyed->key)));
      keyed->key = folded_keys_.back().get();
    }
    out->keyed.push_back(std::move(*keyed));
  }
}

std::optional<IndexMatch> IndexPathFinder::Match(const BoundIndex& index,
                                                 const Conjunction& conditions,
                                                 size_t skipped_columns) const {
  if (!Covers(index, conditions.all)) return std::nullopt;
  const catalog::IndexDescriptor& descriptor = *index.descriptor;
  IndexMatch match;
  match.index = &descriptor;
  match.keys = &index.keys;
  match.skipped_columns = skipped_columns;
  match.range.index = descriptor.id;
  const sql::Expr* like = nullptr;
  for (size_t i = skipped_columns; i < index.keys.size(); ++i) {
    const KeyColumnConditions column(*index.keys[i], from_.table->KeyType(descriptor.columns[i]),
                                     conditions.keyed);
    if (column.AddEquality(&match)) continue;
    like = column.AddBounds(&match);
    break;
  }
  const std::vector<bool>& is_null = match.range.is_null;
  match.point = descriptor.unique && !descriptor.deferrable &&
                match.fixed.size() == index.keys.size() &&
                std::find(is_null.begin(), is_null.end(), true) == is_null.end();
  Conditions used = match.exact;
  if (like != nullptr) used.push_back(like);
  Conditions implied;
  for (size_t i = 0; index.predicate != nullptr && i < conditions.whole; ++i) {
    ExprPtr folded = sql::Clone(*conditions.all[i]);
    sql::FoldConstants(&folded);
    if (binder::Implies(*index.predicate, *folded)) implied.push_back(conditions.all[i]);
  }
  Estimate(index, std::move(used), implied, &match);
  return match;
}

void IndexPathFinder::Estimate(const BoundIndex& index, Conditions used, const Conditions& implied,
                               IndexMatch* match) const {
  if (index.predicate != nullptr && (used.empty() || !Covers(index, used)))
    used.push_back(index.predicate.get());
  match->restricts = !used.empty();
  const IndexRange& range = match->range;
  const bool primary = index.descriptor->id == from_.table->primary.id;
  // A point get always reads the row.
  match->index_only = !primary && !match->point && planner_.options_.enable.indexonlyscan &&
                      EntriesSuffice(*index.descriptor, implied);
  match->exact.insert(match->exact.end(), implied.begin(), implied.end());
  const double values = range.any_position < 0 ? 1
                        : range.any_is_array   ? ArrayLength(*range.any[0]).value_or(kArrayRanges)
                                               : static_cast<double>(range.any.size());
  if (match->point) {
    match->rows = std::clamp(values, 1.0, rows_);
    match->cost = std::max(1.0, values) * costs_.fetch * (primary ? 1 : 2);
    return;
  }
  const double share = Selectivity(planner_, from_, used);
  match->rows = std::max(1.0, rows_ * share);
  const double each = primary ? costs_.row : costs_.entry + (match->index_only ? 0 : costs_.fetch);
  // Ranges that lie close together are read in one pass over the index.
  const double seeks = std::min(values * costs_.range, costs_.range + rows_ * costs_.entry);
  const bool nearly_all = used.empty() || (range.not_null && used.size() == 1 && share > 0.5);
  const double grown = nearly_all ? rows_ * (costs_.growth - 1) * costs_.row : 0;
  match->cost = seeks + match->rows * each + grown;
}

// A skip scan searches the index once under each value of its first column.
void IndexPathFinder::AddSkipScan(const BoundIndex& index, const Conjunction& conditions,
                                  std::vector<IndexPath>* paths) const {
  if (index.keys.size() < 2 || index.keys[0]->kind != ExprKind::kColumn || !costs_.analyzed) return;
  std::optional<IndexMatch> match = Match(index, conditions, 1);
  if (!match || (match->fixed.empty() && !match->range.lower && !match->range.upper)) return;
  const int first = from_.table->ColumnPosition(index.descriptor->columns[0].column);
  const auto values = static_cast<double>(match->range.any.size());
  match->cost += DistinctValues(planner_, from_, first) * (2 + values) * costs_.range;
  paths->emplace_back().push_back(std::move(*match));
}

// One path for each index that serves all alternatives, which keeps its order, and one with the
// best index for each alternative.
void IndexPathFinder::AddOrPaths(const sql::Expr& any_of, const Conjunction& others,
                                 std::vector<IndexPath>* paths) const {
  const std::vector<Conditions> alternatives = SplitAlternatives(any_of);
  if (alternatives.size() < 2) return;
  std::vector<IndexPath> by_index(indexes_.size());
  IndexPath mixed;
  for (const Conditions& alternative : alternatives) {
    Conjunction conditions = others;
    AddConditions(alternative, false, &conditions);
    const BoundIndex* best = nullptr;
    double best_cost = 0;
    for (size_t i = 0; i < indexes_.size(); ++i) {
      std::optional<IndexMatch> match = Match(*indexes_[i], conditions);
      if (!match || !match->restricts) continue;
      if (best == nullptr || match->cost < best_cost) {
        best = indexes_[i];
        best_cost = match->cost;
      }
      by_index[i].push_back(std::move(*match));
    }
    if (best == nullptr) return;
    mixed.push_back(*Match(*best, conditions));
  }
  for (IndexPath& path : by_index) {
    if (path.size() == alternatives.size()) paths->push_back(std::move(path));
  }
  paths->push_back(std::move(mixed));
}

std::vector<IndexPath> IndexPathFinder::FindAll(const Conditions& conditions) {
  Conjunction all;
  AddConditions(conditions, true, &all);
  all.whole = all.all.size();
  std::vector<IndexPath> paths(1);
  indexes_.clear();
  const catalog::TableDescriptor& table = *from_.table;
  for (size_t i = 0; i <= table.secondary.size(); ++i) {
    const catalog::IndexDescriptor& index = i == 0 ? table.primary : table.secondary[i - 1];
    if (!catalog::HasEntries(index) || (conditions.empty() && !index.predicate_sql.empty()))
      continue;
    const BoundIndex* bound = FindIndex(index);
    if (bound == nullptr) continue;
    indexes_.push_back(bound);
    std::optional<IndexMatch> match = Match(*bound, all);
    if (!match) continue;
    // Nothing is better than one key, which needs no range to be certified either.
    const bool one = match->point && match->range.any_position < 0;
    const bool skips = match->fixed.empty() && !conditions.empty();
    if (one && planner_.options_.enable.indexscan) {
      paths.resize(1);
      paths[0].push_back(std::move(*match));
      return paths;
    }
    paths.emplace_back().push_back(std::move(*match));
    if (skips) AddSkipScan(*bound, all, &paths);
  }
  paths[0].push_back(*Match(*indexes_[0], {}));
  int tried = 0;
  for (const sql::Expr* condition : conditions) {
    if (condition->kind != ExprKind::kOr || ++tried > kOrsTriedMax) continue;
    Conjunction others;
    AddConditions(conditions, false, &others);
    AddOrPaths(*condition, others, &paths);
  }
  return paths;
}

std::optional<IndexMatch> IndexPathFinder::MatchEqualities(const catalog::IndexDescriptor& index,
                                                           const Conditions& conditions) {
  Conjunction equalities;
  AddConditions(conditions, false, &equalities);
  std::erase_if(equalities.keyed,
                [](const KeyCondition& each) { return each.op != KeyOperator::kEqual; });
  const BoundIndex* bound = FindIndex(index);
  return bound != nullptr ? Match(*bound, equalities) : std::nullopt;
}

}  // namespace borealis::planner
