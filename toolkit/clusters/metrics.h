// Reads a pod's metrics without Prometheus.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "toolkit/client/kube_client.h"

namespace borealis::plugin {

struct Sample {
  std::string name;
  std::map<std::string, std::string> labels;
  double value = 0;
};

// Returns the pod's /metrics page. It goes through a tunnel, so NetworkPolicies do not matter.
Result<std::string> FetchMetrics(KubeClient& client, const std::string& ns, const std::string& pod,
                                 env::Duration timeout);

// Parses Prometheus' text format. Skips comments and malformed lines.
std::vector<Sample> ParseMetrics(std::string_view page);

}  // namespace borealis::plugin
