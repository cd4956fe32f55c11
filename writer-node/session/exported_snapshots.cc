// Implements pg_export_snapshot() and SET TRANSACTION SNAPSHOT. A snapshot is a version, so any
// writer can read at it while some writer holds back the horizon for it.
#include <cstdio>

#include "common/env/loop_lock.h"
#include "writer-node/session/cluster_view.h"
#include "writer-node/session/session_functions.h"
#include "writer-node/session/utility.h"

namespace borealis::session {
namespace {

constexpr size_t kExportsMax = 10000;

// The snapshots that a session's open transaction has exported.
class SnapshotExports final : public TransactionHooks {
 public:
  explicit SnapshotExports(StatementContext& context) : context_(context) {}

  sql::SqlResult<std::string> Add(ClusterView* view, const ExportedSnapshot& snapshot) {
    if (exports_.size() >= kExportsMax) {
      return sql::SqlStatus("53000", "too many exported snapshots in one transaction");
    }
    // In read committed, the exporting transaction moves on to later versions.
    std::unique_ptr<txn::Txn> holder = context_.services().txns->Begin({});
    SQL_RETURN_IF_BASE_ERROR(holder->UseSnapshot(Version(snapshot.version)));
    char id[48];
    std::snprintf(id, sizeof id, "%08X-%08X-%zu",
                  static_cast<unsigned>(context_.functions().BackendPid()),
                  static_cast<unsigned>(context_.services().random->U64()), exports_.size() + 1);
    view_ = view;
    view->local_snapshots()[id] = snapshot;
    exports_.emplace_back(id, std::move(holder));
    return std::string(id);
  }

  void AfterTransaction(bool) override {
    for (auto& [id, holder] : exports_) {
      view_->local_snapshots().erase(id);
      view_->HoldSnapshotBriefly(std::move(holder));
    }
    exports_.clear();
  }

 private:
  StatementContext& context_;
  ClusterView* view_ = nullptr;
  std::vector<std::pair<std::string, std::unique_ptr<txn::Txn>>> exports_;
};

bool IsSnapshotId(std::string_view id) {
  return !id.empty() && id.size() < 48 && id.find_first_not_of("0123456789ABCDEF-") == id.npos;
}

}  // namespace

sql::SqlResult<std::string> SessionFunctions::ExportSnapshot() {
  env::HoldLoopLock();
  txn::Txn* txn = block_.txn();
  if (txn == nullptr) return sql::FeatureNotSupported("pg_export_snapshot outside a statement");
  if (block_.savepoints() > 0) {
    return SqlStatus("25001", "cannot export a snapshot from a subtransaction");
  }
  SQL_ASSIGN_OR_RETURN_BASE(const Version version, txn->EnsureSnapshot());
  return session_.runner.Hooks<SnapshotExports>().Add(
      &manager_->cluster(),
      {version.value(), session_.client.database_oid,
       block_.isolation() == txn::Isolation::kSerializable, block_.read_only()});
}

sql::SqlStatus ImportSnapshot(const SessionParts& session, const std::string& id) {
  txn::Txn* txn = session.block.txn();
  if (txn->snapshot() || session.block.savepoints() > 0) {
    return {"25001", "SET TRANSACTION SNAPSHOT must be called before any query"};
  }
  if (session.block.isolation() == txn::Isolation::kReadCommitted) {
    return {"0A000",
            "a snapshot-importing transaction must have isolation level SERIALIZABLE or "
            "REPEATABLE READ"};
  }
  std::optional<ExportedSnapshot> snapshot;
  if (IsSnapshotId(id)) {
    SQL_ASSIGN_OR_RETURN_BASE(snapshot, session.runner.manager().cluster().FindSnapshot(id));
  }
  if (!snapshot) return {"22023", "invalid snapshot identifier: \"" + id + "\""};
  if (session.block.isolation() == txn::Isolation::kSerializable) {
    if (!snapshot->serializable) {
      return {"0A000",
              "a serializable transaction cannot import a snapshot from a non-serializable "
              "transaction"};
    }
    if (snapshot->read_only && !session.block.read_only()) {
      return {"0A000",
              "a non-read-only serializable transaction cannot import a snapshot from a read-only "
              "transaction"};
    }
  }
  if (snapshot->database != session.client.database_oid) {
    return {"0A000", "cannot import a snapshot from a different database"};
  }
  SQL_RETURN_IF_BASE_ERROR(txn->UseSnapshot(Version(snapshot->version), snapshot->of_slot));
  session.block.set_has_queried();
  return {};
}

}  // namespace borealis::session
