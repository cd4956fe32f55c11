// The Job that runs a ChaosTest's workload.
#pragma once

#include <string>
#include <utility>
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

// A Job of borealis-chaos against the writers of a cluster.
struct WorkloadJobSpec {
  std::string name;
  std::pair<std::string, std::string> label;  // names the owner, on the Job and its pod
  Json owner_references;
  std::string type;
  int clients = 0;
  int seconds = 0;
  std::string table_prefix;
  std::vector<std::string> flags = {};  // further ones
  Json resources = nullptr;             // null: the default
};
Json WorkloadJob(const WorkloadJobSpec& job, const api::Cluster& cluster, const ChaosPlan& plan,
                 const Images& images);

Json ChaosJob(const api::ChaosTest& test, const api::Cluster& cluster, const ChaosPlan& plan,
              const Images& images);
std::string ChaosJobName(const api::ChaosTest& test);

// Returns a copy of the ChaosTest `source` that runs once, on `cluster`.
Json ChaosRun(const Json& source, const std::string& name, const std::string& cluster,
              const Json& owner_references);

}  // namespace borealis::specs
