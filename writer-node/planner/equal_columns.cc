#include "writer-node/planner/equal_columns.h"

#include <algorithm>
#include <utility>

#include "common/sql/collation.h"

namespace borealis::planner {
namespace {

// Returns one type for each family whose equalities are all defined and agree; else 0.
sql::TypeOid EqualityFamily(const sql::Type& type) {
  namespace oid = sql::oid;
  constexpr sql::TypeOid kAlone[] = {oid::kBool,      oid::kBpchar,      oid::kBytea,
                                     oid::kDate,      oid::kOid,         oid::kNumeric,
                                     oid::kTimestamp, oid::kTimestamptz, oid::kUuid};
  const sql::TypeOid base = sql::BaseType(type).oid;
  if (base == oid::kInt2 || base == oid::kInt4 || base == oid::kInt8) return oid::kInt8;
  if (base == oid::kText || base == oid::kVarchar) return oid::kText;
  return std::ranges::count(kAlone, base) > 0 ? base : 0;
}

const sql::Expr& WithinFamily(const sql::Expr& expr) {
  const bool same = expr.kind == sql::ExprKind::kRelabel &&
                    EqualityFamily(expr.type) == EqualityFamily(expr.args[0]->type);
  return same ? WithinFamily(*expr.args[0]) : expr;
}

}  // namespace

int ColumnIdOf(const sql::Expr& expr) {
  const sql::Expr& column = WithinFamily(expr);
  return column.kind == sql::ExprKind::kColumn ? static_cast<int>(column.slot) : -1;
}

bool IsPlainEquality(const sql::Expr& condition) {
  if (condition.kind != sql::ExprKind::kCall || condition.function->op != "=" ||
      !condition.function->schema.empty() || condition.args.size() != 2) {
    return false;
  }
  const sql::TypeOid family = EqualityFamily(condition.args[0]->type);
  const sql::Collation* collation = condition.input_collation.get();
  const auto agrees = [&](const ExprPtr& arg) {
    return EqualityFamily(arg->type) == family &&
           (ColumnIdOf(*arg) < 0 ||
            sql::SameOrder(collation, WithinFamily(*arg).type.collation.get()));
  };
  return family != 0 && (collation == nullptr || collation->deterministic) &&
         std::ranges::all_of(condition.args, agrees);
}

ExprPtr MakeEquality(const sql::Expr& column, const sql::Expr& other) {
  // Collations that order alike may differ in name, which the binder would take for a conflict.
  ExprPtr alike = sql::Clone(other);
  alike->type.collation = column.type.collation;
  alike->explicit_collation = alike->collation_conflict = false;
  auto built = sql::BuildOperator("=", sql::Clone(column), std::move(alike));
  if (!built.ok()) throw PlanFailure{built.status()};
  (*built)->input_collation = WithinFamily(column).type.collation;
  return std::move(*built);
}

ExprPtr WithColumnReplaced(const sql::Expr& condition, const sql::Expr& column,
                           const sql::Expr& other) {
  const size_t side = condition.args[0].get() == &column ? 0 : 1;
  ExprPtr made = sql::Clone(condition);
  made->args[side] = sql::Clone(other);
  if (!sql::SameOrder(other.type.collation.get(), column.type.collation.get())) {
    made->args[side]->type.collation = column.type.collation;
  }
  // Integers have an operator for each pair of widths. The other families have only one.
  std::vector<sql::TypeOid> types = condition.function->args;
  types[side] = sql::BaseType(other.type).oid;
  for (const sql::Function* function : sql::OperatorsNamed(condition.function->op)) {
    if (function->args == types && function->schema.empty()) made->function = function;
  }
  return made;
}

bool EqualColumns::IsLocalColumn(const sql::Expr& expr) const {
  return local_.contains(ColumnIdOf(expr));
}

bool EqualColumns::IsValue(const sql::Expr& expr) const {
  bool value = !sql::IsVolatile(expr);
  sql::Visit(expr, [&](const sql::Expr& e) {
    const bool local =
        e.kind == sql::ExprKind::kColumn && local_.contains(static_cast<int>(e.slot));
    value = value && !local && e.kind != sql::ExprKind::kSubplan && e.routine == nullptr;
    return value;
  });
  return value;
}

size_t EqualColumns::Enter(const sql::Expr& column) {
  const auto [entry, added] = class_of_.try_emplace(ColumnIdOf(column), classes_.size());
  if (added) classes_.emplace_back().columns.push_back(&column);
  return entry->second;
}

void EqualColumns::AddValue(const sql::Expr* value, EqualClass* to) {
  if (to->value == nullptr) to->value = value;
  if (!sql::Equal(*to->value, *value)) value_pairs_.emplace_back(to->value, value);
}

bool EqualColumns::Add(const sql::Expr& condition) {
  if (!IsPlainEquality(condition)) return false;
  const sql::Expr *column = condition.args[0].get(), *other = condition.args[1].get();
  if (!IsLocalColumn(*column)) std::swap(column, other);
  if (!IsLocalColumn(*column)) return false;
  if (!IsLocalColumn(*other)) {
    if (!IsValue(*other)) return false;
    EqualClass& found = classes_[Enter(*column)];
    AddValue(other, &found);
    found.given_value.insert(ColumnIdOf(*column));
    return false;
  }
  if (ColumnIdOf(*column) == ColumnIdOf(*other)) return false;  // only says that it is not NULL
  size_t kept = Enter(*column), merged = Enter(*other);
  if (kept == merged) return true;
  if (classes_[kept].columns.size() < classes_[merged].columns.size()) std::swap(kept, merged);
  EqualClass from = std::exchange(classes_[merged], {});
  EqualClass& to = classes_[kept];
  for (const sql::Expr* member : from.columns) class_of_[ColumnIdOf(*member)] = kept;
  to.columns.insert(to.columns.end(), from.columns.begin(), from.columns.end());
  to.given_value.merge(from.given_value);
  if (from.value != nullptr) AddValue(from.value, &to);
  return true;
}

const sql::Expr* EqualColumns::BoundedColumn(const sql::Expr& condition) const {
  constexpr size_t kListValuesMax = 100;
  const sql::Function* const function = condition.function;
  if (function == nullptr || !function->schema.empty() || condition.negated || condition.all ||
      condition.args.size() < 2 || condition.args.size() > kListValuesMax) {
    return nullptr;
  }
  const std::string_view op = function->op;
  const bool list =
      condition.kind == sql::ExprKind::kInList || condition.kind == sql::ExprKind::kAnyAll;
  const bool range = condition.kind == sql::ExprKind::kCall &&
                     (op == "<" || op == "<=" || op == ">" || op == ">=");
  if (!range && !(list && op == "=")) return nullptr;
  const sql::Expr* column =
      condition.args[range && !IsLocalColumn(*condition.args[0]) ? 1 : 0].get();
  const auto fits = [&](const ExprPtr& arg) {
    return arg.get() == column ? IsLocalColumn(*arg) : IsValue(*arg);
  };
  return std::ranges::all_of(condition.args, fits) ? column : nullptr;
}

const EqualClass* EqualColumns::ClassOf(int id) const {
  const auto found = class_of_.find(id);
  return found == class_of_.end() ? nullptr : &classes_[found->second];
}

std::vector<EqualClass> EqualColumns::Classes() const {
  std::vector<EqualClass> out;
  std::ranges::copy_if(classes_, std::back_inserter(out),
                       [](const EqualClass& each) { return each.columns.size() > 1; });
  return out;
}

}  // namespace borealis::planner
