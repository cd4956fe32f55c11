#include "writer-node/session/query_activity.h"

#include <chrono>
#include <cstdlib>

#include "common/base/work_context.h"
#include "common/env/crash.h"
#include "writer-node/session/audit/log_text.h"
#include "writer-node/session/cluster_view.h"
#include "writer-node/session/statement_statistics.h"

namespace borealis::session {

void QueryActivity::NoteQuery(std::string_view text) {
  constexpr size_t kBytesShown = 1023;  // track_activity_query_size less its end mark
  const std::string_view shown = sql::ClipUtf8(text, kBytesShown);
  if (MaySetPassword(text)) {
    last_query_ = WithoutSecrets(shown);
  } else {
    last_query_.assign(shown);
  }
  last_query_id_.reset();
  env::CurrentCrashNote()->Set(last_query_);
}

void QueryActivity::CountStatement(Query& query, std::string_view literal_text, catalog::Oid role,
                                   const Outcome& outcome) {
  const AccountScope shared;
  if (query.normalized == nullptr) {
    std::string_view text = literal_text.empty() ? query.own_text : literal_text;
    if (text.empty()) text = query.text;
    // Utility statements keep their constants, as in PostgreSQL, unless one may be a password.
    const bool secret = query.statement->kind == parser::StatementKind::kCreateRole ||
                        query.statement->kind == parser::StatementKind::kAlterRole ||
                        (!IsPlanned(*query.statement) && MaySetPassword(text));
    query.normalized = std::make_shared<const NormalizedQuery>(
        NormalizeQuery(text, !IsPlanned(*query.statement) && !secret));
  }
  last_query_id_ = query.normalized->id;
  const std::chrono::duration<double, std::milli> took = statement_.Elapsed();
  const int64_t rows = std::atoll(outcome.tag.c_str() + (outcome.tag.rfind(' ') + 1));
  manager_.cluster().local_statements()->Record(role, client_.database_oid, *query.normalized,
                                                took.count(), rows);
}

// Constants and parameters are left out: they may be passwords or personal data, and logs are read
// by people who have no access to the tables. The level is info because warnings are folded.
void QueryActivity::LogIfSlow(std::string_view step, const sql::SqlStatus& status,
                              std::string_view text) {
  const int64_t limit_ms = settings_.Int(SettingId::kLogMinDurationStatement);
  if (limit_ms < 0) return;
  const env::Duration took = statement_.Elapsed();
  if (took < std::chrono::milliseconds(limit_ms)) return;
  const std::string shown = text.empty() ? last_query_ : HidePasswords(text);
  manager_.metrics().slow_statements.Add();
  manager_.services().logger.Info(
      "slow statement",
      {{"duration", took},
       {"step", step},
       {"sqlstate", status.sqlstate()},
       {"pid", client_.pid},
       {"user", NameForLog(client_.user)},
       {"database", NameForLog(client_.database)},
       {"application", NameForLog(settings_.Text(SettingId::kApplicationName))},
       {"statement",
        SplitForLog(NormalizeQuery(shown, /*keep_constants=*/false).text, 1).front()}});
}

}  // namespace borealis::session
