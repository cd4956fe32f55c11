// The functions that ask about PostgreSQL's files, recovery and transaction ids. Each answers what
// holds for a writer, which has no such files and never pauses its stream.
#include "common/sql/row.h"
#include "common/sql/system/function_support.h"

namespace borealis::sql::sysinfo {
namespace {

SqlStatus NothingToName(CallInfo&, const Datum*, size_t, Datum*) {
  return {};
}

SqlStatus ReplayPause(CallInfo& call, const Datum*, size_t, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  SQL_ASSIGN_OR_RETURN(const auto standby, session->GetSetting("in_hot_standby", true));
  if (standby != "on") return {"55000", "recovery is not in progress"};
  return call.function.result == oid::kBool ? ReturnBool(false, out)
                                            : ReturnText("not paused", out);
}

SqlStatus LastReplayTime(CallInfo& call, const Datum*, size_t, Datum*) {
  SQL_SESSION_OR_RETURN(session);
  SQL_ASSIGN_OR_RETURN(const auto standby, session->GetSetting("in_hot_standby", true));
  return standby == "on" ? FeatureNotSupported("pg_last_xact_replay_timestamp on a reader")
                         : SqlStatus();
}

SqlStatus RelationFilenode(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(const auto rows,
                       catalog->Select("pg_class", "oid", OidOf(a[0]), {"relfilenode"}));
  const int64_t node = rows.empty() ? 0 : std::stoll(rows[0][0].value_or("0"));
  return node == 0 ? SqlStatus() : ReturnInt(node, out);
}

// Gives what a value of variable length takes in a row, with its length.
SqlStatus ColumnSize(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const TypeInfo* const type = FindType(call.args[0]->type);
  if (type != nullptr && type->length > 0) return ReturnInt(type->length, out);
  Bytes stored;
  EncodeDatum(a[0], &stored);
  return ReturnInt(std::ssize(stored) - 1, out);
}

}  // namespace
}  // namespace borealis::sql::sysinfo

namespace borealis::sql {

void RegisterServerFunctions(RegistryBuilder* b) {
  using namespace oid;
  b->Volatile("pg_is_wal_replay_paused", {}, kBool, sysinfo::ReplayPause);
  b->Volatile("pg_get_wal_replay_pause_state", {}, kText, sysinfo::ReplayPause);
  b->Volatile("pg_last_xact_replay_timestamp", {}, kTimestamptz, sysinfo::LastReplayTime);
  b->Volatile("pg_current_logfile", {kText}, kText, sysinfo::NothingToName).defaults = 1;
  b->Stable("pg_relation_filepath", {kRegclass}, kText, sysinfo::NothingToName);
  b->Stable("pg_column_compression", {kAny}, kText, sysinfo::NothingToName);
  b->Stable("pg_relation_filenode", {kRegclass}, kOid, sysinfo::RelationFilenode);
  b->Stable("pg_column_size", {kAny}, kInt4, sysinfo::ColumnSize);
  // Monitors compare an age with the point of wraparound, which no row here ever approaches.
  for (const char* name : {"age", "mxid_age"}) {
    b->Stable(
        name, {kXid}, kInt4, SQL_BODY { return sysinfo::ReturnInt(0, out); });
  }
}

}  // namespace borealis::sql
