// Reads, checks and rewrites the rows of a table for DDL.
//
// Each scan records a READ of the whole primary index, so the transaction commits only if no row
// changed since its snapshot. DML that commits later has a READ on the descriptor, and loses.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "writer-node/catalog/row_keys.h"
#include "writer-node/catalog/row_shape.h"
#include "writer-node/ddl/context.h"

namespace borealis::ddl {

// Gets the values of a row by column position.
using RowVisitor = std::function<SqlStatus(const sql::Row&)>;
SqlStatus ForEachRow(Context& c, const TableDescriptor& table, const RowVisitor& visit);
// Does the same within Context::RunAsOwner(), for a `visit` that evaluates expressions.
SqlStatus ForEachRowAs(Context& c, Oid owner, const TableDescriptor& table,
                       const RowVisitor& visit);
SqlResult<bool> HasRows(Context& c, const TableDescriptor& table);

SqlStatus FillIndex(Context& c, const TableDescriptor& table, const IndexDescriptor& index);

// Each fails if a row breaks the rule.
SqlStatus ValidateNotNull(Context& c, const TableDescriptor& table, const ColumnDescriptor& column);
SqlStatus ValidateCheck(Context& c, const TableDescriptor& table,
                        const ConstraintDescriptor& check);
SqlStatus ValidateForeignKey(Context& c, const TableDescriptor& table,
                             const ConstraintDescriptor& key, const TableDescriptor& parent);

// Fails if a row references one in `partition`, which is below the table that the key points at.
SqlStatus ValidateNoReferenceTo(Context& c, const TableDescriptor& table,
                                const ConstraintDescriptor& key, const TableDescriptor& partition);

// Gives one index, or all (none), new ids, under which they are empty. Stores the tables whose
// foreign keys point at them; the caller stores `table`.
SqlStatus RenumberIndexes(Context& c, TableDescriptor* table, IndexId only = IndexId());
// Does the same with the given new ids.
SqlStatus MoveIndexes(Context& c, TableDescriptor* table, const std::map<IndexId, IndexId>& moved);

// Writes rows into a table whose indexes no other transaction can see yet. Borrows its arguments.
class RowLoader {
 public:
  RowLoader(Context& c, const TableDescriptor& table)
      : c_(c), table_(table), codec_(table), shape_(table) {}

  // Checks the row's shape, NOT NULL and the primary key. Supplies the hidden row id if `row`
  // lacks it.
  SqlStatus Add(sql::Row row);
  // Builds the secondary indexes.
  SqlStatus Finish();

 private:
  Context& c_;
  const TableDescriptor& table_;
  const catalog::TableCodec codec_;
  const catalog::RowShape shape_;
};

// The new values of columns, as expressions over the old row.
using NewValues = std::map<ColumnId, sql::ExprPtr>;
// Copies the rows of `old` into new indexes of `table`, which the caller stores. Columns that are
// not in `values` are matched by id.
SqlStatus RewriteTable(Context& c, const TableDescriptor& old, TableDescriptor* table,
                       const NewValues& values = {});

// Adds the schema, table and, unless it is empty, constraint to an error.
SqlStatus AboutTable(SqlStatus error, const TableDescriptor& table, const std::string& constraint);

}  // namespace borealis::ddl
