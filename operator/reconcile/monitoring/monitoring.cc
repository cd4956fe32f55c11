// Keeps the objects of spec.monitoring.
#include "operator/reconcile/monitoring/monitoring.h"

#include <algorithm>

#include "operator/monitoring/objects.h"
#include "operator/reconcile/cluster/objects.h"

namespace borealis::reconcile {
namespace {

constexpr Reason kMonitoringApiMissing{"MonitoringApiMissing", Severity::kNotice};
constexpr Reason kMonitoringRefused{"MonitoringRefused", Severity::kNotice};
constexpr Reason kRulesNeedUpgrade{"RulesNeedUpgrade", Severity::kNotice};

Status RemoveMonitoringObject(Run& run, const kube::Resource& resource, const std::string& name) {
  const Json present = run.context.reader.Get(resource, run.cluster.ns, name);
  if (present.is_null() || !IsOurs(run, present)) return Status::Ok();
  return RemoveObject(run, resource, present);
}

// Returns whether the spec asks for the object, and its kind exists.
bool WantsPrometheusObject(Run& run, const char* field, const kube::Resource& resource) {
  if (run.cluster.At(field) != true) return false;
  if (run.context.reader.Serves(resource)) return true;
  run.WaitFor(kMonitoringApiMissing, "the kind " + resource.kind + ", for spec.monitoring",
              "install the Prometheus operator");
  run.Again(std::chrono::seconds(5));
  return false;
}

Status KeepPodMonitor(Run& run) {
  return WantsPrometheusObject(run, "/monitoring/podMonitor", PodMonitors())
             ? EnsureObject(run, PodMonitors(), monitoring::PodMonitor(run.cluster))
             : RemoveMonitoringObject(run, PodMonitors(), run.cluster.name);
}

Status KeepRules(Run& run) {
  bool wanted = WantsPrometheusObject(run, "/monitoring/rules", PrometheusRules());
  if (wanted && run.revision.legacy()) {
    wanted = false;
    run.WaitFor(kRulesNeedUpgrade, "a release with the metrics for alarms; 0.1 lacks them",
                "raise spec.version");
  }
  if (!wanted || !IsExpectedUp(run)) {
    return RemoveMonitoringObject(run, PrometheusRules(), run.cluster.name);
  }
  return EnsureObject(run, PrometheusRules(),
                      monitoring::PrometheusRule(run.cluster, VoterCount(run)));
}

Status KeepDashboard(Run& run) {
  const api::Cluster& cluster = run.cluster;
  if (cluster.At("/monitoring/dashboard") != true) {
    RETURN_IF_ERROR(RemoveMonitoringObject(run, GrafanaDashboards(), cluster.name));
    return RemoveMonitoringObject(run, kube::ConfigMaps(), monitoring::DashboardName(cluster));
  }
  RETURN_IF_ERROR(EnsureObject(run, kube::ConfigMaps(), monitoring::DashboardConfigMap(cluster)));
  // Most installations have only the sidecar, so this kind is looked for once a generation.
  struct GrafanaMemory {
    int64_t generation = -1, since = 0;
    bool served = false;
  };
  auto& memory = run.State<GrafanaMemory>();
  if (memory.generation != cluster.generation) memory = {cluster.generation, run.context.now()};
  constexpr int64_t kLookSeconds = 90;  // covers the longest back-off and the next run
  if (memory.served || run.context.now() - memory.since <= kLookSeconds) {
    memory.served = run.context.reader.Serves(GrafanaDashboards());
  }
  if (!memory.served) return Status::Ok();
  const Json wanted = monitoring::GrafanaDashboard(cluster);
  const Json present = run.context.reader.Get(GrafanaDashboards(), cluster.ns, cluster.name);
  // The selector cannot be changed: the object is deleted, and created by the next run.
  if (!present.is_null() && IsOurs(run, present) &&
      kube::At(present, {"spec", "instanceSelector"}) != wanted["spec"]["instanceSelector"]) {
    return RemoveObject(run, GrafanaDashboards(), present);
  }
  return EnsureObject(run, GrafanaDashboards(), wanted);
}

// A database works without these objects, so nothing that goes wrong with them makes it unready:
// not a name that is taken, nor the Prometheus operator's webhook being down.
Outcome KeepMonitoring(Run& run) {
  const size_t first = run.waiting.size();
  Status failed = KeepPodMonitor(run);
  KeepFirst(&failed, KeepRules(run));
  KeepFirst(&failed, KeepDashboard(run));
  if (!failed.ok()) {
    run.WaitFor(kMonitoringRefused, "the objects of spec.monitoring", failed.message());
  }
  for (size_t i = first; i < run.waiting.size(); ++i) {
    run.waiting[i].reason.severity = Severity::kNotice;
  }
  return Outcome::Complete();
}

}  // namespace

const kube::Resource& PodMonitors() {
  static const kube::Resource resource{.group = "monitoring.coreos.com",
                                       .version = "v1",
                                       .plural = "podmonitors",
                                       .kind = "PodMonitor",
                                       .optional = true};
  return resource;
}

const kube::Resource& PrometheusRules() {
  static const kube::Resource resource{.group = "monitoring.coreos.com",
                                       .version = "v1",
                                       .plural = "prometheusrules",
                                       .kind = "PrometheusRule",
                                       .optional = true};
  return resource;
}

const kube::Resource& GrafanaDashboards() {
  static const kube::Resource resource{.group = "grafana.integreatly.org",
                                       .version = "v1beta1",
                                       .plural = "grafanadashboards",
                                       .kind = "GrafanaDashboard",
                                       .optional = true};
  return resource;
}

int VoterCount(const Run& run) {
  return static_cast<int>(
      std::count_if(run.identity.members.begin(), run.identity.members.end(), specs::HoldsPlace));
}

bool IsExpectedUp(const Run& run) {
  return !run.cluster.hibernate && !run.identity.last_good.version.empty();
}

Json ReportedAt(const Run& run, const StatusReport& report, const char* pointer) {
  const Json::json_pointer path(pointer);
  if (report.status.contains(path)) return report.status[path];
  return run.cluster.status.contains(path) ? run.cluster.status[path] : Json();
}

Feature MonitoringFeature() {
  Feature feature = {.name = "monitoring", .act = KeepMonitoring};
  for (const kube::Resource* owned : {&PodMonitors(), &PrometheusRules(), &GrafanaDashboards()}) {
    feature.watches.push_back({owned, specs::kManagedSelector, specs::kClusterLabel});
  }
  return feature;
}

}  // namespace borealis::reconcile
