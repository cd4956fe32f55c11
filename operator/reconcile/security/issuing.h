// Keeps the Secrets <cluster>-ca and <cluster>-tls.
#pragma once

#include "operator/reconcile/cluster/run.h"
#include "operator/reconcile/security/certificates.h"

namespace borealis::reconcile {

// Returns whether the pod reports the certificate files that `data` has for it.
bool HasLoaded(const Run& run, const std::string& pod, const specs::SecretData& data);

// Issues and rotates what is due, and returns the contents of <cluster>-tls. What keeps it from
// that is named in run.waiting; the contents are then as they were, and may be incomplete.
CertificatePlan EnsureCertificates(Run& run);

}  // namespace borealis::reconcile
