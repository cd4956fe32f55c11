// PURE: the objects of spec.monitoring, for the Prometheus operator and for Grafana.
#pragma once

#include <string>

#include "operator/api/cluster.h"

namespace borealis::monitoring {

using api::Json;

// The label that names the cluster on its series. `cluster` usually names a Kubernetes cluster.
constexpr char kSeriesClusterLabel[] = "borealis_cluster";

// Returns the name of the ConfigMap with the dashboard; the other objects have the cluster's.
std::string DashboardName(const api::Cluster& cluster);

Json PodMonitor(const api::Cluster& cluster);
// `voters` is the number of members that the cluster has at present.
Json PrometheusRule(const api::Cluster& cluster, int voters);
// Returns the ConfigMap that Grafana's sidecar finds by its label.
Json DashboardConfigMap(const api::Cluster& cluster);
// Returns the object by which the Grafana operator loads that ConfigMap.
Json GrafanaDashboard(const api::Cluster& cluster);

// Returns Grafana's model of the dashboard.
Json Dashboard(const api::Cluster& cluster);
// Returns the PromQL with the cluster's label matchers in place of $scope.
std::string Scoped(const api::Cluster& cluster, std::string query);

}  // namespace borealis::monitoring
