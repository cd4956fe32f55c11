// The index of an exclusion constraint, and the search for rows that conflict.
//
//   key    prefix(index), the columns WITH =, [the range WITH &&], the primary key's columns
//   value  the values of all columns
//
// Rows that agree in the columns WITH = form a *group*; only rows of one group can conflict.
// Whoever checks a group takes an UPDATE lock on its key, which is never written. So of two
// transactions that add to one group, the second sees the first's entries or loses against its
// lock, on whichever writers they run.
//
// If the only other column is a range WITH &&, a group is ordered by it. Among ranges sorted by
// their lower bounds, some two neighbors overlap whenever any two do; and the older rows are
// disjoint, so one of those neighbors is new. It is then enough to compare each new row with its
// neighbors. Any other constraint compares it with its whole group.
#pragma once

#include <optional>
#include <vector>

#include "common/sql/expr.h"
#include "writer-node/catalog/row_keys.h"
#include "writer-node/txn/txn.h"

namespace borealis::catalog {

// Returns the operator of an index column, as a condition over a row of two values. 42883, 42809.
sql::SqlResult<sql::ExprPtr> BindExclusionOperator(const TableDescriptor& table,
                                                   const IndexColumn& column);

// Borrows its arguments. All `values` are those of the index's columns.
class ExclusionIndex {
 public:
  ExclusionIndex(const TableCodec& codec, const IndexDescriptor& index);

  // Returns false for values that conflict with nothing, such as nulls. They get no entry.
  bool CanConflict(const sql::Row& values) const;
  IndexEntry Entry(const sql::Row& values, const sql::Datum* row) const;
  Bytes GroupKey(const sql::Row& values) const;

  // Returns the values of a row that conflicts with `values`. With `stored`, a row of these values
  // was written and is not its own rival; if it is gone again, there is no conflict. `row_keys`
  // gets the rival's key, and that of the row which was taken for the stored one.
  sql::SqlResult<std::optional<sql::Row>> FindRival(txn::Txn* txn, sql::EvalContext* eval,
                                                    const sql::Row& values, bool stored,
                                                    std::vector<Bytes>* row_keys = nullptr);
  // Returns "Key (...)=(...) conflicts with <which>key (...)=(...)."
  std::string DescribeConflict(const sql::Row& values, const sql::Row& rival,
                               std::string_view which, const sql::EvalContext& eval) const;

 private:
  Bytes Position(const sql::Row& values) const;
  sql::SqlResult<bool> Conflict(sql::EvalContext* eval, const sql::Row& a, const sql::Row& b);

  const TableCodec& codec_;
  const IndexDescriptor& index_;
  const IndexCodec& key_;
  std::vector<size_t> others_;           // the columns that are not compared for equality
  bool ordered_ = false;                 // neighbors are enough
  std::vector<sql::ExprPtr> operators_;  // parallel to others_, bound at first use
};

}  // namespace borealis::catalog
