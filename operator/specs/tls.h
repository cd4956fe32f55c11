// PURE: how a cluster's pods get their certificates, and the steps by which TLS is switched on or
// off while it runs. See docs/design/tls.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "operator/specs/pods.h"

namespace borealis::specs {

// Pods can talk while their steps differ by one at most.
enum class TlsStep : uint8_t { kPlain, kAccept, kDial, kRequire };

// Names in the Secret <cluster>-tls, each as <name>.crt and <name>.key, beside those of the pods.
constexpr const char* kOperatorCertificate = "operator";
constexpr const char* kClientsCertificate = "clients";  // shown to SQL clients
constexpr const char* kBackupCertificate = "backup";
constexpr const char* kProxyCertificate = "proxy";
// The key there of the CAs that SQL clients should trust.
constexpr const char* kClientsCaKey = "clients-ca.crt";

std::string TlsSecretName(const api::Cluster& cluster);
std::string AuthoritySecretName(const api::Cluster& cluster);  // of the operator's own CA
// Returns the Secret with the certificate for SQL clients, or "" if the cluster's CA signs it.
std::string ServerSecretName(const api::Cluster& cluster);

// Returns the step's name in the status: "Accept".
std::string TlsStepName(TlsStep step);
TlsStep TlsStepOf(const Json& pod);
// Returns the step for new pods: the nearest to `target` that all `running` pods can talk to.
TlsStep NextTlsStep(const std::vector<TlsStep>& running, TlsStep target);

// Returns the volume and flags of a member, writer or reader.
PodExtras TlsExtras(const api::Cluster& cluster, const std::string& pod, TlsStep step);
// Gives the first container of another pod the certificate `name` and --tls-dir, if the cluster's
// status says that members take TLS. For programs that dial members and do not listen.
void UseClusterTls(const api::Cluster& cluster, const std::string& name, Json* pod_spec);

// Does the same for a pod of the pooler, which also shows SQL clients their certificate.
void UsePoolerTls(const api::Cluster& cluster, Json* pod_spec);

// Returns the host names of the certificate for SQL clients.
std::vector<std::string> ServerNames(const api::Cluster& cluster);
// Returns the request for that certificate to cert-manager. Requires spec.tls.issuerRef.
Json CertManagerCertificate(const api::Cluster& cluster);

}  // namespace borealis::specs
