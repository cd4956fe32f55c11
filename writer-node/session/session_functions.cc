#include "writer-node/session/session_functions.h"

#include <algorithm>

#include "common/env/loop_lock.h"
#include "common/sql/sqlstate.h"
#include "writer-node/executor/give_way.h"
#include "writer-node/session/client_text.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/errors.h"
#include "writer-node/session/history/history_session.h"
#include "writer-node/session/replication/replication_session.h"

namespace borealis::session {

SessionFunctions::SessionFunctions(const SessionParts& session, SessionManager* manager,
                                   WorkOwner* work, const catalog::VirtualContext* tables)
    : LockViews(&session.runner),
      MeasuredSizes(&session.runner),
      SessionViews(&session.runner, tables),
      session_(session),
      manager_(manager),
      services_(manager->services()),
      settings_(session.settings),
      block_(session.block),
      work_(*work),
      lookup_(this, [this] { return session_.runner.LookupCatalog(); }) {}

std::vector<std::string> SessionFunctions::SearchPath(bool with_implicit) {
  env::HoldLoopLock();
  const PlanScope& scope = session_.runner.ScopeFor(*session_.runner.StatementCatalog());
  std::vector<std::string> path = scope.search_path;
  std::erase(path, "pg_temp");
  if (!with_implicit) return path;
  for (const std::string& implicit : {std::string("pg_catalog"), scope.temp_schema}) {
    if (!implicit.empty() && std::ranges::find(path, implicit) == path.end()) {
      path.insert(path.begin(), implicit);
    }
  }
  return path;
}

void SessionFunctions::Notify(sql::NoticeLevel level, const sql::SqlError& notice) {
  if (WorkWatch* const watch = work_context.watch) {
    watch->BeforeEffect();
    return RunShared([&] { Notify(level, notice); });
  }
  env::HoldLoopLock();
  const std::string& least = settings_.Text(SettingId::kClientMinMessages);
  pgwire::Severity severity = pgwire::Severity::kInfo;  // always sent
  switch (level) {
    case sql::NoticeLevel::kDebug:
      if (!least.starts_with("debug")) return;
      severity = pgwire::Severity::kDebug;
      break;
    case sql::NoticeLevel::kInfo:
      break;
    case sql::NoticeLevel::kNotice:
      if (least == "error" || least == "warning") return;
      severity = pgwire::Severity::kNotice;
      break;
    case sql::NoticeLevel::kWarning:
      if (least == "error") return;
      severity = pgwire::Severity::kWarning;
      break;
  }
  session_.runner.code().SendNotice([&] {
    session_.connection.out().Notice(
        ToClient(settings_.client_encoding(), ToFields(SqlStatus(notice), severity)));
  });
}

// Long computations call this. Timers and cancel requests run only if they let the loop turn.
sql::SqlStatus SessionFunctions::CheckCancel() {
  const UnwatchedScope unwatched;
  executor::GiveWay();
  const Status status = work_.Check(0);
  if (status.code() == Code::kResourceExhausted)
    return sql::SqlStatus(sql::sqlstate::kOutOfMemory, "out of memory")
        .WithDetail(status.message());
  if (status.ok()) return {};
  SqlStatus why;
  RunShared([&] { why = session_.statement.CancelStatus(); });
  return why;
}

sql::HistoryAccess* SessionFunctions::History() {
  env::HoldLoopLock();
  return &session_.runner.Hooks<HistorySession>();
}

sql::RoutineRunner* SessionFunctions::Routines() {
  NoteSharedData();  // the interpreter cannot be unwound
  return &session_.runner.code().runtime();
}

sql::SqlStatus SessionFunctions::DumpExtensionTable(uint32_t table, std::string_view condition) {
  env::HoldLoopLock();
  return session_.runner.code().DumpExtensionTable(table, condition);
}

sql::ReplicationAccess* SessionFunctions::Replication() {
  env::HoldLoopLock();
  return &session_.runner.replication();
}

}  // namespace borealis::session
