#include "writer-node/planner/key_condition.h"

#include <algorithm>

#include "common/sql/collation.h"

namespace borealis::planner {
namespace {

using sql::ExprKind;

bool IsTextType(const sql::Type& type) {
  const sql::TypeOid oid = sql::BaseType(type).oid;
  return oid == sql::oid::kText || oid == sql::oid::kVarchar;
}

// Whether values of the two types are held, equal and ordered as those of one.
bool CompareAlike(const sql::Type& a, const sql::Type& b) {
  return sql::BaseType(a).oid == sql::BaseType(b).oid || (IsTextType(a) && IsTextType(b)) ||
         (IsIntegerType(a) && IsIntegerType(b));
}

// Sets the operator for a key on the given side.
bool ReadOperator(std::string_view name, bool key_on_left, KeyCondition* out) {
  if (name == "=" || name == "<>") {
    out->op = name == "=" ? KeyOperator::kEqual : KeyOperator::kNotEqual;
  } else if (name == "<" || name == "<=" || name == ">" || name == ">=") {
    out->op = (name[0] == '<') == key_on_left ? KeyOperator::kBelow : KeyOperator::kAbove;
    out->inclusive = name.size() == 2;
  } else if (name == "~~" && key_on_left) {
    out->op = KeyOperator::kLike;
  } else {
    return false;
  }
  return true;
}

}  // namespace

bool ReadsTable(const Planner& planner, const binder::From& from, const sql::Expr& expr) {
  if (expr.kind == ExprKind::kConst || expr.kind == ExprKind::kParam) return false;
  std::set<int> ids;
  binder::CollectColumns(*planner.statement_, expr, &ids);
  return std::any_of(from.columns.begin(), from.columns.end(),
                     [&ids](const binder::BoundColumn& column) { return ids.contains(column.id); });
}

bool IsIntegerType(const sql::Type& type) {
  const sql::TypeOid oid = sql::BaseType(type).oid;
  return oid == sql::oid::kInt2 || oid == sql::oid::kInt4 || oid == sql::oid::kInt8;
}

const sql::Expr& WithoutRelabel(const sql::Expr& expr) {
  const sql::Expr* at = &expr;
  while (at->kind == ExprKind::kCollate ||
         (at->kind == ExprKind::kRelabel && CompareAlike(at->args[0]->type, at->type))) {
    at = at->args[0].get();
  }
  return *at;
}

std::optional<KeyCondition> AsKeyCondition(const Planner& planner, const binder::From& from,
                                           const sql::Expr& condition) {
  const auto reads = [&](const ExprPtr& arg) { return ReadsTable(planner, from, *arg); };
  const std::string_view name = condition.function == nullptr ? "" : condition.function->op;
  KeyCondition out;
  out.condition = &condition;
  size_t key = 0;
  if (condition.kind == ExprKind::kIsNull && !condition.all) {
    out.op = condition.negated ? KeyOperator::kIsNotNull : KeyOperator::kIsNull;
  } else if (condition.kind == ExprKind::kInList && !condition.negated && name == "=") {
    out.op = KeyOperator::kInList;
  } else if (condition.kind == ExprKind::kAnyAll && !condition.all && name == "=") {
    out.op = KeyOperator::kInArray;
  } else if (condition.kind == ExprKind::kCall && condition.args.size() == 2) {
    key = reads(condition.args[0]) ? 0 : 1;
    if (!ReadOperator(name, key == 0, &out)) return std::nullopt;
  } else {
    return std::nullopt;
  }
  for (size_t i = 0; i < condition.args.size(); ++i) {
    if (reads(condition.args[i]) != (i == key)) return std::nullopt;
    if (i != key) out.values.push_back(condition.args[i].get());
  }
  out.key = &WithoutRelabel(*condition.args[key]);
  return out;
}

bool ComparesAsKey(const KeyCondition& condition, const sql::Type& key) {
  const sql::Collation* compared = condition.condition->input_collation.get();
  const sql::Collation* stored = key.collation.get();
  const auto deterministic = [](const sql::Collation* c) {
    return c == nullptr || c->deterministic;
  };
  switch (condition.op) {
    case KeyOperator::kIsNull:
    case KeyOperator::kIsNotNull:
      return true;
    case KeyOperator::kLike:
      return IsTextType(key) && sql::IsBytewise(stored) && deterministic(compared);
    case KeyOperator::kBelow:
    case KeyOperator::kAbove:
      return sql::SameOrder(compared, stored);
    case KeyOperator::kEqual:
    case KeyOperator::kNotEqual:
    case KeyOperator::kInList:
    case KeyOperator::kInArray:
      break;
  }
  return sql::SameOrder(compared, stored) || (deterministic(compared) && deterministic(stored));
}

ExprPtr ValueForKey(const KeyCondition& condition, size_t value, const sql::Type& key) {
  const sql::Expr& given = *condition.values[value];
  const bool array = condition.op == KeyOperator::kInArray;
  const sql::TypeOid from = sql::BaseType(given.type).oid;
  const sql::TypeOid to = sql::BaseType(key).oid;
  // These comparisons are defined as that of the value converted to the key's type.
  const bool widens =
      (from == sql::oid::kDate && to == sql::oid::kTimestamp) ||
      ((from == sql::oid::kDate || from == sql::oid::kTimestamp) && to == sql::oid::kTimestamptz);
  if (!widens && !CompareAlike(array ? sql::ElementType(given.type) : given.type, key)) {
    return nullptr;
  }
  ExprPtr out = sql::Clone(given);
  if (widens) {
    auto converted = sql::Coerce(std::move(out), {to, -1}, sql::CastContext::kImplicit);
    if (!converted.ok()) return nullptr;
    out = std::move(*converted);
  }
  sql::FoldConstants(&out);
  return out;
}

}  // namespace borealis::planner
