// The features that watch a cluster: objects for Prometheus and Grafana, alarms, and cost.
#pragma once

#include "operator/reconcile/cluster/feature.h"

namespace borealis::reconcile {

const kube::Resource& PodMonitors();
const kube::Resource& PrometheusRules();
const kube::Resource& GrafanaDashboards();

Feature MonitoringFeature();
// These two read what other features have reported, and so come after them.
Feature AlarmsFeature();
Feature CostFeature();

// Returns the number of members that make up the quorum's whole.
int VoterCount(const Run& run);
// Returns whether the cluster should be up: it has been once, and is not hibernating.
bool IsExpectedUp(const Run& run);
// Returns a field of the status that is about to be written, such as "/backup/lastBackup". A field
// that no feature has reported keeps its value.
Json ReportedAt(const Run& run, const StatusReport& report, const char* pointer);

}  // namespace borealis::reconcile
