// Shows and signals the other sessions of all writers.
#include <algorithm>
#include <cstdlib>

#include "common/env/loop_lock.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/catalog/system_objects.h"
#include "writer-node/session/cluster_view.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

// PostgreSQL waits as long, for clients that are just disconnecting.
constexpr env::Duration kSessionsLeaveWait = std::chrono::seconds(5);

template <typename T>
sql::SqlResult<T> AsSqlResult(Result<T> result) {
  if (!result.ok()) return sql::FromStatus(result.status());
  return *std::move(result);
}

sql::SqlStatus CheckMaySignal(StatementRunner& runner, catalog::Oid target_role, bool terminate) {
  const catalog::SnapshotPtr snapshot = runner.StatementCatalog();
  const catalog::RoleAccess access(*snapshot, runner.rights());
  if (!access.superuser() && catalog::RoleAccess(*snapshot, target_role).superuser()) {
    return {"42501", terminate ? "must be a superuser to terminate superuser process"
                               : "must be a superuser to cancel superuser query"};
  }
  if (access.HasPrivilegesOf(target_role) ||
      access.HasPrivilegesOf(catalog::kSignalBackendRoleOid)) {
    return {};
  }
  return {"42501", std::string("must be a member of the role whose ") +
                       (terminate ? "process is being terminated" : "query is being canceled") +
                       " or member of pg_signal_backend"};
}

// Returns false if `gone` is still false after the limit.
sql::SqlResult<bool> AwaitSessions(StatementRunner& runner,
                                   const std::function<sql::SqlResult<bool>()>& gone,
                                   env::Duration limit) {
  const env::MonotonicTime end = runner.services().loop->clock().Monotonic() + limit;
  while (true) {
    SQL_ASSIGN_OR_RETURN(const bool done, gone());
    if (done || runner.services().loop->clock().Monotonic() >= end) return done;
    SQL_RETURN_IF_ERROR(runner.functions().Sleep(0.02));
  }
}

}  // namespace

sql::SqlResult<bool> SessionFunctions::SignalBackend(int32_t pid, bool terminate,
                                                     int64_t timeout_ms) {
  env::HoldLoopLock();
  using Kind = SessionSignal::Kind;
  ClusterView& cluster = manager_->cluster();
  SQL_ASSIGN_OR_RETURN_BASE(const auto target, cluster.Sessions(pid));
  if (target.empty()) {
    session_.runner.Warn("01000",
                         "PID " + std::to_string(pid) + " is not a PostgreSQL backend process");
    return false;
  }
  SQL_RETURN_IF_ERROR(CheckMaySignal(session_.runner, target.front().role, terminate));
  SQL_RETURN_IF_BASE_ERROR(cluster.Signal({terminate ? Kind::kTerminate : Kind::kCancel, pid}));
  if (!terminate || timeout_ms == 0 || pid == session_.client.pid) return true;
  const auto has_ended = [&]() -> sql::SqlResult<bool> {
    SQL_ASSIGN_OR_RETURN_BASE(const auto left, cluster.Sessions(pid));
    return left.empty();
  };
  SQL_ASSIGN_OR_RETURN(
      const bool gone,
      AwaitSessions(session_.runner, has_ended,
                    std::chrono::milliseconds(std::min<int64_t>(timeout_ms, INT32_MAX))));
  if (!gone) {
    session_.runner.Warn("01000", "backend with PID " + std::to_string(pid) +
                                      " did not terminate within " + std::to_string(timeout_ms) +
                                      " milliseconds");
  }
  return gone;
}

