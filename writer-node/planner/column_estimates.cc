#include "writer-node/planner/column_estimates.h"

#include <algorithm>
#include <cmath>
#include <map>

#include "writer-node/planner/fixed_groups.h"
#include "writer-node/planner/key_condition.h"
#include "writer-node/planner/selectivity.h"

namespace borealis::planner {
namespace {

using sql::ExprKind;

constexpr int kFollowedLevelsMax = 8;
constexpr double kUnknownShare = 0.3, kUnknownEqualShare = 0.01, kUnknownGroups = 200;

// Returns the item, at any depth of joins, that makes the column, and the column's position.
std::pair<const binder::From*, int> FindColumn(const binder::From& from, int id) {
  if (from.kind == binder::FromKind::kJoin) {
    const auto found = FindColumn(*from.right, id);
    return found.first != nullptr ? found : FindColumn(*from.left, id);
  }
  const auto at = std::ranges::find(from.columns, id, &binder::BoundColumn::id);
  if (at == from.columns.end()) return {nullptr, -1};
  return {&from, static_cast<int>(at - from.columns.begin())};
}

std::pair<const binder::From*, int> FindColumn(Items items, int id) {
  for (const binder::From* item : items) {
    if (const auto found = FindColumn(*item, id); found.first != nullptr) return found;
  }
  return {nullptr, -1};
}

class ValueTracer {
 public:
  explicit ValueTracer(Planner& planner) : planner_(planner) {}

  // A function has no more values than the combinations of its arguments.
  ValueEstimate OfExpr(Items items, const binder::Query* query, const sql::Expr& given, int level) {
    const sql::Expr& expr = WithoutRelabel(given);
    if (expr.kind == ExprKind::kColumn) {
      return OfColumn(items, query, static_cast<int>(expr.slot), level);
    }
    if (expr.kind == ExprKind::kSubplan || --steps_ < 0) return {};
    ValueEstimate out{1};
    for (const ExprPtr& arg : expr.args) {
      const ValueEstimate part = OfExpr(items, query, *arg, level);
      if (part.distinct == 1) continue;
      out.table = out.distinct == 1 || out.table == part.table ? part.table : nullptr;
      out.distinct *= part.distinct;
    }
    if (expr.type.oid == sql::oid::kBool) out.distinct = 2;
    if (out.table != nullptr) {
      out.distinct = DistinctValues(planner_, *out.table, expr)
                         .value_or(std::min(out.distinct, planner_.RowCount(*out.table->table)));
    }
    return out;
  }

 private:
  ValueEstimate OfColumn(Items items, const binder::Query* query, int id, int level) {
    if (level > kFollowedLevelsMax || --steps_ < 0) return {};
    if (query != nullptr) {
      const auto key = std::ranges::find(query->group_by, id, &binder::GroupKey::id);
      if (key != query->group_by.end()) return OfExpr(items, nullptr, *key->expr, level);
    }
    const auto [item, position] = FindColumn(items, id);
    if (item == nullptr) return {};
    if (item->kind == binder::FromKind::kTable) {
      return {DistinctValues(planner_, *item, position), NullShare(planner_, *item, position), item,
              position};
    }
    const binder::Query* source = item->cte != nullptr ? item->cte->query.get() : item->query.get();
    return source == nullptr ? ValueEstimate()
                             : OfOutput(*source, static_cast<size_t>(position), level + 1);
  }

  // The sides of a set operation count as having the same values, unless they are constants.
  ValueEstimate OfOutput(const binder::Query& query, size_t position, int level) {
    if (level > kFollowedLevelsMax || query.work_table >= 0) return {};
    if (query.op != parser::SetOp::kNone) {
      ValueEstimate left = OfOutput(*query.left, position, level + 1);
      const ValueEstimate right = OfOutput(*query.right, position, level + 1);
      if (left.distinct == 0 || right.distinct == 0) return {};
      if (left.table == nullptr && right.table == nullptr) return {left.distinct + right.distinct};
      return left.distinct >= right.distinct ? left : right;
    }
    if (!query.values.empty() || position >= query.outputs.size()) return {};
    return OfExpr(ItemsOf(query), &query, *query.outputs[position].expr, level);
  }

