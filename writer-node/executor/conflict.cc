// What a failed transaction means to a client.
#include <algorithm>

#include "common/locks/certified.h"
#include "common/sql/io.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/executor/executor.h"
#include "writer-node/executor/state.h"
#include "writer-node/spill/temp_file.h"

namespace borealis::executor {

namespace {

// A bound of a range, as the first columns of the index. The end of "all keys that begin so" is the
// next possible key (wire::PrefixEnd), which often is no encoding of anything: the key before it
// is named then, and belongs to the range.
std::string DescribeEnd(const catalog::TableDescriptor& table, IndexId index, const Bytes& end) {
  if (wire::KeySuffix(end).empty() || wire::ParseKeyPrefix(end)->index != index) return " on";
  std::string key = DescribeKey(table, index, end);
  if (key.starts_with("(")) return " to before " + key;
  Bytes last = end;
  last.back() = static_cast<char>(static_cast<uint8_t>(last.back()) - 1);
  return " through " + DescribeKey(table, index, last);
}

std::string DescribeRange(const catalog::TableDescriptor& table, const txn::ConflictInfo& range) {
  const IndexId index = range.prefix.index;
  const bool from_start = wire::KeySuffix(range.key).empty();
  const std::string end = DescribeEnd(table, index, range.end);
  if (from_start) return end == " on" ? "all of them" : "from the first key" + end;
  std::string start = DescribeKey(table, index, range.key);
  if (start.starts_with("(")) return "from key " + start + end;
  Bytes before = range.key;
  before.back() = static_cast<char>(static_cast<uint8_t>(before.back()) - 1);
  return "after key " + DescribeKey(table, index, before) + end;
}

// What lost was a read: of a serializable transaction's rows, or of a definition.
bool LostRead(const txn::ConflictInfo& conflict) {
  return conflict.mine == wire::AccessKind::kRead &&
         conflict.prefix.keyspace == wire::Keyspace::kUser;
}

std::string LockedTableName(const txn::ConflictInfo& conflict,
                            const catalog::CatalogSnapshot* snapshot) {
  const auto table = snapshot != nullptr ? snapshot->FindTable(conflict.prefix.table) : nullptr;
  return table != nullptr ? "\"" + table->name + "\""
                          : std::to_string(conflict.prefix.table.value());
}

SqlStatus Deadlock(const txn::Txn& txn, const catalog::CatalogSnapshot* snapshot) {
  SqlStatus error = SqlStatus("40P01", "deadlock detected").WithHint("Run the transaction again.");
  if (!txn.conflict() || txn.conflict()->cycle.empty()) {
    return std::move(error).WithDetail("Sessions of this writer wait for each other's row locks.");
  }
  const txn::ConflictInfo& wait = *txn.conflict();
  std::string detail;
  for (size_t i = 0; i < wait.cycle.size(); ++i) {
    detail += (i > 0 ? "\nProcess " : "Process ") + std::to_string(wait.cycle[i]);
    if (i == 0) {
      detail += " waits for " + std::string(wire::LockKindName(wait.lock)) + " on " +
                (wire::IsRowLock(wait.lock) ? "a row of " : "") + "relation " +
                LockedTableName(wait, snapshot) + ";";
    }
    detail += (i == 0 ? " blocked by process " : " is blocked by process ") +
              std::to_string(wait.cycle[(i + 1) % wait.cycle.size()]) + ".";
  }
  return std::move(error).WithDetail(detail);
}

SqlStatus Serialization(const Status& status, const txn::Txn& txn,
                        const catalog::CatalogSnapshot* snapshot, catalog::Oid reader) {
  SqlStatus error("40001", "could not serialize access due to concurrent update");
  error.set_hint("Run the transaction again.");
  const auto& conflict = txn.conflict();
  if (!conflict.has_value()) {
    if (!status.message().empty()) error.set_detail(status.message());
    return error;
  }
  if (conflict->prefix.keyspace == wire::Keyspace::kUser && locks::IsLockMarker(conflict->key)) {
    return std::move(error).WithDetail(
        "Table " + LockedTableName(*conflict, snapshot) +
        " was locked or its definition was changed by another transaction.");
  }
  if (LostRead(*conflict)) {
    error = SqlStatus(
        "40001", "could not serialize access due to read/write dependencies among transactions");
    error.set_hint("Run the transaction again.");
  }
  if (!conflict->winner) {
    error.set_hint(
        "There may have been no conflict: more was written while this transaction ran than the "
        "storage members keep track of. Run it again, in smaller parts if it is large, and not "
        "beside another bulk change of the same table.");
  }
  std::string who =
      conflict->winner_writer.empty()
          ? (conflict->winner ? "a writer whose name is not known" : "an earlier writer")
          : "writer " + conflict->winner_writer;
  catalog::TablePtr table =
      snapshot != nullptr && conflict->prefix.keyspace == wire::Keyspace::kUser
          ? snapshot->FindTable(conflict->prefix.table)
          : nullptr;
  if (table == nullptr) {
    error.set_detail(conflict->prefix.keyspace == wire::Keyspace::kSystem
                         ? "The definition of a table or another catalog object was changed by " +
                               who + "."
                         : "A row was changed by " + who + ".");
    return error;
  }
  error.mutable_error().schema_name = table->schema;
  error.mutable_error().table_name = table->name;
  if (!MayReadKeys(*snapshot, reader, *table, conflict->prefix.index))
    return std::move(error).WithDetail("A row of table \"" + table->name + "\" was changed by " +
                                       who + ".");
  error.set_detail(conflict->range
                       ? "Rows of table \"" + table->name + "\" that were read, " +
                             DescribeRange(*table, *conflict) + ": changed by " + who + "."
                       : "Table \"" + table->name + "\", key " +
                             DescribeKey(*table, conflict->prefix.index, conflict->key) +
                             ": changed by " + who + ".");
  return error;
}

}  // namespace

bool MayReadKeys(const catalog::CatalogSnapshot& snapshot, catalog::Oid role,
                 const catalog::TableDescriptor& table, IndexId index) {
  const catalog::RoleAccess access(snapshot, role);
  if (access.superuser()) return true;
  if (catalog::HasRowSecurityOver(snapshot, table)) return false;
  const auto reads_all = [&](const catalog::TableDescriptor& each) {
    return (access.On(each) & catalog::kSelectPrivilege) != 0;
  };
  if (reads_all(table)) return true;
  for (const catalog::TablePtr& above : catalog::PartitionAncestorsOf(snapshot, table)) {
    if (reads_all(*above)) return true;
  }
  const catalog::IndexDescriptor* descriptor = table.FindIndex(index);
  return descriptor != nullptr &&
         std::ranges::all_of(descriptor->columns, [&](const catalog::IndexColumn& part) {
           const catalog::ColumnDescriptor* column = table.FindColumn(part.column);
           return column != nullptr && (access.On(table, *column) & catalog::kSelectPrivilege) != 0;
         });
}

std::string DescribeKey(const catalog::TableDescriptor& table, IndexId index, ByteView key) {
  const catalog::IndexDescriptor* descriptor = table.FindIndex(index);
  if (descriptor == nullptr) return ToHex(key);
  std::string names, values;
  ByteView rest = wire::KeySuffix(key);
  for (const catalog::IndexColumn& column : descriptor->columns) {
    const catalog::ColumnDescriptor* definition = table.FindColumn(column.column);
    if (definition == nullptr && column.expression_sql.empty()) return ToHex(key);
    const sql::Type type = table.KeyType(column);
    sql::Datum value;
    if (rest.empty()) break;  // the start of a range may name the first columns only
    if (!sql::DecodeKeyColumn({type, column.descending, column.nulls_first}, &rest, &value).ok()) {
      return ToHex(key);
    }
    if (!names.empty()) names += ", ", values += ", ";
    names += definition == nullptr ? column.expression_sql
             : definition->hidden  ? "row id"
                                   : definition->name;
    if (!sql::IsKeyDecodable(type)) {
      values += "?";
    } else {
      values += value.is_null() ? "null" : sql::ToText(type, value);
    }
  }
  return "(" + names + ")=(" + values + ")";
}

sql::SqlStatus FromTxn(const Status& status, const txn::Txn& txn,
                       const catalog::CatalogSnapshot* snapshot, catalog::Oid reader) {
  if (status.ok()) return {};
  switch (txn.failure()) {
    case txn::FailureKind::kSerialization:
    case txn::FailureKind::kStaleStatement:
      return Serialization(status, txn, snapshot, reader);
    case txn::FailureKind::kDeadlock:
      return Deadlock(txn, snapshot);
    case txn::FailureKind::kLockNotAvailable:
      return SqlStatus("55P03",
                       txn.conflict() && txn.conflict()->refused
                           ? status.message() + " " + LockedTableName(*txn.conflict(), snapshot)
                           : status.message());
    case txn::FailureKind::kTooLarge:
      return SqlStatus("54000", status.message())
          .WithHint(
              "Raise borealis.transaction_bytes_max, or write the rows in several transactions. "
              "One row has at most 64 MiB.");
    case txn::FailureKind::kReadOnly:
      return SqlStatus("25006", status.message());
    case txn::FailureKind::kCancelled:
      return SqlStatus("57014", "canceling statement due to user request");
    case txn::FailureKind::kNone:
      break;
  }
  if (status.code() == Code::kConflict) return Serialization(status, txn, snapshot, reader);
  if (spill::IsOverQuota(status)) return {"53400", status.message()};
  return sql::FromStatus(status);
}

}  // namespace borealis::executor
