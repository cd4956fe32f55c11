#include "operator/monitoring/objects.h"

#include <string_view>

#include "operator/monitoring/alarms.h"
#include "operator/specs/overlay.h"

namespace borealis::monitoring {
namespace {

constexpr char kPrometheusApi[] = "monitoring.coreos.com/v1";

std::string Substitute(std::string text, std::string_view variable, const std::string& value) {
  for (size_t at = text.find(variable); at != std::string::npos;
       at = text.find(variable, at + value.size())) {
    text.replace(at, variable.size(), value);
  }
  return text;
}

Json MonitoringObject(const api::Cluster& cluster, const char* api_version, const char* kind,
                      const std::string& name) {
  Json object = {{"apiVersion", api_version},
                 {"kind", kind},
                 {"metadata", specs::Metadata(cluster, name, "", true)}};
  specs::Overlay(object, {{"metadata", {{"labels", cluster.At("/monitoring/labels")}}}});
  return object;
}

// Grafana's sidecar writes the dashboards of all namespaces into one folder, each under its key.
std::string DashboardKey(const api::Cluster& cluster) {
  return "borealis_" + cluster.ns + "_" + cluster.name + ".json";
}

Json CopyPodLabel(const std::string& name, const char* target) {
  return {{"action", "replace"},
          {"sourceLabels", Json::array({"__meta_kubernetes_pod_label_borealisdb_io_" + name})},
          {"targetLabel", target}};
}

Json AlertingRule(const api::Cluster& cluster, int voters, const Alarm& alarm) {
  const std::string value =
      Substitute(Scoped(cluster, alarm.query), "$majority", std::to_string(voters / 2 + 1));
  const char* comparison = alarm.fires == Alarm::Fires::kAbove ? " > " : " < ";
  return {{"alert", "Borealis" + alarm.name},
          {"expr", value + comparison + Json(alarm.threshold).dump()},
          {"for", std::to_string(alarm.for_seconds) + "s"},
          {"labels",
           {{"severity", alarm.severity},
            {"namespace", cluster.ns},
            {kSeriesClusterLabel, cluster.name}}},
          {"annotations", {{"summary", alarm.summary}, {"runbook_url", alarm.runbook}}}};
}

}  // namespace

std::string Scoped(const api::Cluster& cluster, std::string query) {
  return Substitute(
      std::move(query), "$scope",
      "namespace=\"" + cluster.ns + "\"," + kSeriesClusterLabel + "=\"" + cluster.name + "\"");
}

std::string DashboardName(const api::Cluster& cluster) {
  return cluster.name + "-dashboard";
}

// The Prometheus operator adds the labels `namespace` and `pod`. Pods without a port named http,
// such as a ChaosTest's, are no targets.
Json PodMonitor(const api::Cluster& cluster) {
  Json monitor = MonitoringObject(cluster, kPrometheusApi, "PodMonitor", cluster.name);
  const Json endpoint = {
      {"port", "http"},
      {"path", "/metrics"},
      {"interval", "15s"},
      {"relabelings", Json::array({CopyPodLabel("cluster", kSeriesClusterLabel),
                                   CopyPodLabel("role", "role"), CopyPodLabel("zone", "zone")})}};
  monitor["spec"] = {{"selector", {{"matchLabels", {{specs::kClusterLabel, cluster.name}}}}},
                     {"podMetricsEndpoints", Json::array({endpoint})}};
  return monitor;
}

Json PrometheusRule(const api::Cluster& cluster, int voters) {
  Json rules = Json::array();
  for (const Alarm& alarm : AlarmsOf(cluster, voters)) {
    rules.push_back(AlertingRule(cluster, voters, alarm));
  }
  Json object = MonitoringObject(cluster, kPrometheusApi, "PrometheusRule", cluster.name);
  object["spec"]["groups"] = Json::array({{{"name", "borealis"}, {"rules", std::move(rules)}}});
  return object;
}

Json DashboardConfigMap(const api::Cluster& cluster) {
  Json map = MonitoringObject(cluster, "v1", "ConfigMap", DashboardName(cluster));
  map["metadata"]["labels"].emplace("grafana_dashboard", "1");
  map["data"][DashboardKey(cluster)] = Dashboard(cluster).dump();
  return map;
}

Json GrafanaDashboard(const api::Cluster& cluster) {
  Json object = MonitoringObject(cluster, "grafana.integreatly.org/v1beta1", "GrafanaDashboard",
                                 cluster.name);
  const Json& given = cluster.At("/monitoring/grafanaLabels");
  const Json labels = given.empty() ? Json{{"dashboards", "grafana"}} : given;
  object["spec"] = {
      {"instanceSelector", {{"matchLabels", labels}}},
      {"allowCrossNamespaceImport", true},
      {"configMapRef", {{"name", DashboardName(cluster)}, {"key", DashboardKey(cluster)}}}};
  return object;
}

}  // namespace borealis::monitoring
