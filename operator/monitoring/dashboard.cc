// Builds the Grafana dashboard of a cluster from a table of panels.
#include <vector>

#include "operator/monitoring/objects.h"
#include "operator/specs/specs.h"

namespace borealis::monitoring {
namespace {

struct Panel {
  const char* title;
  const char* unit;  // Grafana's name for it
  std::string query;
  const char* legend = "{{pod}}";
};

struct PanelRow {
  const char* title;
  std::vector<Panel> panels;
};

std::string PodGauge(const std::string& metric) {
  return "max by (pod) (borealis_" + metric + "{$scope})";
}

std::string PodRate(const std::string& metric) {
  return "sum by (pod) (rate(borealis_" + metric + "{$scope}[$__rate_interval]))";
}

std::string PodP99(const std::string& metric) {
  return "histogram_quantile(0.99, sum by (pod, le) (rate(borealis_" + metric +
         "_bucket{$scope}[$__rate_interval])))";
}

PanelRow TransactionPanels() {
  return {"Transactions",
          {{"Commits", "ops", PodRate("session_commits_total")},
           {"Commit latency, p99", "s", PodP99("writer_commit_round_trip_seconds")},
           {"Statement latency, p99", "s", PodP99("session_statement_seconds")},
           {"Conflicts", "ops", PodRate("session_conflicts_total")},
           {"Errors", "ops", PodRate("session_errors_total")},
           {"Slow statements", "ops", PodRate("session_slow_statements_total")},
           {"Sessions", "short", PodGauge("session_sessions")},
           {"Lock waiters", "short", "sum(borealis_storage_lock_waiters{$scope})", "waiting"},
           {"Temporary files", "bytes", PodGauge("writer_temp_file_bytes")}}};
}

PanelRow StoragePanels(const api::Cluster& cluster) {
  PanelRow row = {
      "Storage",
      {{"Voting members", "short", "sum by (zone) (borealis_storage_voting{$scope})", "{{zone}}"},
       {"Leader", "short", PodGauge("storage_leader") + " == 1"},
       {"Log sync latency, p99", "s", PodP99("storage_log_sync_seconds")}}};
  if (cluster.members > 1) {
    row.panels.push_back({"Lag in log entries", "short",
                          "max by (member) (borealis_storage_member_lag_entries{$scope})",
                          "member {{member}}"});
  }
  return row;
}

PanelRow ResourcePanels() {
  return {
      "Resources",
      {{"CPU cores", "short", PodRate("process_cpu_seconds")},
       {"Memory", "bytes", PodGauge("process_memory_bytes")},
       {"Volume used", "percentunit",
        "1 - " + PodGauge("storage_disk_free_bytes") + " / " + PodGauge("storage_disk_bytes")}}};
}

// Has only the panels whose series the cluster has.
PanelRow UpkeepPanels(const api::Cluster& cluster) {
  PanelRow row = {"Backups and certificates", {}};
  if (!cluster.At("/backup").is_null()) {
    const auto age = [](const char* metric) { return "time() - (" + PodGauge(metric) + " > 0)"; };
    row.panels = {
        {"Age of the newest restorable time", "s", age("backup_restorable_until_seconds")},
        {"Age of the newest base backup", "s", age("backup_last_base_seconds")},
        {"Archive size", "bytes", PodGauge("backup_archive_bytes")}};
  }
  if (cluster.At("/tls/mode") != "Disabled") {
    row.panels.push_back(
        {"Certificates expire in", "s",
         "min by (purpose) (borealis_tls_certificate_expiry_seconds{$scope}) - time()",
         "{{purpose}}"});
  }
  return row;
}

Json GridPosition(int x, int y, int width, int height) {
  return {{"x", x}, {"y", y}, {"w", width}, {"h", height}};
}

Json TimeSeries(const api::Cluster& cluster, const Panel& panel) {
  return {{"type", "timeseries"},
          {"title", panel.title},
          {"datasource", {{"type", "prometheus"}, {"uid", "${datasource}"}}},
          {"fieldConfig", {{"defaults", {{"unit", panel.unit}, {"min", 0}}}}},
          {"targets", Json::array({{{"refId", "A"},
                                    {"expr", Scoped(cluster, panel.query)},
                                    {"legendFormat", panel.legend}}})}};
}

}  // namespace

Json Dashboard(const api::Cluster& cluster) {
  constexpr int kColumns = 3, kWidth = 8, kHeight = 8;
  Json panels = Json::array();
  const auto add = [&panels](Json panel, Json position) {
    panel["id"] = panels.size() + 1;
    panel["gridPos"] = std::move(position);
    panels.push_back(std::move(panel));
  };
  int top = 0;
  for (const PanelRow& row :
       {TransactionPanels(), StoragePanels(cluster), ResourcePanels(), UpkeepPanels(cluster)}) {
    if (row.panels.empty()) continue;
    add({{"type", "row"}, {"title", row.title}}, GridPosition(0, top++, kColumns * kWidth, 1));
    int n = 0;
    for (const Panel& panel : row.panels) {
      add(TimeSeries(cluster, panel),
          GridPosition(n % kColumns * kWidth, top + n / kColumns * kHeight, kWidth, kHeight));
      ++n;
    }
    top += (n + kColumns - 1) / kColumns * kHeight;
  }
  const std::string key = cluster.ns + "/" + cluster.name;
  const Json datasource = {{"name", "datasource"}, {"type", "datasource"}, {"query", "prometheus"}};
  return {{"uid", "borealis-" + specs::HashOf(key)},
          {"title", "Borealis " + key},
          {"tags", Json::array({"borealis"})},
          {"schemaVersion", 39},
          {"refresh", "30s"},
          {"graphTooltip", 1},
          {"time", {{"from", "now-1h"}, {"to", "now"}}},
          {"templating", {{"list", Json::array({datasource})}}},
          {"panels", std::move(panels)}};
}

}  // namespace borealis::monitoring
