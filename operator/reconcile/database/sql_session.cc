#include "operator/reconcile/database/sql_session.h"

#include <chrono>

#include "common/pki/bundle.h"
#include "operator/reconcile/secrets/store.h"
#include "operator/specs/tls.h"

namespace borealis::reconcile {
namespace {

constexpr env::Duration kSqlConnectTimeout = std::chrono::seconds(5);
constexpr env::Duration kSqlStatementTimeout = std::chrono::seconds(60);
constexpr const char* kPasswordAppliedAnnotation = "borealisdb.io/password-applied";

Status StatusOfAnswer(const sql_client::Answer& answer) {
  if (answer.ok) return Status::Ok();
  const std::string text =
      answer.message + (answer.detail.empty() ? "" : " (" + answer.detail + ")");
  // Connection trouble, a conflict, a lack of resources, a shutdown or a lock timeout.
  for (const char* passing : {"08", "40", "53", "57", "55P03"}) {
    if (answer.lost || answer.sqlstate.starts_with(passing)) return Unavailable(text);
  }
  return InvalidArgument(text);
}

Result<std::string> SuperuserPassword(const Context& context, const api::Cluster& cluster) {
  ASSIGN_OR_RETURN(const Json secret, ReadSecret(context, cluster.ns, specs::SecretName(cluster)));
  std::string password = PasswordIn(secret);
  if (password.empty())
    return Unavailable("the Secret " + specs::SecretName(cluster) + " has no password");
  return password;
}

// It stands beside the password, so it tells a reader of the Secret nothing new.
std::string AppliedMark(const api::Cluster& cluster, const Json& secret) {
  return pki::Sha256Hex(kube::TextAt(cluster.status, {"clusterId"}) + '\0' +
                        EntryOf(DataOf(secret), "user") + '\0' + PasswordIn(secret));
}

}  // namespace

Result<SqlSession> SqlSession::Open(const Context& context, const api::Cluster& cluster,
                                    sql_client::Credentials login) {
  Status failure = Unavailable("no writer of the cluster " + cluster.name + " serves");
  login.application = specs::kManagedBy;
  for (int n = 0; n < cluster.writers; ++n) {
    const Json pod = context.reader.Get(kube::Pods(), cluster.ns, specs::WriterName(cluster, n));
    if (!PodReady(pod) || kube::Label(pod, specs::kServingLabel) != "true") continue;
    login.bind_channel =
        specs::TlsStepOf(pod) != specs::TlsStep::kPlain && specs::ServerSecretName(cluster).empty();
    auto opened = sql_client::Connection::Open(
        {kube::Name(pod), kube::TextAt(pod, {"status", "podIP"}), std::to_string(specs::kSqlPort)},
        login, kSqlConnectTimeout);
    failure = opened.status();
    if (failure.code() == Code::kUnauthenticated) break;
    if (!opened.ok()) continue;
    // A ParameterGroup's defaults are meant for applications.
    SqlSession session(*std::move(opened));
    failure = session.Run(
        "SELECT set_config('statement_timeout', '0', false), set_config('lock_timeout', '10s', "
        "false), "
        "set_config('default_transaction_read_only', 'off', false), "
        "set_config('client_encoding', 'UTF8', false), "
        "set_config('borealis.read_consistency', 'strong', false)");
    if (failure.ok()) return session;
  }
  return failure;
}

Result<SqlSession> SqlSession::AsSuperuser(const Context& context, const api::Cluster& cluster,
                                           const std::string& database) {
  ASSIGN_OR_RETURN(const std::string password, SuperuserPassword(context, cluster));
  return Open(context, cluster, {"postgres", password, database});
}

// The role's password is derived from the superuser's: so it needs no Secret of its own, and
// changes with that one.
Result<SqlSession> SqlSession::AsOperator(const Context& context, const api::Cluster& cluster,
                                          const std::string& database) {
  ASSIGN_OR_RETURN(const std::string seed, SuperuserPassword(context, cluster));
  const std::string role = specs::kOperatorRole, password = pki::Sha256Hex(role + '\0' + seed);
  Result<SqlSession> session = Open(context, cluster, {role, password, database});
  if (session.code() != Code::kUnauthenticated) return session;
  ASSIGN_OR_RETURN(SqlSession superuser, AsSuperuser(context, cluster, "postgres"));
  ASSIGN_OR_RETURN(const bool exists, superuser.HasRole(role));
  if (!exists) {
    // DROP DATABASE ... WITH (FORCE) needs pg_signal_backend.
    // Another thread may have been faster; the next attempt finds the role.
    const Status created = superuser.Run(specs::CreateRoleStatement(role) +
                                         " CREATEDB CREATEROLE IN ROLE pg_signal_backend");
    if (!created.ok()) return Unavailable(created.message());
  }
  RETURN_IF_ERROR(superuser.SetPassword(role, password));
  return Open(context, cluster, {role, password, database});
}

Status SqlSession::Run(const std::string& statement) {
  return StatusOfAnswer(connection_->Execute(statement, {}, kSqlStatementTimeout));
}

Status SqlSession::RunAtomically(const specs::Statements& statements) {
  RETURN_IF_ERROR(Run("BEGIN"));
  for (const std::string& statement : statements) {
    Status status = Run(statement);
    if (status.ok()) continue;
    if (connection_->usable()) (void)Run("ROLLBACK");
    return status;
  }
  return Run("COMMIT");
}

Result<std::optional<std::string>> SqlSession::Value(const std::string& query,
                                                     const std::string& parameter) {
  const sql_client::Answer answer = connection_->Execute(query, {parameter}, kSqlStatementTimeout);
  RETURN_IF_ERROR(StatusOfAnswer(answer));
  return answer.rows.empty() ? std::nullopt : std::optional(answer.rows[0].at(0));
}

Result<bool> SqlSession::HasRole(const std::string& name) {
  ASSIGN_OR_RETURN(const auto found,
                   Value("SELECT 1 FROM pg_catalog.pg_roles WHERE rolname = $1", name));
  return found.has_value();
}

Status SqlSession::SetPassword(const std::string& role, const std::string& password) {
  ASSIGN_OR_RETURN(const std::string verifier, connection_->ScramVerifier(password));
  return Run(specs::PasswordStatement(role, verifier));
}

bool IsPasswordApplied(const api::Cluster& cluster, const Json& secret) {
  return kube::Annotation(secret, kPasswordAppliedAnnotation) == AppliedMark(cluster, secret);
}

Status ApplyPassword(const Context& context, const api::Cluster& cluster, const Json& secret,
                     SqlSession& session) {
  RETURN_IF_ERROR(session.SetPassword(EntryOf(DataOf(secret), "user"), PasswordIn(secret)));
  return AnnotateSecret(context, secret, kPasswordAppliedAnnotation, AppliedMark(cluster, secret));
}

}  // namespace borealis::reconcile
