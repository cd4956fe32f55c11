// Defines the relations that a query makes: views, materialized views and CREATE TABLE AS.
#pragma once

#include <string>

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

SqlStatus CreateView(Context& c, const parser::CreateViewStmt& statement);
// Sets *tag to "SELECT <rows>" if it ran the query.
SqlStatus CreateTableAs(Context& c, const parser::CreateTableAsStmt& statement, std::string* tag);
SqlStatus RefreshView(Context& c, const parser::RefreshViewStmt& statement);

}  // namespace borealis::ddl
