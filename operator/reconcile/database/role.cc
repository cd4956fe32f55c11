// Makes a role match its DatabaseRole.
#include <algorithm>

#include "operator/reconcile/database/controllers.h"
#include "operator/reconcile/database/declared.h"
#include "operator/reconcile/secrets/store.h"

namespace borealis::reconcile {
namespace {

// Returns null for a role that cannot log in. The Secret is written before the password is set, so
// no password is ever in force that nobody knows.
Result<Json> EnsureRoleSecret(Declared& run) {
  if (run.spec["login"] == false) return Json();
  const Result<std::string> password =
      run.spec.contains("passwordSecretRef")
          ? ReadGivenPassword(run.context, run.cluster.ns, run.spec["passwordSecretRef"])
          : run.OwnPassword();
  if (password.code() == Code::kNotFound) return Unavailable(password.status().message());
  RETURN_IF_ERROR(password.status());
  return run.EnsureSecret({run.name, run.spec.value("database", run.name), *password});
}

Status ApplyRoleSpec(Declared& run, SqlSession& session) {
  const auto groups = run.spec.value("inRoles", std::vector<std::string>());
  for (const std::string& group : groups) {
    RETURN_IF_ERROR(specs::CheckRoleReference(group));
    ASSIGN_OR_RETURN(const bool exists, session.HasRole(group));
    if (!exists) return Unavailable("the role " + specs::QuoteName(group) + " does not exist");
  }
  ASSIGN_OR_RETURN(std::vector<std::string> revoked, run.RecordGranted(groups, session));
  std::erase_if(
      revoked, [&groups](const std::string& role) { return std::ranges::count(groups, role) > 0; });
  specs::Statements statements = specs::RoleStatements(run.name, run.spec, revoked);
  ASSIGN_OR_RETURN(const bool exists, session.HasRole(run.name));
  if (!exists) statements.insert(statements.begin(), specs::CreateRoleStatement(run.name));
  RETURN_IF_ERROR(session.RunAtomically(statements));
  run.status["granted"] = groups;
  return Status::Ok();
}

Status ApplyRole(Declared& run) {
  const Json initial =
      run.context.reader.Get(kube::Secrets(), run.cluster.ns, specs::AppSecretName(run.cluster));
  if (EntryOf(DataOf(initial), "user") == run.name) {
    return InvalidArgument("the cluster manages its first owner itself, with the Secret " +
                           kube::Name(initial));
  }
  ASSIGN_OR_RETURN(const Json secret, EnsureRoleSecret(run));
  if (run.IsApplied() && (secret.is_null() || IsPasswordApplied(run.cluster, secret))) {
    return Status::Ok();
  }
  ASSIGN_OR_RETURN(SqlSession session, SqlSession::AsOperator(run.context, run.cluster));
  RETURN_IF_ERROR(ApplyRoleSpec(run, session));
  return secret.is_null() ? Status::Ok() : ApplyPassword(run.context, run.cluster, secret, session);
}

// A role that still owns something or has privileges stays: its objects are never dropped with it.
Status DropRole(Declared& run) {
  ASSIGN_OR_RETURN(SqlSession session, SqlSession::AsOperator(run.context, run.cluster));
  return session.Run("DROP ROLE IF EXISTS " + specs::QuoteName(run.name));
}

std::vector<Reference> RoleReferences(const Context& /*context*/, const Json& object) {
  const std::string name = kube::TextAt(object, {"spec", "passwordSecretRef", "name"});
  if (name.empty()) return {};
  return {{&kube::Secrets(), name}};
}

}  // namespace

const kube::Resource& DatabaseRoles() {
  static const kube::Resource resource{api::kGroup, "v1alpha1", "databaseroles", "DatabaseRole"};
  return resource;
}

Controller DatabaseRoleController(const Context& context) {
  static const DeclaredKind kind = {&DatabaseRoles(), "borealisdb.io/database-role",
                                    "-role-",         specs::CheckRoleName,
                                    ApplyRole,        DropRole,
                                    RoleReferences};
  return DeclaredController(context, kind);
}

}  // namespace borealis::reconcile
