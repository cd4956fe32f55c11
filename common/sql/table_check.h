// Declares how borealis.check_table and the extension amcheck reach the stored rows.
#pragma once

#include <cstdint>

#include "common/sql/functions.h"

namespace borealis::sql {

struct IndexCheckCall {
  uint32_t index = 0;
  uint32_t routine = 0;  // the extension's function that was called; 0 if it was bypassed
  bool all_rows_indexed = false;
  bool blocks_writers = false;
};

// HistoryAccess::Checks() returns one.
class TableCheckAccess {
 public:
  virtual ~TableCheckAccess() = default;

  // Returns (relation, problem, object, key, detail) for each problem of the table.
  virtual SqlResult<TableFunctionRowsPtr> CheckTable(uint32_t table) = 0;
  // Fails with XX001 if a row is damaged or not indexed, and with XX002 for a wrong entry.
  virtual SqlStatus CheckIndex(const IndexCheckCall& call) = 0;
};

// Returns whether the function is one of amcheck's, which run the code of index expressions.
bool IsIndexCheck(const Function& function);

}  // namespace borealis::sql
