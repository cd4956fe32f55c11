#include "writer-node/session/abandoned_builds.h"

#include <algorithm>

#include "writer-node/ddl/ddl.h"
#include "writer-node/executor/give_way.h"
#include "writer-node/session/cluster_view.h"
#include "writer-node/session/session_manager.h"

namespace borealis::session {
namespace {

// Up to twice as long, so that the writers spread.
constexpr env::Duration kBetweenBuildLooks = std::chrono::seconds(5);

// Runs a build without a client. Index expressions are immutable, so of a session they need only
// the database's locale.
class BuildHost final : public ddl::Host, public sql::SessionContext {
 public:
  BuildHost(SessionManager& manager, catalog::Oid database)
      : manager_(manager), database_(database) {
    txn::TxnOptions options;
    options.waits = true;
    txn_ = manager.services().txns->Begin(options);
    txn_->BeginStatement();
  }

  txn::Txn* txn() override { return txn_.get(); }
  catalog::Catalog* catalog() override { return manager_.services().catalog; }
  sql::SessionContext* functions() override { return this; }
  // If the database is gone, any other will do to find that the index is gone too.
  sql::SqlResult<catalog::SnapshotPtr> ExactCatalog() override {
    SQL_ASSIGN_OR_RETURN_BASE(catalog::SnapshotPtr snapshot, catalog()->ForTxn(txn()));
    for (const auto& [oid, other] : snapshot->databases()) {
      if (snapshot->FindDatabaseByOid(database_) == nullptr) database_ = oid;
    }
    snapshot = snapshot->ForDatabase(database_);
    unicode_ = snapshot->database_exists() && snapshot->database().unicode;
    return snapshot;
  }
  binder::BindOptions BindOptionsFor(const catalog::SnapshotPtr& catalog,
                                     std::string_view text) override {
    return MakeBindOptions(catalog, {.database = database_}, text);
  }
  void Notice(std::string, std::string, std::string) override {}
  void Warn(std::string, std::string) override {}
  std::shared_ptr<catalog::IndexBuildRow> ShowIndexBuild() override {
    return manager_.cluster().ShowIndexBuild(0, catalog::kBootstrapRoleOid);
  }
  bool WriterIsStopping() override { return env::FiberCancelled(); }

  bool UnicodeAware() override { return unicode_; }
  sql::SqlStatus CheckCancel() override {
    executor::GiveWay();
    return WriterIsStopping() ? sql::SqlStatus("57P01", "the writer is stopping")
                              : sql::SqlStatus();
  }

 private:
  SessionManager& manager_;
  catalog::Oid database_;
  std::unique_ptr<txn::Txn> txn_;
  bool unicode_ = false;
};

void LookForAbandonedBuilds(SessionManager& manager) {
  std::unique_ptr<txn::Txn> txn = manager.services().txns->Begin({});
  txn->BeginStatement();
  const auto unfinished = ddl::UnfinishedIndexBuilds(txn.get());
  txn.reset();
  for (const auto& [database, index] : unfinished) {
    const auto running = manager.cluster().IndexBuilds();
    if (!running.ok() || std::ranges::count(*running, index, &catalog::IndexBuildRow::index) > 0) {
      continue;
    }
    BuildHost host(manager, database);
    const sql::SqlStatus status = ddl::ResumeIndexBuild(host, index);
    manager.services().logger.Info(
        "resumed an abandoned index build",
        {{"index", index}, {"result", status.ok() ? std::string("done") : status.ToString()}});
  }
}

}  // namespace

void FinishAbandonedBuilds(SessionManager& manager) {
  const auto pause = [&] {
    const uint64_t extra = manager.services().random->Uniform(kBetweenBuildLooks.count());
    return kBetweenBuildLooks + env::Duration(static_cast<int64_t>(extra));
  };
  while (env::FiberSleep(pause()).ok()) {
    if (!manager.draining()) LookForAbandonedBuilds(manager);
  }
}

}  // namespace borealis::session
