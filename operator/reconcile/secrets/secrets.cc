#include "operator/reconcile/secrets/secrets.h"

#include <algorithm>

#include "operator/kube/client.h"
#include "operator/reconcile/cluster/objects.h"

namespace borealis::reconcile {
namespace {

std::string NewPassword(env::Random& random) {
  static constexpr char kLetters[] = "abcdefghijkmnpqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789";
  std::string password;
  for (int i = 0; i < 24; ++i) password += kLetters[random.Uniform(sizeof kLetters - 1)];
  return password;
}

constexpr int64_t kSecretAgeSeconds = 300;
constexpr int64_t kSecretAgeTroubledSeconds = 5;

// Describes a Secret with the connection details of one role.
struct LoginSecret {
  std::string name;
  Json (*build)(const api::Cluster& cluster, const std::string& password);
  std::string& password;     // as last seen
  const char* owner;         // for messages
  const char* new_password;  // what the user has to know when the password was lost
};

// Makes the Secret, or what differs in it.
Status MakeSecret(Run& run, const LoginSecret& secret) {
  kube::Api& api = run.context.api;
  const auto found = api.Get(kube::Secrets(), run.cluster.ns, secret.name);
  std::string& password = secret.password;
  if (found.code() == Code::kNotFound) {
    // A writer that has served had one, whoever was the operator then.
    const bool again = !run.memory.secret_checked.empty() ||
                       std::any_of(run.pods.begin(), run.pods.end(), [](const auto& entry) {
                         return kube::Label(entry.second, specs::kRoleLabel) == "writer" &&
                                !kube::Label(entry.second, specs::kServingLabel).empty();
                       });
    const bool is_new = password.empty();
    if (is_new) password = NewPassword(run.context.random);
    const Status made = api.Create(kube::Secrets(), secret.build(run.cluster, password)).status();
    if (!made.ok()) return Made(run, "the Secret " + secret.name, made);
    if (again) {
      run.Event(
          "Warning", "SecretRecreated",
          "the Secret " + secret.name + " was gone" +
              (is_new ? ", and has a new password, " + std::string(secret.new_password) : ""));
    }
    return Status::Ok();
  }
  if (!found.ok()) return found.status();
  if (!IsOurs(run, *found)) {
    run.WaitFor(kForeignObject,
                "the name of the Secret " + kube::Name(*found) + ": another owns it",
                "delete or rename that object; if it is this cluster's, give it the label " +
                    std::string(specs::kClusterLabel) + "=" + run.cluster.name);
    return Status::Ok();
  }
  const auto kept = kube::DecodeBase64(kube::TextAt(*found, {"data", "password"}));
  if (!kept.ok() || kept->empty()) {
    run.WaitFor({"PasswordMissing", Severity::kBlocked},
                "a password in the Secret " + kube::Name(*found),
                std::string("put ") + secret.owner + "'s password into it");
    return Status::Ok();
  }
  password = *kept;
  const Json wanted = secret.build(run.cluster, password);
  bool same = true;
  for (const auto& [key, value] : wanted["stringData"].items()) {
    const auto has = kube::DecodeBase64(kube::TextAt(*found, {"data", key.c_str()}));
    same &= has.ok() && value == *has;
  }
  if (!same) {
    const Status changed = api.Patch(kube::Secrets(), run.cluster.ns, kube::Name(*found),
                                     {{"stringData", wanted["stringData"]}}, {})
                               .status();
    RETURN_IF_ERROR(Made(run, "a change of the Secret " + kube::Name(*found), changed));
  }
  return Own(run, kube::Secrets(), *found);
}

}  // namespace

// Secrets are neither listed nor watched (the operator has no right to): this one is read when what
// it depends on changes, now and then, and often while a writer does not come up, as it does not
// without its Secret.
Outcome EnsureSecret(Run& run) {
  const std::string made_for = run.cluster.uid + "/" + std::to_string(run.cluster.writers) + "/" +
                               std::to_string(static_cast<int>(run.cluster.deletion_policy));
  bool troubled = false;
  for (int n = 0; n < run.cluster.writers; ++n) {
    const auto pod = run.pods.find(specs::WriterName(run.cluster, n));
    troubled |= !run.hold_writers && (pod == run.pods.end() || !PodReady(pod->second));
  }
  const int64_t age = run.context.now() - run.memory.secret_checked_at;
  if (run.memory.secret_checked == made_for && age >= 0 &&
      age < (troubled ? kSecretAgeTroubledSeconds : kSecretAgeSeconds)) {
    return Outcome::Complete();
  }
  const size_t waiting = run.waiting.size();
  Status status =
      MakeSecret(run, {specs::SecretName(run.cluster), specs::SuperuserSecret, run.memory.password,
                       "the superuser", "which writers take within two minutes"});
  if (status.ok() && run.identity.app_database) {
    status = MakeSecret(
        run, {specs::AppSecretName(run.cluster), specs::AppSecret, run.memory.app_password,
              "the role app", "which takes effect with ALTER ROLE app PASSWORD"});
  }
  if (!status.ok()) return Outcome::Retry(status);
  if (run.waiting.size() > waiting) return Outcome::Complete();  // looked at again in the next run
  run.memory.secret_checked = made_for;
  run.memory.secret_checked_at = run.context.now();
  return Outcome::Complete();
}

}  // namespace borealis::reconcile
