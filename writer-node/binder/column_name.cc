// Names the output columns that have no alias.
#include <string>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {
namespace {

struct DerivedName {
  std::string text = "?column?";
  bool weak = true;  // an enclosing cast or CASE gives its own name instead
};

DerivedName DeriveName(const parser::Expr& e);

DerivedName SubqueryName(const parser::SubqueryExpr& subquery) {
  if (subquery.subquery_kind == parser::SubqueryKind::kExists) return {"exists", false};
  if (subquery.subquery_kind == parser::SubqueryKind::kArray) return {"array", false};
  if (subquery.subquery_kind != parser::SubqueryKind::kScalar) return {};
  const parser::SelectStmt* first = subquery.select.get();
  while (first->left != nullptr) first = first->left.get();
  if (!first->values.empty()) return {"column1", false};
  if (first->targets.size() != 1) return {};
  const parser::Target& target = first->targets[0];
  return {target.name.empty() ? DeriveName(*target.expr).text : target.name, false};
}

DerivedName DeriveName(const parser::Expr& e) {
  using parser::ExprKind;
  switch (e.kind) {
    case ExprKind::kColumnRef: {
      const auto& ref = static_cast<const parser::ColumnRef&>(e);
      return ref.name.empty() ? DerivedName() : DerivedName{ref.name.back(), false};
    }
    case ExprKind::kFunction:
      return {static_cast<const parser::FunctionCall&>(e).name.back(), false};
    case ExprKind::kCast: {
      const auto& cast = static_cast<const parser::CastExpr&>(e);
      const DerivedName inner = DeriveName(*cast.arg);
      return inner.weak ? DerivedName{cast.type.names.back()} : inner;
    }
    case ExprKind::kCollate:
      return DeriveName(*static_cast<const parser::CollateExpr&>(e).arg);
    case ExprKind::kField: {
      const auto& field = static_cast<const parser::FieldExpr&>(e);
      return field.star ? DeriveName(*field.arg) : DerivedName{field.name, false};
    }
    case ExprKind::kSubscript:
      return DeriveName(*static_cast<const parser::SubscriptExpr&>(e).arg);
    case ExprKind::kCase: {
      const parser::ExprPtr& otherwise = static_cast<const parser::CaseExpr&>(e).otherwise;
      const DerivedName inner = otherwise == nullptr ? DerivedName() : DeriveName(*otherwise);
      return inner.weak ? DerivedName{"case"} : inner;
    }
    case ExprKind::kCoalesce:
      return {"coalesce", false};
    case ExprKind::kMinMax:
      return {static_cast<const parser::MinMaxExpr&>(e).greatest ? "greatest" : "least", false};
    case ExprKind::kNullIf:
      return {"nullif", false};
    case ExprKind::kArray:
      return {"array", false};
    case ExprKind::kRow:
      return {"row", false};
    case ExprKind::kSubquery:
      return SubqueryName(static_cast<const parser::SubqueryExpr&>(e));
    default:
      return {};
  }
}

}  // namespace

std::string ColumnNameOf(const parser::Expr& expr) {
  return DeriveName(expr).text;
}

}  // namespace borealis::binder
