#include "writer-node/executor/index_keys.h"

namespace borealis::executor {

IndexKeys::IndexKeys(const catalog::TableCodec& table, const catalog::IndexCodec& index,
                     const std::vector<bool>& needed)
    : table_(table), index_(index) {
  const auto is_needed = [&needed](size_t slot) {
    return needed.empty() || (slot < needed.size() && needed[slot]);
  };
  const auto list = [&is_needed](const catalog::IndexCodec& of, std::vector<Column>* out) {
    out->reserve(of.column_count());
    for (size_t i = 0; i < of.column_count(); ++i) {
      const auto slot = static_cast<size_t>(of.positions()[i]);
      const bool stored = is_needed(slot) && sql::IsKeyDecodable(of.columns()[i].type);
      out->push_back({sql::KeyColumnCodec(&of.columns()[i]), stored ? of.positions()[i] : -1});
    }
  };
  list(index, &columns_);
  if (&index != &table.primary()) list(table.primary(), &primary_columns_);
  while (!primary_columns_.empty() && primary_columns_.back().slot < 0) primary_columns_.pop_back();
  std::vector<sql::RowColumn> included;
  std::vector<uint32_t> slots;
  for (size_t i = 0; i < index.included().size(); ++i) {
    if (!is_needed(index.included_positions()[i])) continue;
    included.push_back(index.included()[i]);
    slots.push_back(index.included_positions()[i]);
  }
  if (!included.empty()) included_ = sql::RowDecoder(included, slots);
}

SqlStatus IndexKeys::Damaged(ByteView key) const {
  return SqlStatus("XX001", "damaged index entry in table \"" + table_.table().name + "\"")
      .WithDetail("The entry's key is " + ToHex(key) + ".");
}

void IndexKeys::Encode(std::span<const Datum> values, Bytes* key) const {
  key->assign(index_.prefix());
  for (size_t i = 0; i < values.size(); ++i) columns_[i].codec.Append(values[i], key);
}

SqlResult<ByteView> IndexKeys::Prefix(ByteView key, size_t columns) const {
  ByteView rest = wire::KeySuffix(key);
  for (size_t i = 0; i < columns; ++i) {
    if (!columns_[i].codec.Read(&rest, nullptr)) return Damaged(key);
  }
  return key.substr(0, key.size() - rest.size());
}

SqlStatus IndexKeys::Decode(const txn::RowView& entry, Datum* row) const {
  ByteView rest = wire::KeySuffix(entry.key);
  for (const Column& column : columns_) {
    if (!column.codec.Read(&rest, column.slot < 0 ? nullptr : row + column.slot)) {
      return Damaged(entry.key);
    }
  }
  if (rest.empty()) rest = entry.value;
  for (const Column& column : primary_columns_) {
    if (!column.codec.Read(&rest, column.slot < 0 ? nullptr : row + column.slot)) {
      return Damaged(entry.key);
    }
  }
  // These come last: a column may be in the key too, which need not keep its exact value.
  if (included_.wanted() > 0 && !included_.Decode(entry.value, row).ok()) return Damaged(entry.key);
  return {};
}

SqlStatus IndexKeys::RowKey(const txn::RowView& entry, Bytes* key) const {
  SQL_ASSIGN_OR_RETURN(const ByteView own, Prefix(entry.key, columns_.size()));
  const ByteView columns =
      own.size() < entry.key.size() ? entry.key.substr(own.size()) : entry.value;
  if (columns.empty()) return Damaged(entry.key);
  key->assign(table_.primary().prefix());
  key->append(columns);
  return {};
}

}  // namespace borealis::executor
