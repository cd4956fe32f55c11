#include "writer-node/ddl/steps.h"

#include <memory>

#include "writer-node/catalog/definition_fence.h"
#include "writer-node/catalog/lock_for_change.h"
#include "writer-node/executor/executor.h"

namespace borealis::ddl {
namespace {

constexpr std::string_view kStepLost = "40001";
constexpr int kStepConflictsMax = 100;
// Writers queue behind a request for a strong lock, so it is withdrawn after this long. Each
// further request waits twice as long, or overlapping writers could keep it out for ever.
constexpr std::chrono::milliseconds kFirstLockAttempt{100};

// Stands in for the statement's host, with a transaction of its own.
class StepHost final : public Host {
 public:
  explicit StepHost(Context& c) : outer_(c.host()), database_(c.database()) {
    txn::TxnOptions options = c.txn()->options();
    options.isolation = txn::Isolation::kRepeatableRead;
    options.consistency = txn::ReadConsistency::kStrong;
    txn_ = outer_.catalog()->manager()->Begin(options);
    txn_->BeginStatement();
  }

  // `mode` is that of the lock on each table that the step changes.
  SqlStatus Run(const Step& step, std::string_view text, bool commit,
                LockKind mode = LockKind::kShareUpdateExclusive) {
    const txn::Savepoint start = txn_->SetSavepoint();
    for (;;) {
      Context c(*this, text);
      c.set_lock_mode(mode);
      SQL_RETURN_IF_ERROR(c.Refresh());
      SqlStatus status = step(c);
      if (status.ok()) return commit ? Commit(c) : status;
      if (!catalog::CatalogChangedDuringLock(*txn_)) return status;
      txn_->RestartStatementAt(start);
    }
  }

  txn::Txn* txn() override { return txn_.get(); }
  catalog::Catalog* catalog() override { return outer_.catalog(); }
  sql::SessionContext* functions() override { return outer_.functions(); }
  CodeServices* code() override { return outer_.code(); }
  SqlResult<catalog::SnapshotPtr> ExactCatalog() override {
    SQL_ASSIGN_OR_RETURN_BASE(const catalog::SnapshotPtr snapshot, catalog()->ForTxn(txn()));
    return snapshot->ForDatabase(database_);
  }
  binder::BindOptions BindOptionsFor(const catalog::SnapshotPtr& catalog,
                                     std::string_view text) override {
    return outer_.BindOptionsFor(catalog, text);
  }
  void Notice(std::string sqlstate, std::string message, std::string detail) override {
    outer_.Notice(std::move(sqlstate), std::move(message), std::move(detail));
  }
  void Warn(std::string sqlstate, std::string message) override {
    outer_.Warn(std::move(sqlstate), std::move(message));
  }

 private:
  SqlStatus Commit(Context& c) {
    const bool changes_catalog = txn_->system_writes() != 0;
    SQL_ASSIGN_OR_RETURN(const txn::CommitResult result, c.Translate(txn_->Commit()));
    if (!changes_catalog) return {};
    // The session's next statement is planned for the newest catalog at hand.
    return c.Translate(
        catalog()->manager()->storage()->WaitForLocal(result.version, txn_->options().quorum_wait));
  }

