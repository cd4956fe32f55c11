// Defines indexes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

// Returns the index that the statement asks for, without a name or an id.
SqlResult<IndexDescriptor> DescribeIndex(Context& c, const TableDescriptor& table,
                                         const parser::CreateIndexStmt& statement);
SqlStatus CreateIndex(Context& c, const parser::CreateIndexStmt& statement);
SqlStatus Reindex(Context& c, const parser::ReindexStmt& statement);

SqlResult<TablePtr> OpenTableToIndex(Context& c, const parser::CreateIndexStmt& statement);
// Returns the statement's index, without an id; none, with a notice, if IF NOT EXISTS applies.
SqlResult<std::optional<IndexDescriptor>> DefineIndex(Context& c, const TableDescriptor& table,
                                                      const parser::CreateIndexStmt& statement);

// Returns the table's index with that id, which must exist.
IndexDescriptor* MutableIndex(TableDescriptor* table, IndexId index);
IndexId NextIndexId(TableDescriptor* table);
// Makes the index a covering one if it can be. Requires that it has no entries yet.
SqlStatus ChooseEntryFormat(Context& c, IndexDescriptor* index);
// Returns a name that no relation has, nor an index or constraint of `table`, which may be newer
// than the catalog. `label` is "idx", "key", "pkey" or "excl".
std::string ChooseIndexName(const Context& c, const TableDescriptor& table,
                            const IndexDescriptor& index, std::string_view label);
// Returns whether the index has the column as a key, includes it, or reads it in an expression.
bool IndexUsesColumn(const IndexDescriptor& index, const ColumnDescriptor& column);
// Binds the index's expressions again for their types, and checks that it can have its keys.
SqlStatus ResolveIndexTypes(Context& c, const TableDescriptor& table, IndexDescriptor* index);

// Makes the hidden row id the primary index of a table.
void AddRowId(TableDescriptor* table);

}  // namespace borealis::ddl
