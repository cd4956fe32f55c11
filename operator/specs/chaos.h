// The Job that runs a ChaosTest's workload.
#pragma once

#include <string>
#include <vector>

#include "operator/api/chaostest.h"
#include "operator/specs/specs.h"

namespace borealis::specs {

struct ChaosPlan {
  std::vector<std::string> writers;  // pod names
};
Json ChaosJob(const api::ChaosTest& test, const api::Cluster& cluster, const ChaosPlan& plan,
              const Images& images);
std::string ChaosJobName(const api::ChaosTest& test);

}  // namespace borealis::specs
