// Parts of expression binding that the binders of statements use. Private to this module.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

// Returns the type of that OID, with its definition if it is user-defined, ready for use.
sql::Type TypeOfOid(Binder& binder, sql::TypeOid oid, int32_t typmod = -1);
// Binds the constraints of the domains in a type, which conversions to it need at run time.
// ResolveType() and NoteTable() have done so for what they have seen.
void PrepareType(Binder& binder, const sql::Type& type);
// Looks a collation up along the search path: 42704. "default" gives null.
sql::CollationPtr ResolveCollation(Binder& binder, const parser::QualifiedName& name, int location);

// Returns the schemas in which to look for the last part of `name`.
std::vector<std::string> SchemasToSearch(Binder& binder, const parser::QualifiedName& name,
                                         int location);

// Refuses DISTINCT, FILTER and their like in the call of a plain function that `exists`.
void RejectAggregateSyntax(const parser::FunctionCall& call, const std::string& name, bool exists);
void CheckArgumentNames(const parser::FunctionCall& call);

// Binds the arguments of a call of a function that is no aggregate, resolves it, and returns the
// arguments in *args as ResolveCall() does.
sql::ResolvedFunction BindCallArguments(Binder& binder, const parser::FunctionCall& call,
                                        const std::string& name, Scope* scope, Clause clause,
                                        std::vector<ExprPtr>* args);

// Returns `container`, the old value of `column`, with the part that `path` names replaced by
// `value`: SET a[1].f = value. The result has the container's type.
ExprPtr BindAssignment(Binder& binder, ExprPtr container, const std::string& column,
                       std::span<const parser::Indirection> path, ExprPtr value, Scope* scope,
                       Clause clause, int location);

// Binds a sub-select that yields one row of `width` columns, as a record.
ExprPtr BindRowSubquery(Binder& binder, const parser::SubqueryExpr& expr, size_t width,
                        Scope* scope, Clause clause);

// If `expr` is "*", "t.*" or "(x).*", appends its columns and returns true.
bool ExpandStarExpr(Binder& binder, const parser::Expr& expr, Scope* scope, Clause clause,
                    std::vector<OutputColumn>* out);

// Fails with 42501 if the schema is the temporary one of another session.
void CheckTemporarySchema(Binder& binder, const std::string& schema, int location);

}  // namespace borealis::binder
