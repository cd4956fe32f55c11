// Gives writers and readers the rules of spec.connectionRules. While these cannot be enforced no
// pod is created or replaced, because one without them would let everybody in.
#include "operator/specs/connection_rules.h"

#include <algorithm>

#include "common/pki/certificate.h"
#include "operator/reconcile/cluster/run.h"
#include "operator/reconcile/secrets/store.h"
#include "operator/reconcile/security/security.h"

namespace borealis::reconcile {
namespace {

constexpr Reason kConnectionRulesUnusable{"ConnectionRulesUnusable", Severity::kBlocked};

Outcome WaitForUsableRules(Run& run, const std::string& cause, const std::string& resolve) {
  run.WaitFor(
      kConnectionRulesUnusable, "connection rules: " + cause,
      resolve + "; until then the pods keep the rules that they have, and none is replaced");
  return Outcome::Wait();
}

Status CheckClientCa(const Run& run, const std::string& name) {
  ASSIGN_OR_RETURN(const Json secret, ReadGivenSecret(run.context, run.cluster.ns, name));
  if (secret.is_null()) return NotFound("the Secret " + name + " does not exist");
  if (pki::DescribeCertificate(EntryOf(DataOf(secret), "ca.crt")).ok()) return Status::Ok();
  return InvalidArgument("the Secret " + name + " has no certificate under ca.crt");
}

// Requires that the feature for TLS has prepared its extras.
bool NewPodsOfferTls(const Run& run) {
  return std::ranges::any_of(run.extras.by_pod, [](const auto& pod) {
    return std::ranges::any_of(pod.second.flags, [](const std::string& flag) {
      return flag.starts_with("--client-tls-dir=");
    });
  });
}

Outcome PrepareConnectionRules(Run& run) {
  const std::string ca = specs::ClientCaSecretName(run.cluster);
  if (run.cluster.At("/connectionRules").empty() && ca.empty()) return Outcome::Complete();
  if (!specs::KnowsConnectionRules(run.revision)) {
    return WaitForUsableRules(run, "release " + run.revision.version + " cannot enforce them",
                              "raise spec.version to 0.3 or later, or remove spec.connectionRules "
                              "and spec.tls.clientCaSecretName");
  }
  const Result<bool> needs_tls = specs::CheckConnectionRules(run.cluster);
  if (!needs_tls.ok()) return WaitForUsableRules(run, needs_tls.status().message(), "correct it");
  const bool offers_tls = NewPodsOfferTls(run);
  if (*needs_tls && !offers_tls) {
    return WaitForUsableRules(run, "the cluster has no certificates yet", "see spec.tls");
  }
  if (offers_tls && !ca.empty()) {
    const Status usable = CheckClientCa(run, ca);
    if (!usable.ok()) return WaitForUsableRules(run, usable.message(), "provide it");
  }
  run.extras.writer.Add(specs::ConnectionRuleExtras(run.cluster, offers_tls));
  return Outcome::Complete();
}

std::vector<Reference> ClientCaReferences(const Json& cluster) {
  const std::string name = kube::TextAt(cluster, {"spec", "tls", "clientCaSecretName"});
  if (name.empty()) return {};
  return {{&kube::Secrets(), name}};
}

}  // namespace

Feature ConnectionRulesFeature() {
  return {.name = "connection-rules",
          .prepare = PrepareConnectionRules,
          .references = ClientCaReferences};
}

}  // namespace borealis::reconcile
