// Defines publications and replica identities, and tells the change feed of TRUNCATE.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "writer-node/ddl/context.h"
#include "writer-node/ddl/dependencies.h"
#include "writer-node/parser/ast_publication.h"

namespace borealis::ddl {

using catalog::PublicationDescriptor;
using catalog::PublicationMember;

// ---- publications.cc
SqlStatus RunPublicationStatement(Context& c, const parser::PublicationStmt& statement);
std::string PublicationCommandTag(const parser::PublicationStmt& statement);

// ---- publication_members.cc
// The tables that a publication lists by name.
using PublicationMembers = std::map<TableId, PublicationMember>;
PublicationMembers MembersOf(const catalog::CatalogSnapshot& catalog, Oid publication);
// Checks the tables that a statement lists, and returns them with their descendants.
SqlResult<PublicationMembers> DefineMembers(Context& c, const PublicationDescriptor& publication,
                                            const std::vector<parser::PublicationTableDef>& tables);
// Returns the table and, unless it says ONLY, those that inherit from it.
SqlResult<std::vector<TablePtr>> ListedTables(Context& c,
                                              const parser::PublicationTableDef& listed);
// Returns the memberships whose row filter or column list has the column.
std::vector<Dependent> PublicationDependentsOf(const TableDescriptor& table,
                                               const ColumnDescriptor& column);
// Fails with 0A000 if a row filter reads the column.
SqlStatus CheckNotReadByRowFilter(const Context& c, const TableDescriptor& table,
                                  const ColumnDescriptor& column);

// ---- publication_store.cc
// Stores the publication with exactly these members, and gives every table whose changes it treats
// differently from here on a new descriptor.
SqlStatus StorePublication(Context& c, PublicationDescriptor* publication,
                           const PublicationMembers& members);
SqlStatus RemovePublication(Context& c, Oid publication);
// Takes a schema that is being dropped out of all publications.
SqlStatus UnpublishSchema(Context& c, Oid schema);
SqlStatus PublishTruncate(Context& c, const std::vector<TablePtr>& tables, bool cascade,
                          bool restart_identity);

// ---- replica_identity.cc
SqlStatus SetReplicaIdentity(Context& c, TableDescriptor* table,
                             const parser::AlterCommand& command);

}  // namespace borealis::ddl
