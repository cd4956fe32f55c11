// Keeps the Service <cluster>-ro. It leads to the read-only port, which writers have too: so a
// session through it cannot write, whichever pods are behind it.
#include <algorithm>

#include "operator/reconcile/cluster/objects.h"
#include "operator/reconcile/pooler/pooler.h"
#include "operator/reconcile/scaling/scaling.h"
#include "operator/specs/network_policies.h"
#include "operator/specs/secrets.h"

namespace borealis::reconcile {
namespace {

constexpr Reason kReadersNeedUpgrade{"ReadersNeedUpgrade", Severity::kNotice};

int ServingReaders(const Run& run) {
  int serving = 0;
  for (int n = 0; n < run.cluster.readers; ++n) {
    serving += WriterIsServing(run, specs::ReaderName(run.cluster, n)) ? 1 : 0;
  }
  return serving;
}

Outcome AdjustReaders(Run& run) {
  const Json& replicas = run.cluster.At("/readers/replicas");
  run.cluster.readers = replicas.is_null() ? 0 : replicas.get<int>();
  return Outcome::Complete();
}

Outcome PrepareReaders(Run& run) {
  if (run.revision.legacy() && run.cluster.readers > 0) {
    run.cluster.readers = 0;
    run.WaitFor(kReadersNeedUpgrade, "a release with readers; 0.1 has none", "raise spec.version");
  }
  run.extras.writer.flags.push_back("--read-only-listen=:" +
                                    std::to_string(specs::kReadOnlySqlPort));
  run.extras.writer.ports.push_back(
      {{"name", "read-only"}, {"containerPort", specs::kReadOnlySqlPort}});
  run.extras.reader.flags.emplace_back("--read-only");
  return Outcome::Complete();
}

Outcome EnsureReaderService(Run& run) {
  const std::string name = specs::ReaderServiceName(run.cluster);
  if (run.revision.legacy()) return Outcome::Complete();
  // A cluster that is named <this one>-ro has the older right to the name.
  if (run.cluster.readers == 0 && !run.services.contains(name) &&
      !run.context.reader.Get(kube::MultiMasterClusters(), run.cluster.ns, name).is_null()) {
    return Outcome::Complete();
  }
  Json service = specs::SqlEndpoint(run.cluster, name, "reader");
  if (ServingReaders(run) == 0) service["spec"]["selector"][specs::kRoleLabel] = "writer";
  RouteThroughPooler(run, &service);
  service["spec"]["ports"][0]["targetPort"] = specs::kReadOnlySqlPort;
  return RetryUnlessOk(EnsureObject(run, kube::Services(), service));
}

void ReportReaders(const Run& run, StatusReport& report) {
  if (!run.cluster.paused) {
    report.status["readers"] = {{"desired", run.cluster.readers}, {"ready", ServingReaders(run)}};
  }
  const std::string name = specs::ReaderServiceName(run.cluster);
  if (!run.services.contains(name)) return;
  report.status["endpoints"]["reader"] =
      specs::ServiceHost(run.cluster, name) + ":" + std::to_string(specs::kSqlPort);
}

}  // namespace

Feature ReadersFeature() {
  return {.name = "readers",
          .adjust = AdjustReaders,
          .prepare = PrepareReaders,
          .act = EnsureReaderService,
          .report = ReportReaders};
}

}  // namespace borealis::reconcile
