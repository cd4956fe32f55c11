// psql, connect and top: the commands that reach a cluster's SQL port.
#include <algorithm>
#include <utility>

#include "common/env/process.h"
#include "common/env/subprocess.h"
#include "operator/specs/specs.h"
#include "plugin/commands/commands.h"
#include "plugin/commands/common.h"
#include "toolkit/clusters/sql_session.h"
#include "toolkit/clusters/top.h"

namespace borealis::plugin {
namespace {

using kube::At;
using kube::TextAt;

std::vector<Flag> WithRouteFlags(std::vector<Flag> flags) {
  flags.insert(flags.end(), {{"read-only", "", "Use the reader endpoint"},
                             {"pod", "POD", "Use only this writer or reader"}});
  return flags;
}

// A hibernated cluster would only make the client wait in vain.
Result<ForwardOptions> RouteTo(const Json& cluster) {
  if (kube::BoolAt(cluster, {"spec", "hibernate"})) {
    return Unavailable("the cluster " + kube::Name(cluster) +
                       " is hibernated: set its spec.hibernate to false");
  }
  return ForwardOptions{.ns = kube::Namespace(cluster), .cluster = kube::Name(cluster)};
}

Result<ForwardOptions> RouteFromFlags(const Invocation& invocation, const FoundCluster& cluster) {
  ASSIGN_OR_RETURN(ForwardOptions route, RouteTo(cluster.object));
  route.read_only = invocation.Bool("read-only");
  route.pod = invocation.Text("pod");
  route.on_error = [](const Status& error) { Note("kubectl-borealis: " + error.message()); };
  if (route.pod.empty()) return route;
  ASSIGN_OR_RETURN(const Json pod, cluster.client->Get(kube::Pods(), route.ns, route.pod));
  const std::string role = kube::Label(pod, specs::kRoleLabel);
  if (kube::Label(pod, specs::kClusterLabel) != route.cluster ||
      (role != "writer" && role != "reader")) {
    return InvalidArgument(route.pod + " is not a writer or reader of " + route.cluster);
  }
  return route;
}

// Returns the database that the operator created for the application.
std::string ApplicationDatabase(const Json& cluster) {
  if (TextAt(cluster, {"status", "appSecret"}).empty()) return "postgres";
  std::string database = TextAt(cluster, {"spec", "bootstrap", "initdb", "database"});
  return database.empty() ? "app" : database;
}

// With --username the password stays empty, and psql asks for it.
Result<sql_client::Credentials> PsqlLogin(const Invocation& invocation,
                                          const FoundCluster& cluster) {
  const bool superuser = invocation.Bool("superuser");
  if (superuser + invocation.Given("secret") + invocation.Given("username") > 1) {
    return InvalidArgument("give at most one of --superuser, --secret and --username");
  }
  sql_client::Credentials login{invocation.Text("username"), ""};
  if (!invocation.Given("username")) {
    const std::string secret = invocation.Given("secret") ? invocation.Text("secret")
                               : superuser                ? SuperuserSecret(cluster.object)
                                                          : ApplicationSecret(cluster.object);
    ASSIGN_OR_RETURN(login, ReadLogin(*cluster.client, invocation.ns(), secret));
  }
  if (invocation.Given("username")) login.database = ApplicationDatabase(cluster.object);
  if (invocation.Given("dbname")) login.database = invocation.Text("dbname");
  return login;
}

Status RunPsql(Invocation& invocation) {
  ASSIGN_OR_RETURN(const FoundCluster cluster, FindCluster(invocation));
  ASSIGN_OR_RETURN(ForwardOptions route, RouteFromFlags(invocation, cluster));
  ASSIGN_OR_RETURN(const sql_client::Credentials login, PsqlLogin(invocation, cluster));
  ASSIGN_OR_RETURN(const auto forwarder, Forwarder::Start(*cluster.client, std::move(route)));
  // Everything goes through the environment: other users can read a command line, and psql would
  // take a database's name there for a connection string. PGSERVICE and PGHOSTADDR would lead the
  // password to another server.
  env::SubprocessOptions psql{.command = invocation.after_dashes(),
                              .environment = {{"PGHOST", "127.0.0.1"},
                                              {"PGPORT", std::to_string(forwarder->port())},
                                              {"PGUSER", login.user},
                                              {"PGDATABASE", login.database},
                                              {"PGSSLMODE", "prefer"},
                                              {"PGGSSENCMODE", "disable"},
                                              {"PGSSLROOTCERT", std::nullopt},
                                              {"PGHOSTADDR", std::nullopt},
                                              {"PGSERVICE", std::nullopt}},
                              .foreground = true};
  psql.command.insert(psql.command.begin(), "psql");
  if (!login.password.empty()) psql.environment["PGPASSWORD"] = login.password;
  const Result<env::SubprocessResult> ran = env::RunSubprocess(psql);
  if (ran.code() == Code::kNotFound) {
    return NotFound(
        "psql is not installed; install PostgreSQL's client, or use the command connect");
  }
  RETURN_IF_ERROR(ran.status());
  invocation.exit_code = ran->exit_code;
  return Status::Ok();
}

Status RunConnect(Invocation& invocation) {
  ASSIGN_OR_RETURN(const int64_t port, invocation.Number("port", 0, 65535));
  ASSIGN_OR_RETURN(const FoundCluster cluster, FindCluster(invocation));
  ASSIGN_OR_RETURN(ForwardOptions route, RouteFromFlags(invocation, cluster));
  const std::string address = route.address = invocation.Text("address");
  route.port = static_cast<uint16_t>(port);
  const auto forwarder = Forwarder::Start(*cluster.client, std::move(route));
  if (forwarder.code() == Code::kAlreadyExists) {
    return AlreadyExists(forwarder.status().message() + "; choose another with --port");
  }
  RETURN_IF_ERROR(forwarder.status());
  env::ExitOnShutdownSignals();

  const std::string where =
      (address.find(':') == std::string::npos ? address : "[" + address + "]") + ":" +
      std::to_string((*forwarder)->port());
  const std::string secret = ApplicationSecret(cluster.object);
  const std::string uri =
      "postgresql://" + where + "/" + UrlEscape(ApplicationDatabase(cluster.object));
  const Json facts = {
      {"host", address}, {"port", (*forwarder)->port()}, {"uri", uri}, {"secret", secret}};
  Print(Structured(invocation, facts)
            .value_or("Forwarding from " + where + " to " + invocation.Argument(0) + "\n  " + uri +
                      "\n  The user and password are in the Secret " + secret + ".\n"));
  for (kube::Stopper never;;) never.WaitFor(std::chrono::hours(1));
}

// Statements often span lines and are indented.
std::string Squeezed(std::string text, size_t bytes_max) {
  text = Printable(text);
  const auto both_blank = [](char a, char b) { return a == ' ' && b == ' '; };
  text.erase(std::unique(text.begin(), text.end(), both_blank), text.end());
  if (text.size() <= bytes_max) return text;
  size_t end = bytes_max - 3;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  return text.substr(0, end) + "...";
}

std::string TopTable(const TopView& view, const Json& items) {
  constexpr size_t kInnerCellMax = 50, kLastCellMax = 200;
  if (items.empty()) return "No " + view.name + ".\n";
  std::vector<TableRow> rows(items.size() + 1);
  for (const TopColumn& column : view.columns) {
    const size_t bytes_max = &column == &view.columns.back() ? kLastCellMax : kInnerCellMax;
    rows[0].push_back(column.heading);
    for (size_t i = 0; i < items.size(); ++i) {
      rows[i + 1].push_back(Squeezed(Cell(At(items[i], {column.key.c_str()})), bytes_max));
    }
  }
  return FormatTable(rows, TerminalWidth());
}

Result<std::string> RenderTop(const Invocation& invocation, sql_client::Connection& connection,
                              int limit) {
  const std::string only = invocation.Argument(1);
  Json all = Json::object();
  std::vector<std::string> tables;
  for (const TopView& view : TopViews()) {
    if (only.empty() ? view.optional : view.name != only) continue;
    ASSIGN_OR_RETURN(all[view.name], RunTopView(connection, view, limit));
    const bool titled = only.empty() && !all[view.name].empty();
    tables.push_back((titled ? "Top " + view.name + ":\n" : "") + TopTable(view, all[view.name]));
  }
  return Structured(invocation, all).value_or(Joined(tables, "\n"));
}

Status RunTop(Invocation& invocation) {
  ASSIGN_OR_RETURN(const int64_t limit, invocation.Number("limit", 1, 10000));
  ASSIGN_OR_RETURN(const FoundCluster cluster, FindCluster(invocation));
  ASSIGN_OR_RETURN(const ForwardOptions route, RouteTo(cluster.object));
  const std::string secret =
      invocation.Given("secret") ? invocation.Text("secret") : SuperuserSecret(cluster.object);
  ASSIGN_OR_RETURN(const auto login, ReadLogin(*cluster.client, route.ns, secret));
  SqlSession session;
  return ShowOrWatch(invocation, [&]() -> Result<Frame> {
    if (session.connection == nullptr || !session.connection->usable()) {
      ASSIGN_OR_RETURN(session, OpenSqlSession(*cluster.client, route, login));
      // The superuser must not run a function or operator that another role has put into public.
      const sql_client::Answer set =
          session.connection->Execute("SET search_path = pg_catalog", {}, std::chrono::seconds(15));
      if (!set.ok) {
        session.connection.reset();
        return Unavailable(set.message);
      }
    }
    ASSIGN_OR_RETURN(std::string text,
                     RenderTop(invocation, *session.connection, static_cast<int>(limit)));
    return Frame{std::move(text)};
  });
}

}  // namespace

Command PsqlCommand() {
  return {"psql",
          "CLUSTER [-- PSQL_ARGUMENTS]",
          "Run psql on a cluster, as the application's owner",
          {"psql shop", "psql shop --superuser -- -c 'CREATE DATABASE reports'",
           "psql shop -U alice -d reports"},
          WithRouteFlags(
              {{"superuser", "", "Log in as postgres"},
               {"secret", "NAME", "Log in with this connection Secret"},
               {"username", "ROLE", "Log in as this role; psql asks for the password", "", 'U'},
               {"dbname", "NAME", "The database", "", 'd'}}),
          RunPsql};
}

Command ConnectCommand() {
  return {"connect",
          "CLUSTER",
          "Open a local port to a cluster that survives the loss of pods",
          {"connect shop", "connect shop --read-only --port=15433"},
          WithRouteFlags({{"port", "N", "The local port; 0 picks a free one", "5432", 'p'},
                          {"address", "ADDRESS", "The local address", "127.0.0.1"},
                          OutputFlag()}),
          RunConnect};
}

Command TopCommand() {
  std::vector<std::string> views;
  for (const TopView& view : TopViews()) views.push_back(view.name);
  return {"top",
          "CLUSTER [VIEW]",
          "Show the heaviest statements, lock waits and conflicts",
          {"top shop", "top shop waits --watch", "top shop statements --limit=50 -o json"},
          WithWatchFlags({{"limit", "N", "Rows in each view", "10"},
                          {"secret", "NAME", "Log in with this Secret, not the superuser's"}}),
          RunTop,
          std::move(views)};
}

}  // namespace borealis::plugin
