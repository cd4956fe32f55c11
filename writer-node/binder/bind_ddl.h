// Binds the parts of DDL statements: types, expressions over one row, and the queries of views.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "writer-node/binder/binder.h"

namespace borealis::binder {

// Returns the type with the collation that `collation` names, if it is not empty.
sql::SqlResult<sql::Type> BindColumnType(const parser::TypeName& type,
                                         const parser::QualifiedName& collation,
                                         const BindOptions& options);
// Returns null for the default collation.
sql::SqlResult<sql::CollationPtr> BindCollation(const parser::QualifiedName& name,
                                                const BindOptions& options);

enum class RowExprUse : uint8_t {
  kDefault,
  kCheck,
  kDomainCheck,
  kGenerated,
  kIndex,
  kIndexPredicate,
  kUsing,      // of ALTER COLUMN ... TYPE
  kRowFilter,  // of a publication
};

struct RowExprTarget {
  RowExprUse use = RowExprUse::kCheck;
  // The table whose columns the expression may read; a slot is the position of a column.
  const catalog::TableDescriptor* table = nullptr;
  // The column that the value is assigned to, for kDefault, kGenerated and kUsing.
  std::string column = {};
  sql::Type type = {};
};

// Binds an expression and converts it to boolean, or to the column's type, as its use requires.
sql::SqlResult<ExprPtr> BindRowExpr(const parser::Expr& expr, const RowExprTarget& target,
                                    const BindOptions& options);

struct BoundView {
  catalog::ViewDefinition definition;
  std::vector<std::string> column_names;
  std::vector<sql::Type> column_types;
};

// `name_location` is where the view's name stands in options.text.
sql::SqlResult<BoundView> BindViewDefinition(const parser::SelectStmt& query, int name_location,
                                             const BindOptions& options);

}  // namespace borealis::binder
