// Checks that a row fits its table before it is stored.
//
// Rows are encoded by position and without their types. One that was computed for another version
// of the table would be stored with shifted or unreadable values, so this is the last defence
// against a definition that was used without its lock.
#pragma once

#include <vector>

#include "common/sql/datum.h"
#include "common/sql/error.h"
#include "writer-node/catalog/descriptors.h"

namespace borealis::catalog {

class RowShape {
 public:
  // Borrows the table.
  explicit RowShape(const TableDescriptor& table);

  // Fails with XX000 unless the row has a value of the right kind, or null, for each column.
  // Fails with 54000 if it is sure to be too long.
  sql::SqlStatus Check(const sql::Row& row) const;

 private:
  const TableDescriptor& table_;
  std::vector<sql::DatumKind> kinds_;
};

}  // namespace borealis::catalog
