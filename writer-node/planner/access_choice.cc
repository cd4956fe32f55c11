#include "writer-node/planner/access_choice.h"

#include <algorithm>
#include <utility>

#include "common/sql/collation.h"
#include "writer-node/planner/selectivity.h"

namespace borealis::planner {
namespace {

// Statistics know nothing of terms, so a search is expected to find this share of the rows.
constexpr double kSearchShare = 0.01;
constexpr double kSearchedListsPerRow = 3;

bool InAllMatches(const IndexPath& path, std::vector<const sql::Expr*> IndexMatch::*list,
                  const sql::Expr* condition) {
  return std::ranges::all_of(path, [&](const IndexMatch& match) {
    return std::ranges::find(match.*list, condition) != (match.*list).end();
  });
}

// One column of the order of a path's rows.
struct OrderPart {
  OrderedColumn column;  // in a forward scan
  int position = -1;     // in the table
  size_t index_column = 0;
};

class AccessChooser {
 public:
  AccessChooser(Planner& planner, const binder::From& from, const std::vector<Conjunct*>& conjuncts,
                const SortRequest* sort)
      : planner_(planner),
        from_(from),
        table_(*from.table),
        conjuncts_(conjuncts),
        conditions_(MovableConditions(conjuncts)),
        sort_(sort),
        enable_(planner.options_.enable),
        finder_(planner, from) {}

  AccessChoice Choose() {
    std::vector<IndexPath> paths = finder_.FindAll(conditions_);
    if (paths.size() == 1 && IsPointPath(paths[0]) && paths[0][0].range.any_position < 0) {
      return OneRow(std::move(paths[0]));
    }
    passing_ = std::max(1.0, finder_.rows() * Selectivity(planner_, from_, conditions_));
    std::optional<IndexSearch> search = finder_.FindSearch(conditions_);
    if (search) passing_ = std::clamp(finder_.rows() * kSearchShare, 1.0, passing_);
    for (const IndexPath& path : paths) passing_ = std::min(passing_, RowsOf(path));
    for (const Conjunct* conjunct : conjuncts_) {
      condition_costs_.push_back(ConditionCost(planner_, *conjunct->expr));
    }
    if (sort_ != nullptr && !sort_->columns.empty()) NoteColumnFacts();
    size_t best = 0;
    AccessChoice choice = Weigh(paths[0]);
    double best_cost = CostFor(planner_, choice.estimate, sort_);
    for (size_t i = 1; i < paths.size(); ++i) {
      AccessChoice other = Weigh(paths[i]);
      const double cost = CostFor(planner_, other.estimate, sort_);
      if (cost >= best_cost) continue;
      best = i;
      best_cost = cost;
      choice = std::move(other);
    }
    if (search) {
      AccessChoice other = WeighSearch(paths[0]);
      if (CostFor(planner_, other.estimate, sort_) < best_cost) {
        best = 0;
        choice = std::move(other);
        choice.search = std::move(search);
      }
    }
    choice.path = std::move(paths[best]);
    return choice;
  }

 private:
  static double RowsOf(const IndexPath& path) {
    double rows = 0;
    for (const IndexMatch& match : path) rows += match.rows;
    return rows;
  }

  AccessChoice OneRow(IndexPath path) const {
    AccessChoice choice;
    choice.scanned_rows = 1;
    choice.estimate.cost = choice.estimate.startup = path[0].cost;
    choice.path = std::move(path);
    if (sort_ == nullptr) return choice;
    for (const binder::BoundColumn& column : from_.columns) choice.constant.insert(column.id);
    choice.estimate.sorted = SortedColumns({}, choice.constant, *sort_);
    return choice;
  }

  // Notes the columns that the conditions fix to one value, or keep from being NULL.
  void NoteColumnFacts() {
    for (const sql::Expr* condition : conditions_) {
      const std::optional<KeyCondition> key = AsKeyCondition(planner_, from_, *condition);
      if (!key || key->key->kind != sql::ExprKind::kColumn) continue;
      const int id = static_cast<int>(key->key->slot);
      const bool strict = condition->function != nullptr && condition->function->strict;
      if (key->op == KeyOperator::kIsNotNull || strict) not_null_.insert(id);
      const bool fixes = key->op == KeyOperator::kIsNull ||
                         (key->op == KeyOperator::kEqual && condition->routine == nullptr &&
                          !sql::HasSubplans(*condition) && ComparesAsKey(*key, key->key->type) &&
                          ValueForKey(*key, 0, key->key->type) != nullptr);
      if (fixes) constant_.insert(id);
    }
  }

