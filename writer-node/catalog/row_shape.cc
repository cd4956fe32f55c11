#include "writer-node/catalog/row_shape.h"

#include <string>

#include "common/sql/types.h"

namespace borealis::catalog {

RowShape::RowShape(const TableDescriptor& table) : table_(table) {
  kinds_.reserve(table.columns.size());
  for (const ColumnDescriptor& column : table.columns) {
    const sql::TypeInfo* const type = sql::FindType(column.type());
    kinds_.push_back(type != nullptr ? type->kind : sql::DatumKind::kNull);
  }
}

sql::SqlStatus RowShape::Check(const sql::Row& row) const {
  if (row.size() != kinds_.size()) {
    return sql::InternalError("a row of " + std::to_string(row.size()) +
                              " values does not fit table \"" + table_.name + "\"");
  }
  for (size_t i = 0; i < row.size(); ++i) {
    if (row[i].is_null() || row[i].kind() == kinds_[i]) continue;
    return sql::InternalError("a value does not fit the type of column \"" +
                              table_.columns[i].name + "\" of table \"" + table_.name + "\"");
  }
  return {};
}

}  // namespace borealis::catalog
