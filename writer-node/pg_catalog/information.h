// What the views of information_schema share. Internal to this module.
#pragma once

#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {

// Returns whether the standard's views list the relation: a table or view, and not a temporary one
// of another session.
inline bool IsStandardTable(const RowMaker& rows, const TableDescriptor& table) {
  if (table.kind != RelationKind::kTable && table.kind != RelationKind::kView) return false;
  return !rows.Skips("table_schema", table.schema) &&
         !rows.IsOtherTemporarySchema(table.schema_oid);
}

// Returns whether the user owns the relation or holds one of these privileges on any part of it.
inline bool MaySee(const RowMaker& rows, const TableDescriptor& table,
                   std::string_view letters = "rawdDxt") {
  return rows.ActsAs(table.owner) ||
         rows.Holds(sql::ObjectClass::kRelation, table.oid, letters, -1);
}

inline bool MaySeeColumn(const RowMaker& rows, const TableDescriptor& table, ColumnId column) {
  return rows.ActsAs(table.owner) ||
         rows.Holds(sql::ObjectClass::kRelation, table.oid, "rawx", table.AttNum(column));
}

}  // namespace borealis::catalog
