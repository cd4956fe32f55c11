// Moves a cluster's pods towards spec.tls.mode, and reports how far they are.
#include "operator/specs/tls.h"

#include <algorithm>

#include "operator/reconcile/pod_names.h"
#include "operator/reconcile/pod_view.h"
#include "operator/reconcile/secrets/store.h"
#include "operator/reconcile/security/issuing.h"
#include "operator/reconcile/security/security.h"

namespace borealis::reconcile {
namespace {

using specs::TlsStep;

constexpr Reason kTlsNeedsUpgrade{"TlsNeedsUpgrade", Severity::kNotice};
constexpr Reason kSwitchingTls{"SwitchingTls", Severity::kNotice};
constexpr int64_t kNudgeSeconds = 10;

struct CertificateExpiry {
  env::WallTime first = env::WallTime::max();
};

TlsStep TargetStep(const Run& run) {
  const bool off = run.cluster.At("/tls/mode") == "Disabled" || run.revision.legacy();
  return off ? TlsStep::kPlain : TlsStep::kRequire;
}

std::vector<TlsStep> RunningSteps(const Run& run) {
  std::vector<TlsStep> steps;
  for (const auto& [name, pod] : run.pods) {
    const PodView view(pod);
    if (view.is_database() && !view.ended()) steps.push_back(specs::TlsStepOf(pod));
  }
  return steps;
}

// Kubelet refreshes a pod's Secret volumes about once a minute, and whenever the pod changes. It
// may not have seen the Secret's change at that moment, so the annotation changes until it has.
std::string FilesAnnotation(Run& run, const std::string& pod, const specs::SecretData& data) {
  std::string files = EntryOf(data, "ca.crt") + EntryOf(data, pod + ".crt") +
                      EntryOf(data, std::string(specs::kClientsCertificate) + ".crt");
  if (!run.Beat(pod).settings.certificates_digest.empty() && !HasLoaded(run, pod, data)) {
    files += std::to_string(run.context.now() / kNudgeSeconds);
    run.Again(std::chrono::seconds(kNudgeSeconds / 2));
  }
  return specs::HashOf(files);
}

Outcome PrepareTls(Run& run) {
  if (run.revision.legacy()) {
    if (run.cluster.At("/tls/mode") != "Disabled") {
      run.WaitFor(kTlsNeedsUpgrade, "TLS, which the operator cannot switch on in release 0.1",
                  "raise spec.version, or set spec.tls.mode to Disabled");
    }
    return Outcome::Complete();
  }
  const std::vector<TlsStep> running = RunningSteps(run);
  const bool in_use = std::ranges::any_of(running, [](TlsStep s) { return s != TlsStep::kPlain; });
  if (!in_use && TargetStep(run) == TlsStep::kPlain) return Outcome::Complete();

  const CertificatePlan plan = EnsureCertificates(run);
  if (plan.first_expiry != env::WallTime::max())
    run.State<CertificateExpiry>().first = plan.first_expiry;
  const std::vector<std::string> pods = DatabasePodNames(run);
  const bool issued = !plan.data.empty() && std::ranges::all_of(pods, [&](const std::string& pod) {
    return !run.pods.contains(pod) || plan.data.contains(pod + ".crt");
  });
  // A pod that was replaced now could not start. A cluster without TLS just stays so.
  if (!issued) return in_use || running.empty() ? Outcome::Wait() : Outcome::Complete();

  const TlsStep step = specs::NextTlsStep(running, TargetStep(run));
  if (step != TargetStep(run)) {
    run.WaitFor(kSwitchingTls, "all pods to reach the TLS step " + specs::TlsStepName(step),
                "they are restarted one at a time, once for each step");
  }
  for (const std::string& pod : pods) {
    specs::PodExtras extras = specs::TlsExtras(run.cluster, pod, step);
    extras.annotations["borealisdb.io/certificates"] = FilesAnnotation(run, pod, plan.data);
    run.extras.by_pod[pod].Add(extras);
  }
  return Outcome::Complete();
}

void ReportTls(const Run& run, StatusReport& report) {
  const std::vector<TlsStep> running = RunningSteps(run);
  const TlsStep step = running.empty() ? TargetStep(run) : std::ranges::min(running);
  report.status["tls"]["step"] = specs::TlsStepName(step);
  const env::WallTime expiry = run.State<CertificateExpiry>().first;
  if (step == TlsStep::kPlain) {
    report.status["tls"]["expires"] = nullptr;
  } else if (expiry != env::WallTime::max()) {
    report.status["tls"]["expires"] =
        kube::FormatTime(expiry.time_since_epoch().count() / 1'000'000);
  }
  if (step == TlsStep::kRequire) {
    const bool required = run.cluster.At("/tls/mode") == "Required";
    report.Condition(
        "Encrypted", true, required ? "Required" : "Preferred",
        required ? "all connections use TLS" : "pods use mutual TLS; SQL clients are offered TLS");
  } else if (TargetStep(run) == TlsStep::kPlain) {
    report.Condition("Encrypted", false, "TlsDisabled",
                     "connections are not encrypted: see spec.tls");
  } else {
    report.Condition("Encrypted", false, "SwitchingTls",
                     "some pods still accept plain connections");
  }
}

std::vector<Reference> TlsReferences(const Json& cluster) {
  std::vector<Reference> references = {{&kube::Secrets(), kube::Name(cluster) + "-server-tls"}};
  for (const char* field : {"caSecretName", "serverSecretName"}) {
    const std::string name = kube::TextAt(cluster, {"spec", "tls", field});
    if (!name.empty()) references.push_back({&kube::Secrets(), name});
  }
  return references;
}

}  // namespace

Feature TlsFeature() {
  return {.name = "tls", .prepare = PrepareTls, .report = ReportTls, .references = TlsReferences};
}

const kube::Resource& CertManagerCertificates() {
  static const kube::Resource resource{"cert-manager.io", "v1", "certificates", "Certificate"};
  return resource;
}

void NodeCredentials::Refresh(const Context& context, const std::string& ns,
                              const std::string& cluster) {
  api::Cluster named;
  named.name = cluster;
  const Json secret = context.reader.Get(kube::Secrets(), ns, specs::TlsSecretName(named));
  const std::string version = kube::TextAt(secret, {"metadata", "resourceVersion"});
  if (secret.is_null() || version == version_) return;
  const specs::SecretData data = DataOf(secret);
  const pki::KeyPair pair = PairOf(data, specs::kOperatorCertificate);
  // A new certificate means new connections, so a change for another pod's sake is ignored.
  const std::string files = specs::HashOf(pair.certificate_pem + EntryOf(data, "ca.crt"));
  if (files != files_) {
    auto credentials = tls::Credentials::FromPem(pair.certificate_pem, pair.key_pem,
                                                 EntryOf(data, "ca.crt"), context.clock);
    if (!credentials.ok()) return;
    context.nodes.SetCredentials(ns + "/" + cluster, *std::move(credentials));
  }
  version_ = version;
  files_ = files;
}

}  // namespace borealis::reconcile
