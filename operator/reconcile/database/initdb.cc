// Finishes what the writers began when they created a cluster's first database and its owner.
#include <chrono>

#include "operator/reconcile/database/controllers.h"
#include "operator/reconcile/database/declared.h"
#include "operator/reconcile/secrets/secrets.h"
#include "operator/reconcile/secrets/store.h"

namespace borealis::reconcile {
namespace {

// The transaction also leaves this comment on the operator's role. So the statements run once, even
// if the operator dies before it can annotate the Secret, or the Secret is lost.
constexpr const char* kInitComment = "postInitSQL has run";

Status RunPostInitSql(const Context& context, const api::Cluster& cluster, const Json& statements) {
  const specs::Login login = specs::InitialLogin(cluster);
  ASSIGN_OR_RETURN(SqlSession session, SqlSession::AsSuperuser(context, cluster, login.database));
  ASSIGN_OR_RETURN(const auto comment,
                   session.Value("SELECT pg_catalog.shobj_description(oid, 'pg_authid') "
                                 "FROM pg_catalog.pg_roles WHERE rolname = $1",
                                 specs::kOperatorRole));
  if (comment == kInitComment) return Status::Ok();
  specs::Statements all = {"SET LOCAL ROLE " + specs::QuoteName(login.user)};
  for (const Json& statement : statements) all.push_back(statement.get<std::string>());
  all.emplace_back("RESET ROLE");
  all.push_back("COMMENT ON ROLE " + specs::QuoteName(specs::kOperatorRole) + " IS " +
                specs::QuoteText(kInitComment));
  return session.RunAtomically(all);
}

Status FinishInitdb(const Context& context, const api::Cluster& cluster) {
  const Json secret =
      context.reader.Get(kube::Secrets(), cluster.ns, specs::AppSecretName(cluster));
  if (kube::Label(secret, specs::kClusterLabel) != cluster.name || PasswordIn(secret).empty()) {
    return Status::Ok();
  }
  const Json& statements = cluster.At("/bootstrap/initdb/postInitSQL");
  const bool runs_sql =
      !statements.empty() && kube::Annotation(secret, kInitAnnotation) != kInitDone;
  if (!runs_sql && IsPasswordApplied(cluster, secret)) return Status::Ok();
  ASSIGN_OR_RETURN(SqlSession session, SqlSession::AsOperator(context, cluster));
  if (!IsPasswordApplied(cluster, secret)) {
    // The user may have dropped the role.
    ASSIGN_OR_RETURN(const bool exists, session.HasRole(specs::InitialLogin(cluster).user));
    if (exists) RETURN_IF_ERROR(ApplyPassword(context, cluster, secret, session));
  }
  if (!runs_sql) return Status::Ok();
  Status ran = RunPostInitSql(context, cluster, statements);
  if (!ran.ok() && ran.code() != Code::kInvalidArgument) return ran;
  return AnnotateSecret(context, secret, kInitAnnotation, ran.ok() ? kInitDone : ran.message());
}

}  // namespace

Controller InitdbController(const Context& context) {
  const auto reconcile = [context](const std::string& ns, const std::string& name) -> Next {
    const Result<api::Cluster> cluster = SqlCluster(context, ns, name);
    if (!cluster.ok()) return {};
    const Status status = FinishInitdb(context, *cluster);
    if (status.code() == Code::kUnavailable) return {Status::Ok(), std::chrono::seconds(2)};
    return {status};
  };
  return {.name = "initdb",
          .kind = &kube::MultiMasterClusters(),
          .reconcile = reconcile,
          .watches = {WatchedSecrets(specs::kClusterLabel)},
          .queue = "sql"};
}

}  // namespace borealis::reconcile
