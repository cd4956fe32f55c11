#include "writer-node/catalog/row_shape.h"

#include <string>

#include "common/sql/types.h"

namespace borealis::catalog {
namespace {

constexpr size_t kRowBytesMax = 64u << 20;  // as txn::Txn allows

// Returns the bytes of the strings in the values, which is less than they take when encoded.
size_t StringBytesOf(const std::vector<sql::Datum>& values) {
  size_t bytes = 0;
  for (size_t i = 0; i < values.size() && bytes <= kRowBytesMax; ++i) {
    const sql::Datum& value = values[i];
    if (value.kind() == sql::DatumKind::kString) bytes += value.string_value().size();
    if (value.kind() == sql::DatumKind::kArray)
      bytes += StringBytesOf(value.array_value().elements);
    if (value.kind() == sql::DatumKind::kRecord)
      bytes += StringBytesOf(value.record_value().fields);
  }
  return bytes;
}

}  // namespace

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
  // Values may share their bytes, so encoding could take far more memory than the row does.
  if (StringBytesOf(row) > kRowBytesMax) return {"54000", "a row is longer than 64 MiB"};
  return {};
}

}  // namespace borealis::catalog
