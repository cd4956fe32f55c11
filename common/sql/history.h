// Declares how the functions of the schema `borealis` reach the past.
#pragma once

#include <cstdint>
#include <span>

#include "common/sql/functions.h"

namespace borealis::sql {

class TableCheckAccess;  // table_check.h

// SessionContext::History() returns one. Versions are those of the cluster's commits.
class HistoryAccess {
 public:
  virtual ~HistoryAccess() = default;

  // Returns the version that the running statement reads at.
  virtual SqlResult<int64_t> CurrentVersion() = 0;
  // Returns the version that `when` stands for: a bigint, a timestamptz, or the text of either.
  // Fails with 22023 for the future, and with 72000 for a time that is no longer kept.
  virtual SqlResult<int64_t> VersionOf(TypeOid type, const Datum& when) = 0;
  // Returns the rows that a table had, in the columns that it has today.
  virtual SqlResult<TableFunctionRowsPtr> RowsAsOf(const Type& row_type, int64_t version) = 0;
  // Gives the tables the rows that they had. Returns (table, deleted, updated, inserted) for each.
  virtual SqlResult<TableFunctionRowsPtr> Backtrack(std::span<const Datum> tables,
                                                    int64_t version) = 0;
  // Returns what serves the other functions that read whole tables at one version.
  virtual TableCheckAccess& Checks() = 0;
};

}  // namespace borealis::sql
