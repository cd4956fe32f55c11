#include "operator/reconcile/secrets/secrets.h"

#include <algorithm>
#include <map>

#include "operator/reconcile/cluster/objects.h"
#include "operator/reconcile/secrets/store.h"

namespace borealis::reconcile {
namespace {

constexpr Reason kPasswordMissing{"PasswordMissing", Severity::kBlocked};
constexpr Reason kInitializing{"Initializing", Severity::kProgress};
constexpr Reason kInitFailed{"PostInitSqlFailed", Severity::kBlocked};

// A Secret that is deleted comes back with the password that applications still use.
struct KnownPasswords {
  std::map<std::string, std::string> by_secret;
};

bool HasServed(const Run& run) {
  return std::ranges::any_of(run.pods, [](const auto& entry) {
    return kube::Label(entry.second, specs::kRoleLabel) == "writer" &&
           !kube::Label(entry.second, specs::kServingLabel).empty();
  });
}

// Returns the Secret as it was found, or null. `login` has a password only if the user gives it.
Result<Json> EnsureLoginSecret(Run& run, const std::string& name, specs::Login login) {
  ASSIGN_OR_RETURN(const Json present, ReadSecret(run.context, run.cluster.ns, name));
  if (!present.is_null() && !IsOurs(run, present)) {
    run.WaitFor(kForeignObject, "the name of the Secret " + name + ": another owns it",
                "delete or rename that object; if it is this cluster's, give it the label " +
                    std::string(specs::kClusterLabel) + "=" + run.cluster.name);
    return Json();
  }
  std::string& known = run.State<KnownPasswords>().by_secret[name];
  const bool lost = present.is_null() && (!known.empty() || HasServed(run));
  const bool fresh = present.is_null() && known.empty() && !login.password;
  if (fresh) login.password = NewPassword(run.context.random);
  if (!login.password) login.password = present.is_null() ? known : PasswordIn(present);
  if (login.password->empty()) {
    run.WaitFor(kPasswordMissing, "a password in the Secret " + name,
                "put the password of the role " + login.user + " into it");
    return present;
  }
  const Json metadata = specs::Metadata(run.cluster, name, "", specs::DataIsOwned(run.cluster));
  const auto written = WriteSecret(run.context, present,
                                   ConnectionSecret(run.context, run.cluster, metadata, login));
  if (written.code() == Code::kConflict) return present;  // the watch brings the newer one
  RETURN_IF_ERROR(Made(run, "the Secret " + name, written.status()));
  if (!written.ok()) return present;
  known = *login.password;
  if (lost) {
    run.Event("Warning", "SecretRecreated",
              "the Secret " + name + " was gone" + (fresh ? ", and has a new password" : ""));
  }
  RETURN_IF_ERROR(Own(run, kube::Secrets(), *written));
  return present;
}

Status EnsureOwnerSecret(Run& run) {
  const std::string name = specs::AppSecretName(run.cluster);
  specs::Login login = specs::InitialLogin(run.cluster);
  const Json& reference = run.cluster.At("/bootstrap/initdb/passwordSecretRef");
  if (!reference.is_null()) {
    const auto given = ReadGivenPassword(run.context, run.cluster.ns, reference);
    if (given.code() == Code::kNotFound) {
      run.WaitFor(kPasswordMissing, "the owner's password: " + given.status().message(),
                  "create it, or change spec.bootstrap.initdb.passwordSecretRef");
    } else {
      ASSIGN_OR_RETURN(login.password, given);
    }
  }
  ASSIGN_OR_RETURN(const Json secret, EnsureLoginSecret(run, name, login));
  const std::string progress = kube::Annotation(secret, kInitAnnotation);
  if (run.cluster.At("/bootstrap/initdb/postInitSQL").empty() || progress == kInitDone) {
    return Status::Ok();
  }
  if (progress.empty()) {
    run.WaitFor(kInitializing, "spec.bootstrap.initdb.postInitSQL to run",
                "it runs once a writer serves");
  } else {
    run.WaitFor(kInitFailed,
                "spec.bootstrap.initdb.postInitSQL, which was rolled back: " + progress,
                "correct the statement");
  }
  return Status::Ok();
}

Status EnsureLoginSecrets(Run& run) {
  ASSIGN_OR_RETURN(const Json superuser, EnsureLoginSecret(run, specs::SecretName(run.cluster),
                                                           {"postgres", "postgres"}));
  // Kubelet refreshes a pod's Secret volumes about once a minute, and whenever the pod changes.
  run.extras.writer.annotations["borealisdb.io/superuser-secret-version"] =
      kube::TextAt(superuser, {"metadata", "resourceVersion"});
  return run.identity.app_database ? EnsureOwnerSecret(run) : Status::Ok();
}

// No pod's hash depends on these Secrets, so a failure here does not hold up healing.
Outcome PrepareLoginSecrets(Run& run) {
  const Status status = EnsureLoginSecrets(run);
  if (!status.ok()) {
    run.WaitFor(kInitializing, "the connection Secrets: " + status.message(), "it is tried again");
  }
  return Outcome::Complete();
}

std::vector<Reference> LoginSecretReferences(const Json& cluster) {
  const std::string name =
      kube::TextAt(cluster, {"spec", "bootstrap", "initdb", "passwordSecretRef", "name"});
  if (name.empty()) return {};
  return {{&kube::Secrets(), name}};
}

}  // namespace

Feature SecretsFeature() {
  return {.name = "secrets",
          .prepare = PrepareLoginSecrets,
          .references = LoginSecretReferences,
          .watches = {WatchedSecrets(specs::kClusterLabel)}};
}

}  // namespace borealis::reconcile