  // Entries with equal columns come in the order of the primary key, which they end with.
  std::vector<OrderPart> OrderOf(const IndexPath& path, std::set<int>* constant) const {
    const IndexMatch& first = path[0];
    std::vector<OrderPart> order;
    if (!UsesOneIndex(path)) return order;
    const size_t own = first.index->columns.size();
    const size_t count = own + (first.index->unique ? 0 : table_.primary.columns.size());
    const size_t skipped = first.skipped_columns;
    for (size_t i = 0; i < count; ++i) {
      const auto& part = i < own ? first.index->columns[i] : table_.primary.columns[i - own];
      const bool fixed = i >= skipped && i - skipped < first.fixed.size() &&
                         static_cast<int>(i - skipped) != first.range.any_position &&
                         InAllMatches(path, &IndexMatch::fixed, first.fixed[i - skipped]);
      OrderPart made{{-1, part.descending, part.nulls_first}, -1, i};
      const sql::Type type = table_.KeyType(part);
      if (!part.expression_sql.empty()) {
        made.column.id = FindOrderId(planner_, *(*first.keys)[i], type);
      } else {
        made.position = table_.ColumnPosition(part.column);
        const binder::BoundColumn& column = from_.columns[static_cast<size_t>(made.position)];
        if (sql::SameOrder(type.collation.get(), column.type.collation.get())) {
          made.column.id = column.id;
        }
        made.column.not_null = table_.columns[static_cast<size_t>(made.position)].not_null ||
                               not_null_.contains(column.id);
      }
      if (made.column.id == -1 && !fixed) break;
      if (made.column.id == -1) continue;
      if (fixed) constant->insert(made.column.id);
      if (!fixed && !IsPointPath(path)) order.push_back(made);
    }
    return order;
  }

  // Sets the direction and the order. Returns the parts of that order which the request uses.
  std::vector<OrderPart> ChooseDirection(const IndexPath& path, bool may_reverse,
                                         AccessChoice* choice) const {
    choice->constant = constant_;
    std::vector<OrderPart> parts = OrderOf(path, &choice->constant);
    std::vector<OrderedColumn> reversed;
    for (const OrderPart& part : parts) {
      choice->order.push_back(part.column);
      reversed.push_back({part.column.id, !part.column.descending, !part.column.nulls_first,
                          part.column.not_null});
    }
    if (sort_ == nullptr) return {};
    size_t& sorted = choice->estimate.sorted;
    sorted = SortedColumns(choice->order, choice->constant, *sort_);
    const size_t backward = may_reverse ? SortedColumns(reversed, choice->constant, *sort_) : 0;
    if (backward > sorted) {
      sorted = backward;
      choice->backward = true;
      choice->order = std::move(reversed);
    }
    return PartsFor(std::move(parts), choice->constant, sorted);
  }

  // Returns the first parts, which put the rows in the order of so many columns of the request.
  std::vector<OrderPart> PartsFor(std::vector<OrderPart> parts, const std::set<int>& constant,
                                  size_t columns) const {
    std::set<int> varying;
    for (size_t i = 0; i < columns; ++i) {
      if (!constant.contains(sort_->columns[i].id)) varying.insert(sort_->columns[i].id);
    }
    std::erase_if(parts, [&](const OrderPart& part) { return constant.contains(part.column.id); });
    parts.resize(std::min(parts.size(), varying.size()));
    return parts;
  }

  double GroupsOf(const std::vector<OrderPart>& parts) const {
    double groups = 1;
    for (const OrderPart& part : parts) groups *= DistinctValues(planner_, from_, part.position);
    return std::min(groups, passing_);
  }

  // A sub-select is tested last, for the rows that pass the other conditions.
  double FilterCost(const IndexPath& path, double scanned) const {
    double cost = 0;
    for (size_t i = 0; i < conjuncts_.size(); ++i) {
      if (Fulfills(path, conjuncts_[i]->expr)) continue;
      const bool last = sql::HasSubplans(*conjuncts_[i]->expr);
      cost += condition_costs_[i] * (last ? std::min(scanned, 3 * passing_) : scanned);
    }
    return cost;
  }

