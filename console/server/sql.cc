// SQL for the editor, the activity page and the catalog. A session runs through a port-forward of
// the user's, so it needs the same Kubernetes rights as `kubectl borealis psql`, and a role's
// password.
#include "console/server/call.h"
#include "console/server/sql_sessions.h"
#include "toolkit/clusters/catalog.h"
#include "toolkit/clusters/top.h"

namespace borealis::console {
namespace {

constexpr int kTopRows = 50;
constexpr env::Duration kWriterPatience = std::chrono::seconds(5);
constexpr env::Duration kSettingTimeout = std::chrono::seconds(15);

Result<sql_client::Credentials> LoginOf(const Call& call, const std::string& ns) {
  sql_client::Credentials login{.user = kube::TextAt(call.body, {"user"}),
                                .password = kube::TextAt(call.body, {"password"})};
  if (const std::string secret = kube::TextAt(call.body, {"secret"}); !secret.empty()) {
    RETURN_IF_ERROR(CheckName("Secret name", secret));
    ASSIGN_OR_RETURN(login, plugin::ReadLogin(*call.client, ns, secret));
  }
  // For empty ones libpq would take those of the console's own environment.
  if (login.user.empty() || login.password.empty()) {
    return InvalidArgument("logging in needs a role and its password");
  }
  if (std::string database = kube::TextAt(call.body, {"database"}); !database.empty()) {
    login.database = std::move(database);
  }
  login.application = "borealis-console";
  return login;
}

Result<std::shared_ptr<HeldSession>> SessionOf(const Call& call) {
  return call.sessions.Find(call.request.Query("session"), call.token);
}

// Asks the API server first, so that a session is of no use once its token has expired or its user
// has lost access to the cluster.
Result<std::unique_lock<std::mutex>> TakeTurn(HeldSession& session) {
  std::unique_lock turn(session.busy, std::try_to_lock);
  if (!turn) return Status(Code::kConflict, "the session is still running a statement");
  session.cancel = false;
  RETURN_IF_ERROR(
      session.client->Get(kube::MultiMasterClusters(), session.ns, session.cluster).status());
  return turn;
}

Status CloseIfLost(const Call& call, const HeldSession& session) {
  if (session.sql.connection->usable()) return Status::Ok();
  call.sessions.Close(call.request.Query("session"));
  return NotFound("the SQL session has ended");
}

Json MessageJson(const sql_client::ServerMessage& message) {
  return {{"severity", message.severity}, {"sqlstate", message.sqlstate},
          {"message", message.message},   {"detail", message.detail},
          {"hint", message.hint},         {"position", message.position}};
}

Json StatementJson(const sql_client::StatementResult& statement) {
  Json columns = Json::array(), rows = Json::array();
  for (const sql_client::ScriptColumn& column : statement.columns) {
    columns.push_back({{"name", column.name}, {"type", column.type_oid}});
  }
  for (const auto& row : statement.rows) {
    Json& values = rows.emplace_back(Json::array());
    for (const auto& value : row) values.push_back(value ? Json(*value) : Json());
  }
  return {{"tag", statement.tag},
          {"columns", std::move(columns)},
          {"rows", std::move(rows)},
          {"rowCount", statement.row_count}};
}

Json ScriptJson(const sql_client::ScriptResult& result) {
  constexpr const char* kStates[] = {"idle", "open", "failed"};
  Json json = {{"statements", Json::array()},
               {"notices", Json::array()},
               {"transaction", kStates[static_cast<int>(result.transaction)]},
               {"lost", result.lost}};
  for (const auto& statement : result.statements) {
    json["statements"].push_back(StatementJson(statement));
  }
  for (const auto& notice : result.notices) json["notices"].push_back(MessageJson(notice));
  if (result.error) json["error"] = MessageJson(*result.error);
  return json;
}

}  // namespace

Result<Json> OpenSql(Call& call) {
  ASSIGN_OR_RETURN(const Json cluster, GetCluster(call));
  auto session = std::make_shared<HeldSession>();
  session->owner = call.token;
  session->ns = kube::Namespace(cluster);
  session->cluster = kube::Name(cluster);
  session->client = call.client;
  ASSIGN_OR_RETURN(const sql_client::Credentials login, LoginOf(call, session->ns));
  const plugin::ForwardOptions where{
      .ns = session->ns, .cluster = session->cluster, .patience = kWriterPatience};
  ASSIGN_OR_RETURN(session->sql, plugin::OpenSqlSession(*call.client, where, login));
  ASSIGN_OR_RETURN(const std::string id, call.sessions.Add(std::move(session)));
  return Json{{"id", id}, {"user", login.user}, {"database", login.database}};
}

Result<Json> CloseSql(Call& call) {
  if (SessionOf(call).ok()) call.sessions.Close(call.request.Query("session"));
  return Json::object();
}

Result<Json> CancelSql(Call& call) {
  ASSIGN_OR_RETURN(const auto session, SessionOf(call));
  session->cancel = true;
  return Json::object();
}

Result<Json> RunSql(Call& call) {
  const std::string sql = kube::TextAt(call.body, {"sql"});
  // libpq would cut the text there, and could drop a WHERE clause with it.
  if (sql.find('\0') != std::string::npos) return InvalidArgument("SQL cannot hold a zero byte");
  ASSIGN_OR_RETURN(const auto session, SessionOf(call));
  ASSIGN_OR_RETURN(const auto turn, TakeTurn(*session));
  const env::MonotonicTime began = env::SystemClock().Monotonic();
  const sql_client::ScriptResult result = session->sql.connection->RunScript(
      sql, {.cancelled = [&session] { return session->cancel || session->closed; }});
  session->last_used = env::SystemClock().Monotonic();
  if (result.lost) call.sessions.Close(call.request.Query("session"));
  Json json = ScriptJson(result);
  json["seconds"] = static_cast<double>((session->last_used.load() - began).count()) / 1e6;
  return json;
}

Result<Json> GetTop(Call& call) {
  ASSIGN_OR_RETURN(const auto session, SessionOf(call));
  ASSIGN_OR_RETURN(const auto turn, TakeTurn(*session));
  // The superuser must not run a function or operator that another role has put into public.
  const sql_client::Answer set =
      session->sql.connection->Execute("SET search_path = pg_catalog", {}, kSettingTimeout);
  RETURN_IF_ERROR(CloseIfLost(call, *session));
  if (!set.ok) return Unavailable("cannot set the search path: " + set.message);
  Json views = Json::object();
  for (const plugin::TopView& view : plugin::TopViews()) {
    if (view.optional && call.request.Query("views") != "all") continue;
    Result<Json> rows = plugin::RunTopView(*session->sql.connection, view, kTopRows);
    RETURN_IF_ERROR(CloseIfLost(call, *session));
    if (!rows.ok()) return rows.status();
    views[view.name] = std::move(*rows);
  }
  return views;
}

Result<Json> GetCatalog(Call& call) {
  ASSIGN_OR_RETURN(const auto session, SessionOf(call));
  ASSIGN_OR_RETURN(const auto turn, TakeTurn(*session));
  Result<Json> rows = plugin::ReadCatalog(*session->sql.connection, call.request.Query("view"),
                                          call.request.Query("table"));
  RETURN_IF_ERROR(CloseIfLost(call, *session));
  return rows;
}

}  // namespace borealis::console
