// The functions on replication slots, publications and feed positions.
#include "common/sql/functions_internal.h"
#include "common/sql/replication.h"

namespace borealis::sql {
namespace {

SqlResult<ReplicationAccess*> ReplicationOf(const EvalContext& context) {
  ReplicationAccess* access = context.session == nullptr ? nullptr : context.session->Replication();
  if (access == nullptr) return FeatureNotSupported("logical replication here");
  return access;
}

SqlStatus CurrentWalLsn(CallInfo& call, const Datum*, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(ReplicationAccess* const access, ReplicationOf(call.context));
  SQL_ASSIGN_OR_RETURN(const uint64_t lsn, access->CurrentLsn());
  *out = LsnDatum(lsn);
  return {};
}

// A read-only endpoint plays a standby that is never behind. Elsewhere the answer is null.
SqlStatus LastReplayedLsn(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  SQL_ASSIGN_OR_RETURN(const auto standby, session->GetSetting("in_hot_standby", true));
  return standby == "on" ? CurrentWalLsn(call, a, n, out) : SqlStatus();
}

Datum SlotAndLsn(const Datum& name, uint64_t lsn) {
  return Datum::Record(nullptr, {name, LsnDatum(lsn)});
}

SqlStatus CreateLogicalSlot(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(ReplicationAccess* const access, ReplicationOf(call.context));
  SQL_ASSIGN_OR_RETURN(
      const uint64_t lsn,
      access->CreateSlot({std::string(a[0].string_value()), std::string(a[1].string_value()),
                          a[2].bool_value(), a[3].bool_value()}));
  *out = SlotAndLsn(a[0], lsn);
  return {};
}

SqlStatus AdvanceLogicalSlot(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(ReplicationAccess* const access, ReplicationOf(call.context));
  SQL_ASSIGN_OR_RETURN(const uint64_t lsn,
                       access->AdvanceSlot(std::string(a[0].string_value()), LsnValue(a[1])));
  *out = SlotAndLsn(a[0], lsn);
  return {};
}

SqlStatus DropLogicalSlot(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(ReplicationAccess* const access, ReplicationOf(call.context));
  *out = Datum::String("");
  return access->DropSlot(std::string(a[0].string_value()));
}

// The arguments after the third are the plugin's options: a name, its value, the next name.
SqlResult<TableFunctionRowsPtr> OpenSlotChanges(TableCall& call) {
  SQL_ASSIGN_OR_RETURN(ReplicationAccess* const access, ReplicationOf(call.context));
  const std::vector<Datum>& args = call.args;
  if (args[0].is_null()) return SqlStatus("22004", "slot name must not be null");
  ChangesRequest request{std::string(args[0].string_value())};
  if (!args[1].is_null()) request.up_to_lsn = LsnValue(args[1]);
  if (!args[2].is_null()) request.up_to_changes = args[2].int_value();
  std::vector<Datum> words(args.begin() + 3, args.end());
  if (words.size() == 1 && words[0].kind() == DatumKind::kArray) {
    words = std::vector<Datum>(words[0].array_value().elements);
  }
  for (const Datum& word : words) {
    if (word.is_null()) return SqlStatus("0A000", "array must not contain nulls");
  }
  if (words.size() % 2 != 0) return SqlStatus("0A000", "array must have even number of elements");
  for (size_t i = 0; i < words.size(); i += 2) {
    request.options.emplace_back(words[i].string_value(), words[i + 1].string_value());
  }
  request.consume = call.function.name.find("_get_") != std::string_view::npos;
  request.as_text = call.function.name.find("_binary_") == std::string_view::npos;
  return access->Changes(request);
}

void AddSlotChanges(RegistryBuilder* b, std::string_view name, TypeOid data) {
  using namespace oid;
  for (const bool with_options : {false, true}) {
    Function& f = b->Table(name, {kName, kPgLsn, kInt4},
                           {{"lsn", kPgLsn}, {"xid", kXid}, {"data", data}}, OpenSlotChanges);
    if (with_options) f.args.push_back(kText);
    f.variadic = with_options;
    f.strict = false;
    f.volatility = Volatility::kVolatile;
  }
}

}  // namespace

Datum LsnDatum(uint64_t lsn) {
  Bytes bytes;
  PutU64BE(&bytes, lsn);
  return Datum::String(bytes);
}

uint64_t LsnValue(const Datum& lsn) {
  return ByteReader(lsn.string_value()).U64BE();
}

void RegisterReplicationFunctions(RegistryBuilder* b) {
  using namespace oid;
  for (const char* name :
       {"pg_current_wal_lsn", "pg_current_wal_flush_lsn", "pg_current_wal_insert_lsn"}) {
    b->Volatile(name, {}, kPgLsn, CurrentWalLsn);
  }
  for (const char* name : {"pg_last_wal_receive_lsn", "pg_last_wal_replay_lsn"}) {
    b->Volatile(name, {}, kPgLsn, LastReplayedLsn);
  }
  Function& create = b->Volatile("pg_create_logical_replication_slot", {kName, kName, kBool, kBool},
                                 kRecord, CreateLogicalSlot);
  create.arg_names = {"slot_name", "plugin", "temporary", "twophase"};
  create.default_values = {"false", "false"};
  create.columns = {{"slot_name", kName}, {"lsn", kPgLsn}};
  Function& advance =
      b->Volatile("pg_replication_slot_advance", {kName, kPgLsn}, kRecord, AdvanceLogicalSlot);
  advance.arg_names = {"slot_name", "upto_lsn"};
  advance.columns = {{"slot_name", kName}, {"end_lsn", kPgLsn}};
  b->Volatile("pg_drop_replication_slot", {kName}, kVoid, DropLogicalSlot);
  AddSlotChanges(b, "pg_logical_slot_get_changes", kText);
  AddSlotChanges(b, "pg_logical_slot_peek_changes", kText);
  AddSlotChanges(b, "pg_logical_slot_get_binary_changes", kBytea);
  AddSlotChanges(b, "pg_logical_slot_peek_binary_changes", kBytea);
  b->Table(
       "pg_get_publication_tables", {kText},
       {{"relid", kOid}, {"attrs", kInt2Vector}, {"qual", kPgNodeTree}},
       SQL_ROWS {
         SQL_ASSIGN_OR_RETURN(ReplicationAccess* const access, ReplicationOf(call.context));
         SQL_ASSIGN_OR_RETURN(std::vector<Row> rows,
                              access->PublicationTables(std::string(call.args[0].string_value())));
         return MakeFixedRows(std::move(rows));
       })
      .volatility = Volatility::kStable;
  b->Stable(
      "pg_get_replica_identity_index", {kRegclass}, kRegclass, SQL_BODY {
        SQL_ASSIGN_OR_RETURN(ReplicationAccess* const access, ReplicationOf(call.context));
        SQL_ASSIGN_OR_RETURN(const uint32_t index,
                             access->ReplicaIdentityIndex(static_cast<uint32_t>(a[0].int_value())));
        if (index != 0) *out = Datum::Int(index);
        return {};
      });
}

}  // namespace borealis::sql
