#include "writer-node/session/lock_views.h"

#include <utility>

#include "common/env/fiber.h"
#include "common/locks/client.h"
#include "writer-node/session/session_manager.h"
#include "writer-node/session/statement_context.h"

namespace borealis::session {
namespace {

sql::SqlResult<std::vector<wire::LockMessage>> AskLeaderForLocks(StatementContext& context) {
  constexpr std::chrono::milliseconds kCancelCheck{100};
  locks::Client* const client = context.services().txns->storage()->lock_client();
  if (client == nullptr) return sql::FeatureNotSupported("listing locks here");
  env::FiberPromise<std::vector<wire::LockMessage>> promise(*context.services().loop);
  auto future = promise.future();
  const uint64_t list = client->List([promise](auto entries) { promise.Set(std::move(entries)); });
  sql::SqlStatus status;
  for (auto left = context.txn()->options().quorum_wait; status.ok(); left -= kCancelCheck) {
    auto entries = future.GetFor(kCancelCheck);
    if (entries.ok()) return *std::move(entries);
    status = left <= kCancelCheck || entries.code() == Code::kCancelled
                 ? sql::FromStatus(Unavailable("no leader listed the locks in time"))
                 : context.functions().CheckCancel();
  }
  client->CancelList(list);
  return status;
}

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

}  // namespace

sql::SqlResult<std::vector<sql::LockRow>> LockViews::Locks() {
  SQL_ASSIGN_OR_RETURN(const auto entries, AskLeaderForLocks(*lock_context_));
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

}  // namespace borealis::session
