// ChaosTest: a workload, faults, and the criteria by which it passes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "operator/api/cluster.h"

namespace borealis::api {

enum class FaultType { kKillPod, kPause };
enum class TargetRole { kWriter, kStorage, kLeader };

struct Fault {
  std::string name;  // "0-killpod-writer"
  double at_seconds = 0;
  FaultType type = FaultType::kKillPod;
  TargetRole role = TargetRole::kWriter;
  int count = 1;
  int duration_seconds = 10;  // Pause
};

struct ChaosTest {
  std::string name, ns, uid, cluster;
  int64_t generation = 0;
  int clients = 16;
  int duration_seconds = 60;
  int accounts = 1000;
  std::vector<Fault> faults;
  int64_t lost_writes = 0, anomalies = 0;
  int64_t write_gap_p99_ms = 5000, write_gap_max_ms = 5000;
};

Result<ChaosTest> ParseChaosTest(const Json& object);

}  // namespace borealis::api
