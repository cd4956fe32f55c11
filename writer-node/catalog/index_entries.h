// Computes the entries of secondary indexes, expression and partial indexes included.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/sql/expr.h"
#include "writer-node/catalog/row_keys.h"
#include "writer-node/txn/txn.h"

namespace borealis::catalog {

// The bound expressions of an index. Their column slots are positions in the table's row.
struct IndexExpressions {
  std::vector<sql::ExprPtr> keys;  // by index column, null for a table column; or empty
  sql::ExprPtr predicate;          // null unless the index is partial
};

// Returns whether the index has one entry a row, in the order of its columns (row_keys.h).
inline bool HasEntries(const IndexDescriptor& index) {
  return (index.method == "btree" || index.method == "hash") && !index.is_exclusion();
}
// Returns false for a BRIN index, which is only recorded in the catalog.
inline bool IsStored(const IndexDescriptor& index) {
  return index.method != "brin";
}
// Returns whether the index has the entries of inverted_index.h.
inline bool IsInverted(const IndexDescriptor& index) {
  return IsStored(index) && !HasEntries(index) && !index.is_exclusion();
}

// Returns the values of the index's columns for a row, or none if a partial index omits the row.
sql::SqlResult<std::optional<sql::Row>> IndexValues(const IndexCodec& index,
                                                    const IndexExpressions& expressions,
                                                    sql::EvalContext* eval, const sql::Datum* row);

// Returns the row's entries in an index of any kind, sorted. 54000 if a key is too long.
sql::SqlResult<std::vector<IndexEntry>> EntriesOf(const TableCodec& codec,
                                                  const IndexDescriptor& index,
                                                  const IndexExpressions& expressions,
                                                  sql::EvalContext* eval, const sql::Datum* row);
// Returns the row's entry, or none if the index omits the row or is inverted.
sql::SqlResult<std::optional<IndexEntry>> EntryOf(const TableCodec& codec,
                                                  const IndexDescriptor& index,
                                                  const IndexExpressions& expressions,
                                                  sql::EvalContext* eval, const sql::Datum* row);

// Fails with 54000 if the key is longer than storage allows.
sql::SqlStatus CheckKeyLength(const IndexDescriptor& index, ByteView key);

// Returns "Key (a, lower(b))=(1, x)" for values of the index's columns.
std::string DescribeIndexValues(const TableDescriptor& table, const IndexDescriptor& index,
                                const sql::Row& values, const sql::EvalContext& eval);

// Returns whether privileges or policies hide some of the table's rows from the current role.
bool HidesRows(const TableDescriptor& table, const sql::EvalContext& eval);
// Returns the error 23505 of a unique index that cannot be built.
sql::SqlStatus DuplicatedKey(const TableDescriptor& table, const IndexDescriptor& index,
                             const sql::Row& values, const sql::EvalContext& eval);

// Writes the entries of a secondary index that no other transaction can see yet, and records a READ
// of the whole table. Fails with 23505 if a unique index would hold duplicates. If txn->failure()
// is set afterwards, it describes the error better than the result does.
sql::SqlStatus BuildIndex(txn::Txn* txn, const TableDescriptor& table, const IndexDescriptor& index,
                          const IndexExpressions& expressions, sql::EvalContext* eval);

}  // namespace borealis::catalog
