// Reports status.cost. The use is measured from heartbeats, so this calls no API, and it is rounded
// so coarsely that a steady cluster's status does not change.
#include <algorithm>

#include "operator/cost/advice.h"
#include "operator/cost/cost.h"
#include "operator/reconcile/monitoring/cluster_gauges.h"
#include "operator/reconcile/monitoring/monitoring.h"
#include "operator/reconcile/monitoring/rates.h"

namespace borealis::reconcile {
namespace {

struct CostMemory {
  std::optional<cost::UseWindow> window;  // none before the first run
  int64_t sampled_until = 0;
};

// Returns nothing unless a writer and a member were measured.
std::optional<cost::Use> SampleUse(const Run& run, const ClusterRates& rates) {
  cost::Use use;
  for (const auto& [name, pod_rates] : rates.pods) {
    const auto pod = run.pods.find(name);
    if (pod == run.pods.end()) continue;
    const PodView view(pod->second);
    const nodes::Beat beat = run.Beat(name);
    const double millicores = 1000 * pod_rates.cpu_cores;
    cost::PodUse& peak = view.is_member() ? use.member : use.writer;
    peak.cpu_millicores = std::max(peak.cpu_millicores, millicores);
    peak.memory_mib = std::max(peak.memory_mib, beat.vitals.memory_bytes / (1 << 20));
    if (pod_rates.client_statements > 0) use.idle = false;
    if (view.role() != "writer") continue;
    use.writers_cpu_millicores += millicores;
    use.writers_sessions_percent += 100.0 * beat.sessions / std::max(beat.load.sessions_max, 1U);
  }
  if (use.writer.memory_mib == 0 || use.member.memory_mib == 0) return std::nullopt;
  return use;
}

std::optional<cost::Use> MeasuredUse(const Run& run) {
  auto& memory = run.State<CostMemory>();
  if (run.cluster.hibernate) {
    memory.window.emplace();  // whoever wakes it has other plans
    return std::nullopt;
  }
  if (!memory.window) {
    memory.window.emplace(cost::UseFromJson(kube::At(run.cluster.status, {"cost", "use"})));
  }
  const ClusterRates& rates = RatesOf(run);
  if (std::exchange(memory.sampled_until, rates.until) == rates.until) return memory.window->use();
  if (const std::optional<cost::Use> sample = SampleUse(run, rates)) {
    const Json minutes = run.cluster.AtOrDefault("/cost/windowMinutes");
    memory.window->Observe(*sample, rates.seconds, 60 * minutes.get<int64_t>());
  }
  return memory.window->use();
}

cost::Stored StoredData(const Run& run, const StatusReport& report) {
  cost::Stored stored;
  for (const auto& [name, disk] : run.disks) {
    ++stored.volumes;
    stored.volume_bytes += RequestedBytes(disk);
  }
  const Json archive = ReportedAt(run, report, "/backup/storedBytes");
  if (archive.is_number()) stored.archive_bytes = archive.get<double>();
  return stored;
}

void ReportCost(const Run& run, StatusReport& report) {
  const cost::Estimate estimate = cost::EstimateCost(run.cluster, StoredData(run, report));
  const std::optional<cost::Use> use = MeasuredUse(run);
  Json& status = report.status["cost"] = estimate.ToJson();
  status["use"] = use ? cost::UseToJson(*use) : Json();
  status["advice"] = cost::AdviseOnCost(run.cluster, use);
  SetClusterGauge(run, "borealis_cluster_monthly_cost", "The estimate, in the cluster's currency.",
                  static_cast<double>(estimate.monthly_cents()) / 100);
}

}  // namespace

Feature CostFeature() {
  return {.name = "cost", .report = ReportCost};
}

}  // namespace borealis::reconcile