  Host& outer_;
  const Oid database_;
  std::unique_ptr<txn::Txn> txn_;
};

// Calls `attempt` with a lock timeout until that does not expire. Before each attempt it waits,
// blocking nobody, for the writers that are there.
SqlStatus BetweenWriters(Context& c, TableId table,
                         const std::function<SqlStatus(std::chrono::milliseconds)>& attempt) {
  const std::chrono::milliseconds limit = c.txn()->options().lock_timeout;
  for (auto timeout = kFirstLockAttempt;; timeout *= 2) {
    SQL_RETURN_IF_ERROR(CheckStepCancel(c));
    SQL_RETURN_IF_ERROR(c.Translate(c.txn()->WaitForLockers(table, wire::LockKind::kExclusive)));
    const bool last = limit.count() > 0 && timeout >= limit;
    SqlStatus status = attempt(last ? limit : timeout);
    const bool gave_way = status.sqlstate() == "55P03" || status.sqlstate() == "40P01";
    if (last || !gave_way) return status;
  }
}

// The lock comes before the step's snapshot, so the step sees all that its holders did.
SqlStatus RunLockedStep(Context& c, TableId table, wire::LockKind mode,
                        std::chrono::milliseconds timeout, const Step& step) {
  for (int conflicts = 0;; ++conflicts) {
    StepHost host(c);
    host.txn()->set_lock_timeout(timeout);
    const Status locked = host.txn()->LockTable(table, mode);
    SQL_RETURN_IF_ERROR(executor::FromTxn(locked, *host.txn(), &c.catalog()));
    SqlStatus status = host.Run(step, c.options().text, /*commit=*/true, mode);
    if (status.sqlstate() != kStepLost || conflicts == kStepConflictsMax) return status;
  }
}

}  // namespace

SqlStatus CheckStepCancel(Context& c) {
  return c.host().functions() != nullptr ? c.host().functions()->CheckCancel() : SqlStatus();
}

// The lock is given up by a rollback: a commit with it would conflict with the steps.
SqlStatus WithTableHeld(Context& c, TableId table, const std::function<SqlStatus()>& steps) {
  const txn::Savepoint before = c.txn()->SetSavepoint();
  SQL_RETURN_IF_ERROR(
      c.Translate(c.txn()->LockTable(table, wire::LockKind::kShareUpdateExclusive)));
  SQL_RETURN_IF_ERROR(steps());
  c.txn()->RollbackTo(before);
  return {};
}

void ReleaseLocksForSteps(Context& c) {
  c.store().locks().RollbackTo(0);
}

SqlStatus RunStep(Context& c, const Step& step) {
  return StepHost(c).Run(step, c.options().text, /*commit=*/true);
}

SqlStatus RunReadingStep(Context& c, const Step& step) {
  return StepHost(c).Run(step, c.options().text, /*commit=*/false);
}

SqlStatus RunChangingStep(Context& c, TableId table, const Step& step) {
  return BetweenWriters(c, table, [&](std::chrono::milliseconds timeout) {
    return RunLockedStep(c, table, wire::LockKind::kExclusive, timeout, step);
  });
}

SqlStatus RunQuietStep(Context& c, TableId table, const Step& step) {
  if (!c.txn()->waits()) return RunChangingStep(c, table, step);
  return RunLockedStep(c, table, wire::LockKind::kShareUpdateExclusive,
                       c.txn()->options().lock_timeout, step);
}

SqlStatus RunFencedStep(Context& c, TableId table, LockKind awaited, const Step& step,
                        const Step& then) {
  const TablePtr known = c.catalog().FindTable(table);
  if (!c.txn()->waits() || known == nullptr || known->persistence == Persistence::kTemporary) {
    return RunChangingStep(c, table, [&](Context& both) -> SqlStatus {
      SQL_RETURN_IF_ERROR(step(both));
      return then(both);
    });
  }
  uint32_t schema_version = 0;
  SQL_RETURN_IF_ERROR(RunQuietStep(c, table, [&](Context& change) -> SqlStatus {
    SQL_RETURN_IF_ERROR(step(change));
    if (const TablePtr now = change.catalog().FindTable(table))
      schema_version = now->schema_version;
    return {};
  }));
  // Statements that begin from here on go by the new definition, also those that take no round.
  c.host().catalog()->manager()->AwaitWriters();
  SQL_RETURN_IF_ERROR(c.Translate(catalog::AwaitDefinitionUsers(c.txn(), table, awaited)));
  return RunQuietStep(c, table, [&](Context& fence) -> SqlStatus {
    if (const TablePtr now = fence.catalog().FindTable(table)) {
      SQL_RETURN_IF_ERROR(
          fence.Translate(catalog::FenceDefinitions(fence.txn(), *now, schema_version)));
    }
    return then(fence);
  });
}

SqlStatus RunStepUnderLocks(Context& c, LockKind mode, const Step& step) {
  for (int conflicts = 0;; ++conflicts) {
    SqlStatus status = StepHost(c).Run(step, c.options().text, /*commit=*/true, mode);
    if (status.sqlstate() != kStepLost || conflicts == kStepConflictsMax) return status;
  }
}

SqlStatus HoldOffWriters(Context& c, TableId table) {
  const std::chrono::milliseconds limit = c.txn()->options().lock_timeout;
  return BetweenWriters(c, table, [&](std::chrono::milliseconds timeout) {
    c.txn()->set_lock_timeout(timeout);
    const Status locked = c.txn()->LockTable(table, wire::LockKind::kExclusive);
    c.txn()->set_lock_timeout(limit);
    return c.Translate(locked);
  });
}

}  // namespace borealis::ddl
