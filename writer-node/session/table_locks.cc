#include "writer-node/session/table_locks.h"

#include <algorithm>

#include "common/env/fiber.h"
#include "common/locks/client.h"
#include "common/sql/sqlstate.h"
#include "writer-node/catalog/lock_for_change.h"
#include "writer-node/executor/executor.h"

namespace borealis::session {

sql::SqlStatus RelationLocker::Lock(const binder::RelationLocks& locks) {
  if (status_.ok()) status_ = LockAndCompare(locks);
  return status_;
}

sql::SqlStatus RelationLocker::LockAndCompare(const binder::RelationLocks& locks) {
  for (const binder::RelationLock& lock : locks) {
    const Status locked = txn_->LockTable(lock.relation->id, lock.mode);
    if (!locked.ok()) return executor::FromTxn(locked, *txn_, bound_to_);
  }
  const Version granted = txn_->TableLockVersion();
  if (granted <= bound_at_ || !may_renew_ || locks.empty()) return {};
  SQL_ASSIGN_OR_RETURN_BASE(const catalog::SnapshotPtr now, catalog_->At(granted));
  // The transaction's own DDL is no change by others.
  catalog::SnapshotPtr before;
  if (txn_->system_writes() != 0) {
    SQL_ASSIGN_OR_RETURN_BASE(before, catalog_->At(bound_at_));
  }
  outdated_ = std::ranges::any_of(locks, [&](const binder::RelationLock& lock) {
    const auto find = [&lock](const catalog::SnapshotPtr& catalog) {
      return catalog->ForDatabase(lock.relation->database)->FindTable(lock.relation->id);
    };
    const catalog::TablePtr was = before != nullptr ? find(before) : lock.relation;
    const catalog::TablePtr is = find(now);
    return was != is && (was == nullptr || is == nullptr || !(*was == *is));
  });
  if (!outdated_) return {};
  return {sql::sqlstate::kSerializationFailure,
          "could not serialize access: a table of the statement was changed"};
}

binder::LockRelations LockForUtility(StatementContext* context) {
  return [context](const binder::RelationLocks& locks) -> sql::SqlStatus {
    txn::Txn* const txn = context->txn();
    SetLockTimeouts(context->settings(), txn);
    for (const binder::RelationLock& lock : locks) {
      const Status locked = catalog::LockForChange(context->services().catalog, txn,
                                                   lock.relation->id, lock.mode, IndexId());
      if (!locked.ok()) return executor::FromTxn(locked, *txn, nullptr);
    }
    return {};
  };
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
