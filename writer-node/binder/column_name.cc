// Names the output columns that have no alias.
#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

std::string ColumnNameOf(const parser::Expr& e) {
  using parser::ExprKind;
  switch (e.kind) {
    case ExprKind::kColumnRef: {
      auto& ref = static_cast<const parser::ColumnRef&>(e);
      return ref.name.empty() ? "?column?" : ref.name.back();
    }
    case ExprKind::kFunction:
      return static_cast<const parser::FunctionCall&>(e).name.back();
    case ExprKind::kCast: {
      // The outermost type, unless what is cast has a name of its own.
      auto& cast = static_cast<const parser::CastExpr&>(e);
      const parser::Expr* arg = cast.arg.get();
      while (arg->kind == ExprKind::kCast) {
        arg = static_cast<const parser::CastExpr&>(*arg).arg.get();
      }
      const std::string inner = ColumnNameOf(*arg);
      return inner == "?column?" || arg->kind == ExprKind::kCase ? cast.type.names.back() : inner;
    }
    case ExprKind::kCollate:
      return ColumnNameOf(*static_cast<const parser::CollateExpr&>(e).arg);
    case ExprKind::kField:
      return static_cast<const parser::FieldExpr&>(e).name;
    case ExprKind::kSubscript:
      return ColumnNameOf(*static_cast<const parser::SubscriptExpr&>(e).arg);
    case ExprKind::kCase: {
      auto& c = static_cast<const parser::CaseExpr&>(e);
      const std::string inner = c.otherwise == nullptr ? "?column?" : ColumnNameOf(*c.otherwise);
      return inner == "?column?" ? "case" : inner;
    }
    case ExprKind::kCoalesce:
      return "coalesce";
    case ExprKind::kMinMax:
      return static_cast<const parser::MinMaxExpr&>(e).greatest ? "greatest" : "least";
    case ExprKind::kNullIf:
      return "nullif";
    case ExprKind::kArray:
      return "array";
    case ExprKind::kRow:
      return "row";
    case ExprKind::kSubquery: {
      auto& s = static_cast<const parser::SubqueryExpr&>(e);
      if (s.subquery_kind == parser::SubqueryKind::kExists) return "exists";
      if (s.subquery_kind == parser::SubqueryKind::kArray) return "array";
      if (s.subquery_kind != parser::SubqueryKind::kScalar) return "?column?";
      const parser::SelectStmt* first = s.select.get();
      while (first->left != nullptr) first = first->left.get();
      if (!first->values.empty()) return "column1";
      if (first->targets.size() != 1) return "?column?";
      const parser::Target& target = first->targets[0];
      return target.name.empty() ? ColumnNameOf(*target.expr) : target.name;
    }
    default:
      return "?column?";
  }
}

}  // namespace borealis::binder
