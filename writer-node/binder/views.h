// Defines views, and expands them in FROM. catalog/view_definition.h describes how they are stored.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "writer-node/binder/binder.h"

namespace borealis::binder {

class Binder;

struct ViewDependency {
  catalog::Oid relation = 0;  // a table, view or sequence
  std::vector<ColumnId> columns = {};
};

struct DefinedView {
  std::string definition;
  std::vector<BoundColumn> columns;
  std::vector<ViewDependency> relations;
  std::vector<sql::TypeOid> types;
};

// Binds the query of CREATE [MATERIALIZED] VIEW. `name_location` is that of the view's name in the
// binder's text. Requires a binder that has bound nothing else. Throws BindFailure.
DefinedView DefineView(Binder& binder, const parser::SelectStmt& query, int name_location);

// Binds the stored query of a view or materialized view as a statement.
sql::SqlResult<std::unique_ptr<Statement>> BindViewQuery(const catalog::TableDescriptor& view,
                                                         const BindOptions& options);

// Binds the stored query of a view within the binder's statement. Throws BindFailure.
QueryPtr ExpandView(Binder& binder, const catalog::TableDescriptor& view);

}  // namespace borealis::binder
