// PURE: what spec.connectionRules and spec.tls.clientCaSecretName add to pods.
#pragma once

#include <string>

#include "operator/specs/pods.h"

namespace borealis::specs {

// Returns "" if the spec names none.
std::string ClientCaSecretName(const api::Cluster& cluster);
// Returns whether the programs of that revision have the flags for rules and client certificates.
bool KnowsConnectionRules(const Revision& revision);

// Fails with kInvalidArgument, naming the item and the cause, unless a writer would start with the
// rules. Returns whether one of them asks for a client's certificate.
Result<bool> CheckConnectionRules(const api::Cluster& cluster);

// Returns the extras of writers and readers. The first rule that they get admits the operator.
// `offers_tls` says whether they have a certificate for clients.
PodExtras ConnectionRuleExtras(const api::Cluster& cluster, bool offers_tls);
// Makes a pooler verify its clients' certificates, and use only writers that have rules. Requires
// that UsePoolerTls() has been applied.
void UsePoolerConnectionRules(const api::Cluster& cluster, Json* pod_spec);

}  // namespace borealis::specs