  // Lets the scan jump from one group of the request to the next, if that is cheaper.
  void ConsiderJumping(const IndexPath& path, const std::vector<OrderPart>& used,
                       AccessChoice* choice) const {
    Estimate& estimate = choice->estimate;
    if (sort_->distinct_columns == 0 || estimate.sorted < sort_->columns.size()) return;
    const std::vector<OrderPart> parts = PartsFor(used, choice->constant, sort_->distinct_columns);
    if (parts.empty() || path.size() > 1 || path[0].skipped_columns > 0 ||
        parts.back().index_column >= path[0].index->columns.size()) {
      return;
    }
    const double groups = GroupsOf(parts);
    const double cost = groups * (2 * finder_.costs().range + estimate.cost / passing_);
    if (cost >= estimate.cost) return;
    choice->distinct_columns = parts.back().index_column + 1;
    estimate.cost = cost;
    estimate.rows = groups;
  }

  AccessChoice Weigh(const IndexPath& path) const {
    AccessChoice choice;
    Estimate& estimate = choice.estimate;
    choice.scanned_rows = RowsOf(path);
    estimate.rows = passing_;
    for (const IndexMatch& match : path) estimate.cost += match.cost;
    estimate.cost += FilterCost(path, choice.scanned_rows);
    const std::vector<OrderPart> used = ChooseDirection(path, true, &choice);
    if (!used.empty()) {
      estimate.run_share = 1 / GroupsOf(used);
      ConsiderJumping(path, used, &choice);
    }
    const bool whole = !path[0].restricts;
    const bool primary = path[0].index == &table_.primary;
    bool enabled = UsesOneIndex(path) ? enable_.indexscan : enable_.bitmapscan;
    if (whole && used.empty()) enabled = enable_.seqscan && primary;
    if (whole && !used.empty() && primary) enabled |= enable_.seqscan;
    estimate.startup = std::min(estimate.cost, finder_.costs().range) + PenaltyUnless(enabled);
    estimate.cost += PenaltyUnless(enabled);
    return choice;
  }

  AccessChoice WeighSearch(const IndexPath& whole) const {
    AccessChoice choice;
    const ReadCosts& costs = finder_.costs();
    const double found = std::max(1.0, finder_.rows() * kSearchShare);
    const std::vector<OrderPart> used = ChooseDirection(whole, false, &choice);
    choice.scanned_rows = found;
    Estimate& estimate = choice.estimate;
    estimate.rows = passing_;
    if (!used.empty()) estimate.run_share = 1 / GroupsOf(used);
    estimate.startup = costs.range + PenaltyUnless(enable_.bitmapscan);
    estimate.cost = estimate.startup + FilterCost(whole, found) +
                    found * (costs.fetch + kSearchedListsPerRow * costs.entry);
    return choice;
  }

  Planner& planner_;
  const binder::From& from_;
  const catalog::TableDescriptor& table_;
  const std::vector<Conjunct*>& conjuncts_;
  const std::vector<const sql::Expr*> conditions_;
  const SortRequest* const sort_;
  const PlanSwitches& enable_;
  IndexPathFinder finder_;
  double passing_ = 1;
  std::vector<double> condition_costs_;  // parallel to conjuncts_
  std::set<int> constant_, not_null_;
};

}  // namespace

std::vector<const sql::Expr*> MovableConditions(const std::vector<Conjunct*>& conjuncts) {
  std::vector<const sql::Expr*> out;
  for (const Conjunct* conjunct : conjuncts) {
    if (conjunct->movable) out.push_back(conjunct->expr);
  }
  return out;
}

bool Fulfills(const IndexPath& path, const sql::Expr* condition) {
  return InAllMatches(path, &IndexMatch::exact, condition);
}

bool UsesOneIndex(const IndexPath& path) {
  return std::ranges::all_of(path,
                             [&](const IndexMatch& match) { return match.index == path[0].index; });
}

AccessChoice ChooseAccess(Planner& planner, const binder::From& from,
                          const std::vector<Conjunct*>& conjuncts, const SortRequest* sort) {
  // A table without statistics may be far larger than it seems, and would get no fallback.
  SortRequest unguarded;
  if (sort != nullptr && sort->guarded && !IsAnalyzed(planner, *from.table)) {
    unguarded = *sort;
    unguarded.guarded = false;
    sort = &unguarded;
  }
  return AccessChooser(planner, from, conjuncts, sort).Choose();
}

}  // namespace borealis::planner
