// Runs the functions that are registered in pgtle.feature_info: docs/applications/extensions.md.

#include <string>
#include <utility>
#include <vector>

#include "common/sql/types.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

// A hook that hangs must not keep a connection's slot.
constexpr const char* kLoginHookTimeout = "5s";

catalog::RoutineDescriptor HookEnvironment(catalog::Oid role) {
  catalog::RoutineDescriptor environment;
  environment.security_definer = true;
  environment.owner = role;
  environment.settings = {{"search_path", "pg_catalog, public, pg_temp"}};
  return environment;
}

}  // namespace

// Each query runs as the owner of what it names, never as the session's role, which may have more
// rights.
sql::SqlStatus CodeSession::RunHooks(
    const std::string& feature, const std::string& arguments,
    const std::function<sql::SqlStatus(const sql::Datum&)>& check) {
  const catalog::SnapshotPtr catalog = Catalog();
  const catalog::TablePtr registry = catalog->FindTable("pgtle", "feature_info");
  if (registry == nullptr || catalog->FindExtension("pg_tle") == nullptr) return {};

  std::vector<catalog::Oid> hooks;
  const std::string list =
      "SELECT obj_identity::regprocedure::oid FROM pgtle.feature_info WHERE feature = '" + feature +
      "' ORDER BY schema_name, proname";
  SQL_RETURN_IF_ERROR(RunText(list, HookEnvironment(registry->owner), [&hooks](sql::Row* row) {
    hooks.push_back(static_cast<catalog::Oid>((*row)[0].int_value()));
    return true;
  }));
  const Settings::Mark settings = session_.settings_.SetMark();
  for (const catalog::Oid oid : hooks) {
    const catalog::RoutinePtr hook = Catalog()->FindRoutineByOid(oid);
    if (hook == nullptr) return {"42883", "a " + feature + " hook is not a user-defined function"};
    const std::string call = "SELECT " + sql::QuoteIdentifier(hook->schema) + "." +
                             sql::QuoteIdentifier(hook->name) + "(" + arguments + ")::text";
    SQL_RETURN_IF_ERROR(RunText(call, HookEnvironment(hook->owner),
                                [&check](sql::Row* row) -> sql::SqlResult<bool> {
                                  SQL_RETURN_IF_ERROR(check((*row)[0]));
                                  return true;
                                }));
    session_.settings_.RollbackTo(settings);
  }
  return {};
}

sql::SqlStatus CodeSession::CheckPassword(const catalog::RoleDescriptor& role,
                                          const std::string& password) {
  if (role.superuser || password.empty()) return {};
  const bool hashed = role.scram_verifier == password;
  const std::string until = role.valid_until
                                ? sql::QuoteLiteral(sql::ToText(sql::Type{sql::oid::kTimestamptz},
                                                                sql::Datum::Int(*role.valid_until)))
                                : "NULL";
  return RunHooks("passcheck",
                  sql::QuoteLiteral(role.name) + "::text, " + sql::QuoteLiteral(password) +
                      "::text, " +
                      (hashed ? "'PASSWORD_TYPE_SCRAM_SHA_256', " : "'PASSWORD_TYPE_PLAINTEXT', ") +
                      until + "::timestamptz, " + (role.valid_until ? "false" : "true"),
                  [](const sql::Datum&) { return sql::SqlStatus(); });
}

sql::SqlStatus CodeSession::CheckLogin(const catalog::CatalogSnapshot& catalog,
                                       const catalog::RoleDescriptor& role,
                                       const std::string& application) {
  // Superusers can always log in, to repair a hook. The operator must not be locked out either.
  if (role.superuser || role.name == "borealis_operator" ||
      catalog.ForDatabase(session_.client_.database_oid)->FindExtension("pg_tle") == nullptr)
    return {};
  const std::string peer = session_.connection_.peer_address();
  const std::string arguments =
      "ROW(false, " + sql::QuoteLiteral(peer.substr(0, peer.rfind(':'))) + ", '', 0, 0, " +
      sql::QuoteLiteral(session_.client_.database) + ", " + sql::QuoteLiteral(role.name) + ", " +
      sql::QuoteLiteral(application) + ")::pgtle.clientauth_port_subset, 0";
  const auto work = [&](Outcome*) -> sql::SqlStatus {
    SQL_RETURN_IF_ERROR(session_.ExactCatalog().status());
    return RunHooks("clientauth", arguments, [](const sql::Datum& answer) {
      return answer.is_null() || answer.string_value().empty()
                 ? sql::SqlStatus()
                 : sql::SqlStatus("28000", std::string(answer.string_value()));
    });
  };

  Settings& settings = session_.settings_;
  const Settings::Mark mark = settings.SetMark();
  SQL_RETURN_IF_ERROR(settings.SetText("statement_timeout", kLoginHookTimeout, /*local=*/false));
  session_.BeginStatement();
  settings.RollbackTo(mark);
  Outcome outcome;
  sql::SqlStatus status = session_.RunInTransaction(work, /*auto_commit=*/true, &outcome);
  session_.EndStatement();
  return status;
}

}  // namespace borealis::session
