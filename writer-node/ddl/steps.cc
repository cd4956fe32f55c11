#include "writer-node/ddl/steps.h"

#include <memory>

namespace borealis::ddl {
namespace {

constexpr int kStepConflictsMax = 100;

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

  SqlStatus Run(const Step& step, std::string_view text, bool commit) {
    Context c(*this, text);
    SQL_RETURN_IF_ERROR(c.Refresh());
    SQL_RETURN_IF_ERROR(step(c));
    if (!commit) return {};
    const bool changes_catalog = txn_->system_writes() != 0;
    SQL_ASSIGN_OR_RETURN(const txn::CommitResult result, c.Translate(txn_->Commit()));
    if (!changes_catalog) return {};
    // The session's next statement is planned for the newest catalog at hand.
    return c.Translate(
        catalog()->manager()->storage()->WaitForLocal(result.version, txn_->options().quorum_wait));
  }

  txn::Txn* txn() override { return txn_.get(); }
  catalog::Catalog* catalog() override { return outer_.catalog(); }
  sql::SessionContext* functions() override { return outer_.functions(); }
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
  Host& outer_;
  const Oid database_;
  std::unique_ptr<txn::Txn> txn_;
};

}  // namespace

SqlStatus CheckStepCancel(Context& c) {
  return c.host().functions() != nullptr ? c.host().functions()->CheckCancel() : SqlStatus();
}

SqlStatus HoldForSteps(Context& c, TableId table) {
  return {};  // LOCKS
}

SqlStatus RunStep(Context& c, const Step& step) {
  return StepHost(c).Run(step, c.options().text, /*commit=*/true);
}

SqlStatus RunReadingStep(Context& c, const Step& step) {
  return StepHost(c).Run(step, c.options().text, /*commit=*/false);
}

SqlStatus RunChangingStep(Context& c, TableId table, const Step& step) {
  for (int conflicts = 0;; ++conflicts) {
    SQL_RETURN_IF_ERROR(CheckStepCancel(c));
    SqlStatus status = RunStep(c, step);  // LOCKS
    if (status.sqlstate() != "40001" || conflicts == kStepConflictsMax) return status;
  }
}

SqlStatus HoldOffWriters(Context& c, TableId table) {
  return {};  // LOCKS
}

}  // namespace borealis::ddl
