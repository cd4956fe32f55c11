// Defines views, and expands them in FROM. catalog/view_definition.h describes how they are stored.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "writer-node/binder/binder.h"
#include "writer-node/catalog/view_definition.h"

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
// `privileges` are those with which the statement uses the view.
QueryPtr ExpandView(Binder& binder, const catalog::TableDescriptor& view,
                    uint32_t privileges = kNeedsSelect);

// Binds the stored condition of a policy over a row of its table. Its sub-selects need the
// privileges of `role`, or of the current role if that is 0. Throws BindFailure.
sql::ExprPtr BindStoredCondition(Binder& binder, const std::string& stored,
                                 const catalog::TablePtr& table,
                                 const std::vector<BoundColumn>& row, catalog::Oid role);

// Returns a view as an item of FROM. Defined in bind_from.cc.
FromPtr ViewAsFrom(Binder& binder, const catalog::TablePtr& view, const std::string& alias);

// Returns whether a Boolean option, such as security_barrier, is set.
bool HasViewOption(const catalog::TableDescriptor& view, std::string_view name);
// Fails with 55000 if a table of the past lacks a column that a view or policy of today uses.
void CheckPinnedColumns(const Binder& binder, const catalog::TableDescriptor& table,
                        const catalog::PinnedRelation& pinned);

}  // namespace borealis::binder