sql::SqlStatus Session::RequireNoSessionsIn(const catalog::DatabaseDescriptor& database,
                                            bool terminate) {
  ClusterView& cluster = manager_->cluster();
  size_t count = 0;
  const auto gone = [&]() -> SqlResult<bool> {
    SQL_ASSIGN_OR_RETURN_BASE(auto others, cluster.Sessions());
    std::erase_if(others, [&](const auto& other) { return other.database_oid != database.oid; });
    count = others.size();
    if (!terminate) return count == 0;
    for (const auto& other : others) SQL_RETURN_IF_ERROR(CheckMaySignal(*this, other.role, true));
    for (const auto& other : others) {
      SQL_RETURN_IF_BASE_ERROR(cluster.Signal({SessionSignal::Kind::kTerminate, other.pid}));
    }
    return count == 0;
  };
  SQL_ASSIGN_OR_RETURN(const bool left, AwaitSessions(*this, gone, kSessionsLeaveWait));
  if (left) return {};
  return SqlStatus("55006", "database \"" + database.name + "\" is being accessed by other users")
      .WithDetail(count == 1 ? "There is 1 other session using the database."
                             : "There are " + std::to_string(count) +
                                   " other sessions using the database.");
}

catalog::ActivityRow Session::Activity() {
  if (loop_number_ != env::LoopNumber()) env::PauseOtherLoops();
  catalog::ActivityRow row;
  row.pid = client_.pid;
  row.user = client_.user;
  row.database = client_.database;
  row.role = client_.login_role;
  row.database_oid = client_.database_oid;
  row.query_id = activity_.last_query_id();
  if (waiting_) {
    row.wait_event_type = "Client";
    row.wait_event = "ClientRead";
  } else if (block_.lock_holder() != nullptr && block_.lock_holder()->waits_for_lock()) {
    row.wait_event_type = "Lock";
  }
  row.application = settings_.Text(SettingId::kApplicationName);
  const std::string& peer = connection_.peer_address();
  const size_t colon = peer.rfind(':');
  if (colon != std::string::npos) {
    row.client_address = peer.substr(0, colon);
    if (row.client_address.starts_with('[')) {
      row.client_address = row.client_address.substr(1, row.client_address.size() - 2);
    }
    row.client_port = std::atoi(peer.c_str() + colon + 1);
  }
  row.started = SqlMicros(session_started_);
  row.state_changed = SqlMicros(statement_.state_changed());
  if (!activity_.last_query().empty()) row.query_started = SqlMicros(statement_.started());
  if (block_.state() != IdleState()) row.transaction_started = SqlMicros(block_.started());
  row.query = activity_.last_query();
  if (statement_.running()) {
    row.state = "active";
  } else if (block_.state() == IdleState()) {
    row.state = "idle";
  } else {
    const bool failed = block_.state() == TransactionBlock::State::kFailed;
    row.state = failed ? "idle in transaction (aborted)" : "idle in transaction";
  }
  return row;
}

catalog::SessionDetails Session::Details() {
  if (loop_number_ != env::LoopNumber()) env::PauseOtherLoops();
  return usage_->Details();
}

void Session::ConnectClusterViews() {
  ClusterView* cluster = &manager_->cluster();
  virtual_tables_.activity = [cluster] { return AsSqlResult(cluster->Sessions()); };
  virtual_tables_.statements = [cluster] { return AsSqlResult(cluster->Statements()); };
  virtual_tables_.slots = [this] { return manager_->replication().slots().Rows(); };
  virtual_tables_.slot_users = [cluster] { return AsSqlResult(cluster->SlotUsers()); };
  virtual_tables_.index_builds = [cluster] { return AsSqlResult(cluster->IndexBuilds()); };
}

sql::SqlStatus SessionFunctions::ResetStatementStatistics(uint32_t role, uint32_t database,
                                                          int64_t query_id) {
  env::HoldLoopLock();
  const catalog::SystemObject function = catalog::SystemFunction(
      "pg_stat_statements_reset", {sql::oid::kOid, sql::oid::kOid, sql::oid::kInt8});
  SQL_RETURN_IF_ERROR(
      catalog::RoleAccess(*session_.runner.StatementCatalog(), session_.role.rights())
          .RequireUseOf(function));
  SQL_RETURN_IF_BASE_ERROR(manager_->cluster().ResetStatements({role, database, query_id}));
  return {};
}

}  // namespace borealis::session
