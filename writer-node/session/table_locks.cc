#include "writer-node/session/table_locks.h"

#include "common/env/fiber.h"
#include "common/locks/client.h"
#include "writer-node/binder/privileges.h"
#include "writer-node/executor/executor.h"

namespace borealis::session {

sql::SqlResult<bool> LockPlanTables(txn::Txn* txn, const planner::Plan& plan,
                                    const catalog::CatalogSnapshot& catalog) {
  using wire::LockKind;
  const env::Duration waited = txn->lock_wait();
  const auto lock = [&](const catalog::TablePtr& table, LockKind mode) {
    if (table == nullptr || table->is_virtual) return sql::SqlStatus();
    return executor::FromTxn(txn->LockTable(table->id, mode), *txn, &catalog);
  };
  // FOR UPDATE and FOR SHARE need the privilege to update. What WITH changes gets its stronger lock
  // with its first write.
  const LockKind to_change =
      plan.command == planner::CommandKind::kSelect ? LockKind::kRowShare : LockKind::kRowExclusive;
  for (const binder::RequiredPrivilege& needed : plan.privileges) {
    if (needed.privileges == binder::kNeedsSelect) continue;
    SQL_RETURN_IF_ERROR(lock(catalog.FindTableByOid(needed.object), to_change));
  }
  for (const binder::RequiredPrivilege& needed : plan.privileges) {
    SQL_RETURN_IF_ERROR(lock(catalog.FindTableByOid(needed.object), LockKind::kAccessShare));
  }
  if (waited == txn->lock_wait()) return false;
  txn->AdvanceSnapshot();
  return true;
}

void SendLockReleases(const Services& services) {
  const locks::Client* const client = services.txns->storage()->lock_client();
  if (client == nullptr || !client->has_unsent_release()) return;
  env::FiberEvent turn_ended(*services.loop);
  services.loop->PostAtTurnEnd([&turn_ended] { turn_ended.Notify(); });
  turn_ended.WaitUncancellable();
}

void SetLockTimeouts(const Settings& settings, txn::Txn* txn) {
  txn->set_lock_timeout(std::chrono::milliseconds(settings.Int(SettingId::kLockTimeout)));
  txn->set_deadlock_timeout(std::chrono::milliseconds(settings.Int(SettingId::kDeadlockTimeout)));
}

}  // namespace borealis::session
