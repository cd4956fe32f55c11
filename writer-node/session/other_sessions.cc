// Shows and signals the other sessions of this writer.
#include <algorithm>
#include <cstdlib>

#include "writer-node/catalog/privileges.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

// PostgreSQL waits as long, for clients that are just disconnecting.
constexpr env::Duration kSessionsLeaveWait = std::chrono::seconds(5);

}  // namespace

sql::SqlStatus Session::CheckMaySignal(const Session& target, bool terminate) {
  const catalog::SnapshotPtr snapshot = StatementCatalog();
  const catalog::RoleAccess access(*snapshot, current_role());
  if (!access.superuser() && catalog::RoleAccess(*snapshot, target.role_oid_).superuser()) {
    return {"42501", terminate ? "must be a superuser to terminate superuser process"
                               : "must be a superuser to cancel superuser query"};
  }
  if (access.HasPrivilegesOf(target.role_oid_) ||
      access.HasPrivilegesOf(catalog::kSignalBackendRoleOid)) {
    return {};
  }
  return {"42501", std::string("must be a member of the role whose ") +
                       (terminate ? "process is being terminated" : "query is being canceled") +
                       " or member of pg_signal_backend"};
}

sql::SqlResult<bool> Session::AwaitSessions(const std::function<bool()>& gone,
                                            env::Duration limit) {
  const env::MonotonicTime end = services_.loop->clock().Monotonic() + limit;
  while (!gone()) {
    if (services_.loop->clock().Monotonic() >= end) return false;
    SQL_RETURN_IF_ERROR(Sleep(0.005));
  }
  return true;
}

sql::SqlResult<bool> Session::SignalBackend(int32_t pid, bool terminate, int64_t timeout_ms) {
  Session* target = manager_->Find(pid);
  if (target == nullptr || !target->logged_in()) {
    Warn("01000", "PID " + std::to_string(pid) + " is not a PostgreSQL backend process");
    return false;
  }
  SQL_RETURN_IF_ERROR(CheckMaySignal(*target, terminate));
  if (!terminate) {
    target->CancelStatement();
    return true;
  }
  target->Terminate();
  if (timeout_ms == 0 || target == this) return true;
  // The pid alone could be a later session's by then; the object is only compared.
  SQL_ASSIGN_OR_RETURN(
      const bool gone,
      AwaitSessions([&] { return manager_->Find(pid) != target; },
                    std::chrono::milliseconds(std::min<int64_t>(timeout_ms, INT32_MAX))));
  if (!gone) {
    Warn("01000", "backend with PID " + std::to_string(pid) + " did not terminate within " +
                      std::to_string(timeout_ms) + " milliseconds");
  }
  return gone;
}

sql::SqlStatus Session::RequireNoSessionsIn(const catalog::DatabaseDescriptor& database,
                                            bool terminate) {
  const auto connected = [&] {
    return manager_->Select(
        [&](const Session& other) { return other.database_oid_ == database.oid; });
  };
  if (terminate) {
    for (const Session* other : connected()) SQL_RETURN_IF_ERROR(CheckMaySignal(*other, true));
  }
  const auto gone = [&] {
    const std::vector<Session*> others = connected();
    for (Session* other : others) {
      if (terminate && !other->terminate_) other->Terminate();
    }
    return others.empty();
  };
  SQL_ASSIGN_OR_RETURN(const bool left, AwaitSessions(gone, kSessionsLeaveWait));
  if (left) return {};
  const size_t count = connected().size();
  return SqlStatus("55006", "database \"" + database.name + "\" is being accessed by other users")
      .WithDetail(count == 1 ? "There is 1 other session using the database."
                             : "There are " + std::to_string(count) +
                                   " other sessions using the database.");
}

void Session::NoteQuery(std::string_view text) {
  constexpr size_t kBytesShown = 1023;  // track_activity_query_size less its end mark
  last_query_.assign(sql::ClipUtf8(text, kBytesShown));
}

catalog::ActivityRow Session::Activity() {
  catalog::ActivityRow row;
  row.pid = pid_;
  row.user = user_;
  row.database = database_;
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

std::vector<catalog::ActivityRow> Session::VisibleActivity() {
  const catalog::SnapshotPtr snapshot = StatementCatalog();
  const catalog::RoleAccess access(*snapshot, current_role());
  std::vector<catalog::ActivityRow> rows;
  for (Session* other : manager_->Select([](const Session&) { return true; })) {
    catalog::ActivityRow row = other->Activity();
    if (access.HasPrivilegesOf(other->role_oid_) ||
        access.HasPrivilegesOf(catalog::kReadAllStatsRoleOid)) {
      rows.push_back(std::move(row));
      continue;
    }
    catalog::ActivityRow& hidden = rows.emplace_back();
    hidden.pid = row.pid;
    hidden.user = row.user;
    hidden.database = row.database;
    hidden.application = row.application;
    hidden.query = "<insufficient privilege>";
  }
  return rows;
}

}  // namespace borealis::session