  Planner& planner_;
  int steps_ = 200;
};

// Returns the one table among the items that the expression reads, or null.
const binder::From* OnlyTable(Planner& planner, Items items, const sql::Expr& expr) {
  const binder::From* only = nullptr;
  std::set<int> ids;
  binder::CollectColumns(*planner.statement_, expr, &ids);
  for (const int id : ids) {
    const binder::From* item = FindColumn(items, id).first;
    if (item == nullptr) continue;
    if (item->kind != binder::FromKind::kTable || (only != nullptr && only != item)) return nullptr;
    only = item;
  }
  return only;
}

double EqualityShare(Planner& planner, Items items, const sql::Expr& a, const sql::Expr& b) {
  const double values = std::max(EstimateValues(planner, items, a).distinct,
                                 EstimateValues(planner, items, b).distinct);
  return values > 1 ? 1 / values : kUnknownEqualShare;
}

}  // namespace

std::vector<const binder::From*> ItemsOf(const binder::Query& query) {
  std::vector<const binder::From*> items;
  items.reserve(query.from.size());
  for (const binder::FromPtr& from : query.from) items.push_back(from.get());
  return items;
}

ValueEstimate EstimateValues(Planner& planner, Items items, const sql::Expr& expr) {
  return ValueTracer(planner).OfExpr(items, nullptr, expr, 0);
}

double DistinctAfterFilter(double distinct, double rows, double kept) {
  if (kept >= rows) return std::max(1.0, std::min(distinct, kept));
  const double missed = std::pow(1 - kept / rows, std::max(1.0, rows / distinct));
  return std::clamp(distinct * (1 - missed), 1.0, std::max(1.0, kept));
}

double SharedDomain(Planner& planner, const ValueEstimate& a, const ValueEstimate& b) {
  if (a.distinct < b.distinct) return SharedDomain(planner, b, a);
  if (b.position < 0 || a.position < 0) return a.distinct;
  return std::max(b.distinct, a.distinct * ShareWithinRange(planner, *a.table, a.position, *b.table,
                                                            b.position));
}

double CommonValueShare(Planner& planner, const ValueEstimate& a, const ValueEstimate& b) {
  if (a.position < 0 || b.position < 0) return 0;
  const std::map<Bytes, double> left = CommonValues(planner, *a.table, a.position);
  if (left.empty()) return 0;
  double share = 0;
  for (const auto& [value, fraction] : CommonValues(planner, *b.table, b.position)) {
    if (const auto same = left.find(value); same != left.end()) share += fraction * same->second;
  }
  return share;
}

double ConditionShare(Planner& planner, Items items, const sql::Expr& condition) {
  planner.CheckCancel();
  if (const binder::From* table = OnlyTable(planner, items, condition)) {
    return Selectivity(planner, *table, condition);
  }
  if (condition.kind == ExprKind::kNot)
    return 1 - ConditionShare(planner, items, *condition.args[0]);
  if (condition.kind == ExprKind::kAnd || condition.kind == ExprKind::kOr) {
    const bool any = condition.kind == ExprKind::kOr;
    double product = 1;
    for (const ExprPtr& arg : condition.args) {
      const double share = ConditionShare(planner, items, *arg);
      product *= any ? 1 - share : share;
    }
    return any ? 1 - product : product;
  }
  if (condition.kind == ExprKind::kIsNull) return condition.negated ? 0.9 : kUnknownShare;
  const std::string_view op = condition.function == nullptr ? "" : condition.function->op;
  if (condition.args.size() < 2 || (op != "=" && op != "<>")) return kUnknownShare;
  double share = EqualityShare(planner, items, *condition.args[0], *condition.args[1]);
  if (condition.kind == ExprKind::kInList) {
    share = std::min(0.9, share * static_cast<double>(condition.args.size() - 1));
  } else if (condition.kind != ExprKind::kCall) {
    return kUnknownShare;
  }
  return (op == "=") != condition.negated ? share : 1 - share;
}

// The keys of one table make no more groups than it has rows; tables count as independent.
double GroupCount(Planner& planner, Items items, std::span<const sql::Expr* const> keys,
                  double rows) {
  std::vector<std::pair<const binder::From*, double>> by_table;
  double groups = 1;
  for (const sql::Expr* key : keys) {
    const ValueEstimate values = EstimateValues(planner, items, *key);
    if (values.table == nullptr) {
      groups *= values.distinct > 0 ? values.distinct : std::max(kUnknownGroups, rows / 10);
      groups = std::min(groups, rows);
      continue;
    }
    auto known = std::ranges::find(by_table, values.table, &decltype(by_table)::value_type::first);
    if (known == by_table.end()) known = by_table.insert(known, {values.table, 1});
    known->second = std::min(known->second * std::max(1.0, values.distinct),
                             planner.RowCount(*values.table->table));
  }
  for (const auto& [table, count] : by_table) groups = std::min(groups * count, rows);
  return std::max(1.0, groups);
}

double GroupCount(Planner& planner, const binder::Query& query, double rows) {
  const std::vector<const binder::From*> items = ItemsOf(query);
  std::vector<const sql::Expr*> keys;
  for (const binder::GroupKey& key : query.group_by) {
    const auto fixes = [&key](const sql::Expr* equality) {
      return sql::Equal(WithoutRelabel(*equality->args[0]), *key.expr);
    };
    if (!key.dependent && std::ranges::none_of(FixedKeysOf(planner, query), fixes))
      keys.push_back(key.expr.get());
  }
  const double groups = GroupCount(planner, items, keys, rows);
  // The smaller sets of a ROLLUP or CUBE add less than the full one has.
  return query.grouping_sets.size() > 1 ? 2 * groups : groups;
}

}  // namespace borealis::planner
