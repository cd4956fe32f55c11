// Shows and signals the other sessions of all writers.
#include <algorithm>
#include <cstdlib>

#include "common/env/crash.h"
#include "common/env/loop_lock.h"
#include "writer-node/catalog/privileges.h"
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

}  // namespace

sql::SqlStatus Session::CheckMaySignal(catalog::Oid target_role, bool terminate) {
  const catalog::SnapshotPtr snapshot = StatementCatalog();
  const catalog::RoleAccess access(*snapshot, current_role());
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

sql::SqlResult<bool> Session::AwaitSessions(const std::function<SqlResult<bool>()>& gone,
                                            env::Duration limit) {
  const env::MonotonicTime end = services_.loop->clock().Monotonic() + limit;
  while (true) {
    SQL_ASSIGN_OR_RETURN(const bool done, gone());
    if (done || services_.loop->clock().Monotonic() >= end) return done;
    SQL_RETURN_IF_ERROR(Sleep(0.02));
  }
}

sql::SqlResult<bool> Session::SignalBackend(int32_t pid, bool terminate, int64_t timeout_ms) {
  env::HoldLoopLock();
  using Kind = SessionSignal::Kind;
  ClusterView& cluster = manager_->cluster();
  SQL_ASSIGN_OR_RETURN_BASE(const auto target, cluster.Sessions(pid));
  if (target.empty()) {
    Warn("01000", "PID " + std::to_string(pid) + " is not a PostgreSQL backend process");
    return false;
  }
  SQL_RETURN_IF_ERROR(CheckMaySignal(target.front().role, terminate));
  SQL_RETURN_IF_BASE_ERROR(cluster.Signal({terminate ? Kind::kTerminate : Kind::kCancel, pid}));
  if (!terminate || timeout_ms == 0 || pid == pid_) return true;
  const auto has_ended = [&]() -> SqlResult<bool> {
    SQL_ASSIGN_OR_RETURN_BASE(const auto left, cluster.Sessions(pid));
    return left.empty();
  };
  SQL_ASSIGN_OR_RETURN(const bool gone,
                       AwaitSessions(has_ended, std::chrono::milliseconds(
                                                    std::min<int64_t>(timeout_ms, INT32_MAX))));
  if (!gone) {
    Warn("01000", "backend with PID " + std::to_string(pid) + " did not terminate within " +
                      std::to_string(timeout_ms) + " milliseconds");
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
    for (const auto& other : others) SQL_RETURN_IF_ERROR(CheckMaySignal(other.role, true));
    for (const auto& other : others) {
      SQL_RETURN_IF_BASE_ERROR(cluster.Signal({SessionSignal::Kind::kTerminate, other.pid}));
    }
    return count == 0;
  };
  SQL_ASSIGN_OR_RETURN(const bool left, AwaitSessions(gone, kSessionsLeaveWait));
  if (left) return {};
  return SqlStatus("55006", "database \"" + database.name + "\" is being accessed by other users")
      .WithDetail(count == 1 ? "There is 1 other session using the database."
                             : "There are " + std::to_string(count) +
                                   " other sessions using the database.");
}

void Session::NoteQuery(std::string_view text) {
  constexpr size_t kBytesShown = 1023;  // track_activity_query_size less its end mark
  last_query_.assign(sql::ClipUtf8(text, kBytesShown));
  last_query_id_.reset();
  env::CurrentCrashNote()->Set(last_query_);
}

catalog::ActivityRow Session::Activity() {
  catalog::ActivityRow row;
  row.pid = pid_;
  row.user = user_;
  row.database = database_;
  row.role = role_oid_;
  row.database_oid = database_oid_;
  row.query_id = last_query_id_;
  if (waiting_) {
    row.wait_event_type = "Client";
    row.wait_event = "ClientRead";
  } else if (block_.txn() != nullptr && block_.txn()->waits_for_lock()) {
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
  row.state_changed = SqlMicros(state_changed_);
  if (!last_query_.empty()) row.query_started = SqlMicros(statement_started_);
  if (block_.state() != IdleState()) row.transaction_started = SqlMicros(block_.started());
  row.query = last_query_;
  if (running_) {
    row.state = "active";
  } else if (block_.state() == IdleState()) {
    row.state = "idle";
  } else {
    const bool failed = block_.state() == TransactionBlock::State::kFailed;
    row.state = failed ? "idle in transaction (aborted)" : "idle in transaction";
  }
  return row;
}

void Session::ConnectClusterViews() {
  ClusterView* cluster = &manager_->cluster();
  virtual_tables_.activity = [cluster] { return AsSqlResult(cluster->Sessions()); };
  virtual_tables_.statements = [cluster] { return AsSqlResult(cluster->Statements()); };
  virtual_tables_.slots = [this] { return manager_->replication().slots().Rows(); };
  virtual_tables_.slot_users = [cluster] { return AsSqlResult(cluster->SlotUsers()); };
  virtual_tables_.index_builds = [cluster] { return AsSqlResult(cluster->IndexBuilds()); };
}

void Session::CountStatement(Query& query, std::string_view literal_text, const Outcome& outcome) {
  if (query.normalized == nullptr) {
    std::string_view text = literal_text.empty() ? query.own_text : literal_text;
    if (text.empty()) text = query.text;
    // Utility statements keep their constants, as in PostgreSQL, unless one may be a password.
    const bool secret = query.statement->kind == parser::StatementKind::kCreateRole ||
                        query.statement->kind == parser::StatementKind::kAlterRole;
    query.normalized = std::make_shared<const NormalizedQuery>(
        NormalizeQuery(text, !IsPlanned(*query.statement) && !secret));
  }
  last_query_id_ = query.normalized->id;
  const std::chrono::duration<double, std::milli> took =
      services_.loop->clock().Monotonic() - statement_began_;
  const int64_t rows = std::atoll(outcome.tag.c_str() + (outcome.tag.rfind(' ') + 1));
  manager_->cluster().local_statements().Record(current_role(), database_oid_, *query.normalized,
                                                took.count(), rows);
}

sql::SqlStatus Session::ResetStatementStatistics(uint32_t role, uint32_t database,
                                                 int64_t query_id) {
  env::HoldLoopLock();
  if (!catalog::RoleAccess(*StatementCatalog(), current_role()).superuser()) {
    return catalog::PermissionDenied("function", "pg_stat_statements_reset");
  }
  SQL_RETURN_IF_BASE_ERROR(manager_->cluster().ResetStatements({role, database, query_id}));
  return {};
}

}  // namespace borealis::session
