// Creates, alters and truncates tables.
#pragma once

#include <vector>

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

SqlStatus CreateTable(Context& c, const parser::CreateTableStmt& statement);
SqlStatus CreateComposite(Context& c, const parser::CreateCompositeStmt& statement);
// Also runs ALTER INDEX, VIEW, SEQUENCE and TYPE with the commands that they share with tables.
SqlStatus AlterTable(Context& c, const parser::AlterTableStmt& statement);
SqlStatus Truncate(Context& c, const parser::TruncateStmt& statement);

// Returns a new relation without columns, which has an id and its initial privileges.
SqlResult<TableDescriptor> NewRelation(Context& c, const Placement& placement,
                                       const std::string& name, RelationKind kind);
SqlStatus SetOnCommit(Context& c, parser::OnCommitAction action, TableDescriptor* table);
// Fails unless an ALTER statement for the kind `named` may change the relation.
SqlStatus CheckAlterKind(const Relation& relation, ObjectKind named);
// Gives the table new, empty indexes, and stores it.
SqlStatus EmptyTable(Context& c, TableId table);

}  // namespace borealis::ddl
