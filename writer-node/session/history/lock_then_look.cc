#include "writer-node/session/history/lock_then_look.h"

#include <set>

#include "writer-node/session/table_locks.h"

namespace borealis::session {

// Each turn but the last locks one more table.
sql::SqlResult<catalog::SnapshotPtr> LockThenLook(StatementContext& context, wire::LockKind mode,
                                                  const TablesToLock& choose) {
  txn::Txn& txn = *context.txn();
  SetLockTimeouts(context.settings(), &txn);
  for (std::set<TableId> locked;;) {
    SQL_RETURN_IF_ERROR(context.functions().CheckCancel());
    txn.BeginStatement();
    SQL_ASSIGN_OR_RETURN(catalog::SnapshotPtr catalog, context.ExactCatalog());
    SQL_ASSIGN_OR_RETURN(const std::vector<catalog::TablePtr> tables, choose(*catalog));
    const size_t before = locked.size();
    for (const catalog::TablePtr& table : tables) {
      if (!locked.insert(table->id).second) continue;
      const Status status =
          txn.LockTable(table->id, mode, txn::WaitPolicy::kWait, table->primary.id);
      SQL_RETURN_IF_ERROR(executor::FromTxn(status, txn, catalog.get()));
    }
    if (locked.size() == before) return catalog;
  }
}

}  // namespace borealis::session
