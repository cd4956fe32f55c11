// The Job that runs a ChaosTest's workload.
#pragma once

#include <string>
#include <vector>

#include "operator/api/chaostest.h"
#include "operator/specs/specs.h"

namespace borealis::specs {

constexpr char kChaosTestLabel[] = "borealisdb.io/chaos-test";  // On the Job and its pod.
constexpr char kRunOfLabel[] = "borealisdb.io/run-of";          // On a copy that ChaosRun made.

struct ChaosPlan {
  std::vector<std::string> writers;  // pod names
  bool assigned_uids = false;
};
Json ChaosJob(const api::ChaosTest& test, const api::Cluster& cluster, const ChaosPlan& plan,
              const Images& images);
std::string ChaosJobName(const api::ChaosTest& test);

// Returns a copy of the ChaosTest `source` that runs once, on `cluster`.
Json ChaosRun(const Json& source, const std::string& name, const std::string& cluster,
              const Json& owner_references);

}  // namespace borealis::specs
