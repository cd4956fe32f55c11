#include "writer-node/session/lock_views.h"

#include <utility>

#include "common/env/fiber.h"
#include "common/env/loop_lock.h"
#include "common/locks/client.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/executor/executor.h"
#include "writer-node/session/conflict_log.h"
#include "writer-node/session/load_monitor.h"
#include "writer-node/session/session_manager.h"
#include "writer-node/session/statement_context.h"

namespace borealis::session {
namespace {

// Returns false for a table that is not committed yet, or is gone.
bool NameLockedTable(const catalog::CatalogSnapshot& catalog, TableId id, sql::LockRow* row) {
  for (const auto& [oid, database] : catalog.databases()) {
    if (const catalog::TablePtr table = catalog.ForDatabase(oid)->FindTable(id)) {
      row->database = oid;
      row->relation = table->oid;
      return true;
    }
    if (const catalog::SequencePtr sequence = catalog.ForDatabase(oid)->FindSequence(id)) {
      row->database = oid;
      row->relation = sequence->oid;
      return true;
    }
  }
  return false;
}

// Numbers above those of pids stand for a writer's own transactions.
std::optional<int32_t> PidOfLockSession(uint64_t session) {
  return session <= INT32_MAX ? std::optional(static_cast<int32_t>(session)) : std::nullopt;
}

constexpr char kHiddenFromRole[] = "<insufficient privilege>";

bool MaySeeRole(const catalog::RoleAccess& access, catalog::Oid role) {
  return access.HasPrivilegesOf(role) || access.HasPrivilegesOf(catalog::kReadAllStatsRoleOid);
}

sql::ConflictRow::Party ShowParty(const ConflictParty& party, const catalog::RoleAccess& access) {
  if (party.pid == 0) return {std::nullopt, party.writer, ""};
  return {party.pid, party.writer, MaySeeRole(access, party.role) ? party.query : kHiddenFromRole};
}

// A key is data of the table, so it needs the right to read all rows.
void ShowConflictTable(const ConflictRecord& record, const catalog::CatalogSnapshot& database,
                       catalog::Oid role, sql::ConflictRow* row) {
  const catalog::TablePtr table = database.FindTable(TableId(record.table));
  if (table == nullptr) return;
  row->schema = table->schema;
  row->table = table->name;
  if (record.key.empty()) return;
  const bool reads = executor::MayReadKeys(database, role, *table, IndexId(record.index));
  row->key =
      reads ? executor::DescribeKey(*table, IndexId(record.index), record.key) : kHiddenFromRole;
}

// A span's bound may end within a column, and stands for the least key that begins so. Returns ""
// for the edge of the index, and hexadecimal digits if no value begins so.
std::string DescribeBound(const catalog::TableDescriptor& table, IndexId index,
                          const Bytes& bound) {
  constexpr size_t kPaddingMax = 16;  // completes a uuid
  if (wire::KeySuffix(bound).empty()) return "";
  for (size_t zeros = 0; zeros <= kPaddingMax; ++zeros) {
    for (const Bytes& key : {bound + Bytes(zeros, '\0'), bound + Bytes(zeros, '\0') + '\1'}) {
      std::string text = executor::DescribeKey(table, index, key);
      if (text.starts_with('(') && pgwire::ValidUtf8(text)) return text;
    }
  }
  return ToHex(wire::KeySuffix(bound));
}

}  // namespace

sql::SqlResult<std::vector<wire::LockMessage>> ListLocks(
    storage_client::Storage* storage, std::chrono::milliseconds timeout,
    const std::function<sql::SqlStatus()>& check_cancel) {
  constexpr std::chrono::milliseconds kCancelCheck{100};
  locks::Client* const client = storage->lock_client();
  if (client == nullptr) return sql::FeatureNotSupported("listing locks here");
  env::FiberPromise<std::vector<wire::LockMessage>> promise(env::CurrentFiberLoop());
  auto future = promise.future();
  const uint64_t list = client->List([promise](auto entries) { promise.Set(std::move(entries)); });
  sql::SqlStatus status;
  for (auto left = timeout; status.ok(); left -= kCancelCheck) {
    auto entries = future.GetFor(kCancelCheck);
    if (entries.ok()) return *std::move(entries);
    status = left <= kCancelCheck || entries.code() == Code::kCancelled
                 ? sql::FromStatus(Unavailable("no leader listed the locks in time"))
                 : check_cancel();
  }
  client->CancelList(list);
  return status;
}

sql::SqlResult<std::vector<sql::LockRow>> LockViews::Locks() {
  env::HoldLoopLock();
  SQL_ASSIGN_OR_RETURN(const auto entries,
                       ListLocks(lock_context_->services().txns->storage(),
                                 lock_context_->txn()->options().quorum_wait,
                                 [this] { return lock_context_->functions().CheckCancel(); }));
  const catalog::SnapshotPtr catalog = lock_context_->services().catalog->Latest();
  const int64_t now = lock_context_->functions().ClockTimestamp();
  std::vector<sql::LockRow> rows;
  for (const wire::LockMessage& entry : entries) {
    const auto& [key, kind] = entry.items[0];
    sql::LockRow row;
    row.granted = entry.outcome == wire::LockOutcome::kGranted;
    if (entry.type == wire::LockMessageType::kAdvisoryEntry) {
      row.type = "advisory";
      row.advisory = AdvisoryLocks::Parse(key, &row.database);
    } else {
      row.type = wire::IsRowLock(kind) ? "tuple" : "relation";
      if (!NameLockedTable(*catalog, wire::LockedTable(key), &row) && row.granted) continue;
      if (!row.granted) row.wait_started = now - int64_t{entry.milliseconds} * 1000;
    }
    row.pid = PidOfLockSession(entry.session);
    row.transaction = std::to_string(entry.incarnation.value()) + "/" + std::to_string(entry.owner);
    row.mode = wire::LockKindName(kind);
    for (const uint64_t blocker : entry.sessions) {
      row.blockers.push_back(PidOfLockSession(blocker).value_or(0));
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

sql::SqlResult<std::vector<sql::ConflictRow>> LockViews::Conflicts() {
  env::HoldLoopLock();
  constexpr int64_t kMicrosFrom1970To2000 = 946'684'800'000'000;
  SQL_ASSIGN_OR_RETURN_BASE(const auto records, lock_context_->manager().conflicts().Collect());
  const catalog::SnapshotPtr catalog = lock_context_->services().catalog->Latest();
  const catalog::Oid role = lock_context_->current_role();
  const catalog::RoleAccess access(*catalog, lock_context_->rights());
  std::vector<sql::ConflictRow> rows;
  for (const ConflictRecord& record : records) {
    const catalog::SnapshotPtr database = catalog->ForDatabase(record.database);
    if (!MaySeeRole(access, record.own.role) || !database->database_exists()) continue;
    sql::ConflictRow& row = rows.emplace_back();
    row.time = record.time - kMicrosFrom1970To2000;
    row.kind = record.kind;
    row.database = database->database().name;
    row.waited_ms = record.waited_ms;
    row.own = ShowParty(record.own, access);
    row.other = ShowParty(record.other, access);
    ShowConflictTable(record, *database, role, &row);
  }
  return rows;
}

sql::SqlResult<std::vector<sql::ThroughputRow>> LockViews::Throughput() {
  env::HoldLoopLock();
  SQL_ASSIGN_OR_RETURN_BASE(auto rows, lock_context_->manager().load().Throughput());
  return rows;
}

// A key is data of its table. Grants in another database do not count, since the role may be unable
// to connect to it.
sql::SqlResult<std::vector<sql::HotKeyRow>> LockViews::HotKeys() {
  env::HoldLoopLock();
  SQL_ASSIGN_OR_RETURN_BASE(const auto records, lock_context_->manager().load().HotKeys());
  const catalog::SnapshotPtr catalog = lock_context_->services().catalog->Latest();
  const catalog::RoleAccess access(*catalog, lock_context_->rights());
  std::vector<sql::HotKeyRow> rows;
  if (!access.HasPrivilegesOf(catalog::kReadAllStatsRoleOid)) return rows;
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr own, lock_context_->ExactCatalog());
  for (const HotKeyRecord& record : records) {
    sql::LockRow place;
    if (record.key.size() < wire::kTableLockKeyBytes ||
        !NameLockedTable(*catalog, wire::LockedTable(record.key), &place)) {
      continue;
    }
    const catalog::SnapshotPtr database = catalog->ForDatabase(place.database);
    const catalog::TablePtr table = database->FindTable(wire::LockedTable(record.key));
    if (table == nullptr) continue;
    rows.push_back({record.writer, record.kind, database->database().name, table->schema,
                    table->name, "", "", static_cast<int64_t>(record.locks),
                    static_cast<int64_t>(record.loans), record.waited_us / 1000});
    const std::optional<wire::KeyPrefix> prefix = wire::ParseKeyPrefix(record.key);
    if (!prefix) continue;
    const bool reads =
        (access.superuser() || place.database == own->database().oid) &&
        executor::MayReadKeys(*database, lock_context_->current_role(), *table, prefix->index);
    const auto show = [&](const Bytes& key) -> std::string {
      return reads || key.empty() ? DescribeBound(*table, prefix->index, key) : kHiddenFromRole;
    };
    rows.back().key = show(record.key);
    rows.back().end_key = show(record.end);
    if (const auto* index = table->FindIndex(prefix->index)) rows.back().index = index->name;
  }
  return rows;
}

}  // namespace borealis::session
