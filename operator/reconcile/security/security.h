// TLS and NetworkPolicies of a cluster. See docs/design/tls.md.
#pragma once

#include <string>

#include "operator/reconcile/cluster/feature.h"

namespace borealis::reconcile {

Feature TlsFeature();
Feature ConnectionRulesFeature();  // after TlsFeature()
Feature NetworkPolicyFeature();

const kube::Resource& NetworkPolicies();
const kube::Resource& CertManagerCertificates();

// Hands the operator's certificate for one cluster to the heartbeats and admin calls.
class NodeCredentials {
 public:
  // Takes it from the cached Secret; cheap while that is unchanged. If the Secret is missing or
  // unusable, the last certificate stays in use.
  void Refresh(const Context& context, const std::string& ns, const std::string& cluster);

 private:
  std::string version_;  // of the Secret
  std::string files_;    // a hash of those in use
};

}  // namespace borealis::reconcile
