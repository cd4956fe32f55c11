// Makes a database match its Database resource.
#include "operator/reconcile/database/controllers.h"
#include "operator/reconcile/database/declared.h"
#include "operator/reconcile/secrets/store.h"

namespace borealis::reconcile {
namespace {

std::string OwnerNameOf(const Json& database) {
  const std::string given = kube::TextAt(database, {"spec", "owner"});
  return given.empty() ? SqlNameOf(database) : given;
}

Json FindOwnerResource(const Context& context, const Json& database) {
  return FindDeclared(context, DatabaseRoles(), kube::Namespace(database),
                      kube::TextAt(database, {"spec", "clusterRef", "name"}),
                      OwnerNameOf(database));
}

struct DatabaseOwner {
  specs::Login login;
  bool implicit = false;  // the role exists for this database alone, and this resource manages it
};

// An owner that a DatabaseRole or the cluster manages keeps the password of its own Secret.
Result<DatabaseOwner> FindDatabaseOwner(Declared& run) {
  DatabaseOwner owner = {{OwnerNameOf(run.object), run.name}};
  RETURN_IF_ERROR(specs::CheckRoleName(owner.login.user));
  const Json role = FindOwnerResource(run.context, run.object);
  const std::string source = role.is_null() ? specs::AppSecretName(run.cluster)
                                            : kube::TextAt(role, {"status", "secretName"});
  const Json secret = run.context.reader.Get(kube::Secrets(), run.cluster.ns, source);
  if (EntryOf(DataOf(secret), "user") == owner.login.user) {
    owner.login.password = PasswordIn(secret);
  } else if (role.is_null() && !run.spec.contains("owner")) {
    owner.implicit = true;
    ASSIGN_OR_RETURN(owner.login.password, run.OwnPassword());
  } else if (!role.is_null() && kube::BoolAt(role, {"spec", "login"}, true)) {
    return Unavailable("the DatabaseRole " + kube::Name(role) + " has no Secret yet");
  }
  return owner;
}

Status RequireRole(SqlSession& session, const std::string& role) {
  RETURN_IF_ERROR(specs::CheckRoleReference(role));
  ASSIGN_OR_RETURN(const bool exists, session.HasRole(role));
  return exists ? Status::Ok()
                : Unavailable("the role " + specs::QuoteName(role) + " does not exist");
}

// Returns whether the database exists. Only a member of its present owner may alter or drop it.
Result<bool> ActForPresentOwner(SqlSession& session, const std::string& database) {
  ASSIGN_OR_RETURN(
      const std::optional<std::string> owner,
      session.Value("SELECT r.rolname FROM pg_catalog.pg_database d JOIN pg_catalog.pg_roles r "
                    "ON r.oid = d.datdba WHERE d.datname = $1",
                    database));
  if (owner) RETURN_IF_ERROR(session.Run(specs::ActForStatement(*owner)));
  return owner.has_value();
}

Status ApplyDatabaseSpec(Declared& run, const DatabaseOwner& owner, SqlSession& session) {
  const std::string& role = owner.login.user;
  ASSIGN_OR_RETURN(const bool has_owner, session.HasRole(role));
  if (!has_owner && owner.implicit) RETURN_IF_ERROR(session.Run(specs::CreateRoleStatement(role)));
  RETURN_IF_ERROR(RequireRole(session, role));
  RETURN_IF_ERROR(session.Run(specs::ActForStatement(role)));
  ASSIGN_OR_RETURN(const bool exists, ActForPresentOwner(session, run.name));
  if (!exists) {
    RETURN_IF_ERROR(session.Run("CREATE DATABASE " + specs::QuoteName(run.name) + " OWNER " +
                                specs::QuoteName(role)));
  }
  std::vector<std::string> grantees;
  for (const Json& grant : run.spec.value("grants", Json::array())) {
    grantees.push_back(grant["role"].get<std::string>());
    RETURN_IF_ERROR(RequireRole(session, grantees.back()));
  }
  ASSIGN_OR_RETURN(const std::vector<std::string> revoked, run.RecordGranted(grantees, session));
  // A connection limit of the database would count the operator's session too.
  RETURN_IF_ERROR(
      session.Run("ALTER DATABASE " + specs::QuoteName(run.name) + " CONNECTION LIMIT -1"));
  auto inside = SqlSession::AsOperator(run.context, run.cluster, run.name);
  RETURN_IF_ERROR(session.Run(specs::ConnectionLimitStatement(run.name, run.spec)));
  RETURN_IF_ERROR(inside.status());
  RETURN_IF_ERROR(
      inside->RunAtomically(specs::DatabaseStatements(run.name, role, run.spec, revoked)));
  run.status["granted"] = grantees;
  return Status::Ok();
}

Status ApplyDatabase(Declared& run) {
  ASSIGN_OR_RETURN(const DatabaseOwner owner, FindDatabaseOwner(run));
  ASSIGN_OR_RETURN(const Json secret, run.EnsureSecret(owner.login));
  const bool sets_password = owner.implicit && !IsPasswordApplied(run.cluster, secret);
  if (run.IsApplied() && !sets_password) return Status::Ok();
  ASSIGN_OR_RETURN(SqlSession session, SqlSession::AsOperator(run.context, run.cluster));
  if (!run.IsApplied()) RETURN_IF_ERROR(ApplyDatabaseSpec(run, owner, session));
  return sets_password ? ApplyPassword(run.context, run.cluster, secret, session) : Status::Ok();
}

Status DropDatabase(Declared& run) {
  ASSIGN_OR_RETURN(SqlSession session, SqlSession::AsOperator(run.context, run.cluster));
  ASSIGN_OR_RETURN(const bool exists, ActForPresentOwner(session, run.name));
  if (exists)
    RETURN_IF_ERROR(session.Run("DROP DATABASE " + specs::QuoteName(run.name) + " WITH (FORCE)"));
  const Result<DatabaseOwner> owner = FindDatabaseOwner(run);
  if (!owner.ok() || !owner->implicit) return Status::Ok();
  return session.Run("DROP ROLE IF EXISTS " + specs::QuoteName(owner->login.user));
}

std::vector<Reference> DatabaseReferences(const Context& context, const Json& object) {
  std::vector<Reference> all = {
      {&kube::Secrets(), kube::TextAt(object, {"spec", "clusterRef", "name"}) + "-app"}};
  const std::string secret =
      kube::TextAt(FindOwnerResource(context, object), {"status", "secretName"});
  if (!secret.empty()) all.push_back({&kube::Secrets(), secret});
  return all;
}

}  // namespace

const kube::Resource& Databases() {
  static const kube::Resource resource{api::kGroup, "v1alpha1", "databases", "Database"};
  return resource;
}

Controller DatabaseController(const Context& context) {
  static const DeclaredKind kind = {
      &Databases(), "borealisdb.io/database", "-db-", specs::CheckDatabaseName, ApplyDatabase,
      DropDatabase, DatabaseReferences};
  return DeclaredController(context, kind);
}

}  // namespace borealis::reconcile
