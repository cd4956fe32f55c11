#include "writer-node/catalog/row_keys.h"

#include <algorithm>

namespace borealis::catalog {

IndexCodec::IndexCodec(const TableDescriptor& table, const IndexDescriptor& index)
    : prefix_(wire::MakeKeyPrefix(wire::Keyspace::kUser, table.id, index.id)),
      unique_((index.unique && !index.deferrable) || index.primary),
      nulls_collide_(index.nulls_not_distinct) {
  for (const IndexColumn& column : index.columns) {
    const int position = column.expression_sql.empty() ? table.ColumnPosition(column.column) : -1;
    BOREALIS_CHECK(position >= 0 || !column.expression_sql.empty());
    columns_.push_back({table.KeyType(column), column.descending, column.nulls_first});
    positions_.push_back(position);
  }
  for (uint32_t i = 0; index.covering && i < table.columns.size(); ++i) {
    const ColumnDescriptor& column = table.columns[i];
    if (std::ranges::count(index.included, column.id) == 0) continue;
    included_.push_back({column.id, column.type()});
    included_positions_.push_back(i);
  }
}

bool IndexCodec::CanCollide(const std::vector<sql::Datum>& values) const {
  return nulls_collide_ || std::none_of(values.begin(), values.end(),
                                        [](const sql::Datum& value) { return value.is_null(); });
}

void IndexCodec::AppendColumns(const sql::Datum* row, Bytes* out) const {
  for (size_t i = 0; i < columns_.size(); i++) {
    sql::EncodeKeyColumn(columns_[i], row[positions_[i]], out);
  }
}

Bytes IndexCodec::Key(const sql::Datum* row) const {
  Bytes key = prefix_;
  AppendColumns(row, &key);
  return key;
}

Bytes IndexCodec::KeyOfValues(const std::vector<sql::Datum>& values) const {
  BOREALIS_CHECK(values.size() <= columns_.size());
  Bytes key = prefix_;
  for (size_t i = 0; i < values.size(); i++) sql::EncodeKeyColumn(columns_[i], values[i], &key);
  return key;
}

Status IndexCodec::DecodeColumns(ByteView key, sql::Datum* row) const {
  ByteView rest = wire::KeySuffix(key);
  for (size_t i = 0; i < columns_.size(); i++) {
    RETURN_IF_ERROR(positions_[i] < 0
                        ? sql::SkipKeyColumn(columns_[i], &rest)
                        : sql::DecodeKeyColumn(columns_[i], &rest, &row[positions_[i]]));
  }
  return Status::Ok();
}

Result<ByteView> IndexCodec::AfterColumns(ByteView key) const {
  ByteView rest = wire::KeySuffix(key);
  for (const sql::KeyColumn& column : columns_) {
    RETURN_IF_ERROR(sql::SkipKeyColumn(column, &rest));
  }
  return rest;
}

TableCodec::TableCodec(const TableDescriptor& table)
    : table_(&table), primary_(table, table.primary), row_columns_(RowColumnsOf(table)) {
  for (const IndexDescriptor& index : table.secondary) {
    secondary_.emplace_back(index.id, IndexCodec(table, index));
  }
}

const IndexCodec& TableCodec::index(IndexId id) const {
  if (id == table_->primary.id) return primary_;
  for (const auto& [index, codec] : secondary_) {
    if (index == id) return codec;
  }
  CheckFailed("the table has the index", __FILE__, __LINE__);
}

Bytes TableCodec::EncodeRow(const sql::Datum* row, int32_t stamp) const {
  Bytes out;
  sql::EncodeRow(table_->schema_version, row_columns_, row, &out, stamp);
  return out;
}

IndexEntry TableCodec::Entry(const IndexDescriptor& index, const sql::Datum* row) const {
  const IndexCodec& codec = this->index(index.id);
  std::vector<sql::Datum> values;
  values.reserve(codec.column_count());
  for (const int position : codec.positions()) {
    BOREALIS_CHECK(position >= 0);
    values.push_back(row[position]);
  }
  return EntryOfValues(codec, values, row);
}

IndexEntry TableCodec::EntryOfValues(const IndexCodec& index, const std::vector<sql::Datum>& values,
                                     const sql::Datum* row) const {
  IndexEntry entry;
  entry.key = index.KeyOfValues(values);
  if (index.unique() && index.CanCollide(values)) {
    entry.exclusive = true;
    primary_.AppendColumns(row, &entry.value);
  } else {
    primary_.AppendColumns(row, &entry.key);
  }
  if (index.included().empty()) return entry;
  sql::Row included;
  included.reserve(index.included().size());
  for (const uint32_t position : index.included_positions()) included.push_back(row[position]);
  // Builds and checks compare entries by their bytes, so those must not depend on the schema
  // version.
  sql::EncodeRow(0, index.included(), included.data(), &entry.value);
  return entry;
}

Result<Bytes> TableCodec::RowKeyOf(const IndexCodec& index, ByteView entry_key,
                                   ByteView entry_value) const {
  ASSIGN_OR_RETURN(ByteView suffix, index.AfterColumns(entry_key));
  if (suffix.empty()) suffix = entry_value;
  if (suffix.empty()) {
    return Corruption("table " + table_->name + ": an index entry names no row, key " +
                      ToHex(entry_key));
  }
  Bytes key(primary_.prefix());
  key += suffix;
  return key;
}

std::vector<sql::RowColumn> RowColumnsOf(const TableDescriptor& table) {
  std::vector<sql::RowColumn> columns;
  for (const ColumnDescriptor& column : table.columns) {
    columns.push_back({column.id, column.type(), column.added});
    if (column.missing.empty()) continue;
    ByteReader in(column.missing);
    sql::Datum& missing = columns.back().missing;
    if (!sql::DecodeDatum(&in, &missing).ok()) continue;
    if (sql::BaseType(columns.back().type).oid == sql::oid::kInterval &&
        missing.kind() == sql::DatumKind::kString) {
      missing = sql::Datum::EncodedInterval(Bytes(missing.string_value()));
    }
  }
  return columns;
}

}  // namespace borealis::catalog
