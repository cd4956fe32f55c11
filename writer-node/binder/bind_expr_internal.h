// What the files that bind expressions share. Private to them.
#pragma once

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "writer-node/binder/bind_expr.h"

namespace borealis::binder {

// Returns the expression, at `location` unless it has one. An error is at the argument that caused
// it if that is known, else at `location`.
ExprPtr Built(sql::SqlResult<ExprPtr> result, int location);

// Returns the hooks for a new untyped literal or parameter.
std::weak_ptr<const sql::BinderHooks> HooksOf(Binder& binder);

// Binds "left op right", either of which may be a row constructor, and the right a sub-select.
ExprPtr BindComparison(Binder& binder, std::string_view op, const parser::Expr& left,
                       const parser::Expr& right, Scope* scope, Clause clause, int location);
ExprPtr BindDistinct(Binder& binder, const parser::DistinctExpr& expr, Scope* scope, Clause clause);
// Binds the fields of ROW(...), with stars expanded.
std::vector<ExprPtr> BindRowFields(Binder& binder, const parser::Expr& row, Scope* scope,
                                   Clause clause);
// Returns the position of a field; none if the type has no such field.
std::optional<size_t> FieldPosition(const sql::Type& type, const std::string& name);
ExprPtr BindWholeRow(Binder& binder, const ScopeRelation& relation, int location);
ExprPtr BindSubscript(Binder& binder, const parser::SubscriptExpr& expr, Scope* scope,
                      Clause clause);
// Binds ARRAY[...]. With a `type`, the elements are cast to its element type.
ExprPtr BindArray(Binder& binder, const parser::ArrayExpr& array, const sql::Type* type,
                  Scope* scope, Clause clause);

}  // namespace borealis::binder
