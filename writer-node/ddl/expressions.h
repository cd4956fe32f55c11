// Turns the expressions of a statement into the text that the catalog stores, and binds that text.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "writer-node/binder/bind_ddl.h"
#include "writer-node/ddl/context.h"
#include "writer-node/ddl/references.h"

namespace borealis::ddl {

using binder::RowExprTarget;
using binder::RowExprUse;

struct StoredExpr {
  std::string sql;
  sql::ExprPtr bound;
};

// Checks an expression of the statement for its use, and returns it in stored form.
SqlResult<StoredExpr> StoreExpr(Context& c, const parser::Expr& expr, const RowExprTarget& target);
// Returns the stored form of an expression that the caller has checked, and whose columns may be
// qualified.
SqlResult<std::string> StoreQualifiedExpr(Context& c, const parser::Expr& expr);
// Returns all stored expressions of a table.
std::vector<std::string*> StoredTextsOf(TableDescriptor* table);
// Returns the stored form of a DEFAULT; "" if it is the same as having none.
SqlResult<std::string> StoreDefault(Context& c, const parser::Expr& expr, const std::string& column,
                                    const sql::Type& type);
SqlResult<sql::ExprPtr> BindStored(Context& c, const std::string& text,
                                   const RowExprTarget& target);

// Returns the columns that a bound expression reads, in the order of their first use.
std::vector<ColumnId> ColumnsRead(const sql::Expr& expr, const TableDescriptor& table);
bool ReadsColumn(const std::string& text, const std::string& column);

// Applies `visit` to the references in all stored expressions of an object, and returns whether it
// changed any.
bool RewriteExpressions(TableDescriptor* table, const std::function<void(Reference*)>& visit);
bool RewriteExpressions(TypeDescriptor* type, const std::function<void(Reference*)>& visit);
// Does so for every table and domain of the database, and stores those that change.
SqlStatus RewriteAllExpressions(Context& c, const std::function<void(Reference*)>& visit);

}  // namespace borealis::ddl
