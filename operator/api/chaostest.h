// ChaosTest: a workload, faults, and the criteria by which it passes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/cluster.h"

namespace borealis::api {

enum class FaultType {
  kKillPod,
  kPause,
  kPartitionZone,
  kSlowLink,
  kSlowDisk,
  kFailDisk,
  kFullDisk,
  kPowerLoss,
  kDrainNode,
};
enum class TargetRole { kWriter, kStorage, kLeader };

struct Fault {
  std::string name;  // "0-killpod-writer"
  double at_seconds = 0;
  FaultType type = FaultType::kKillPod;
  std::optional<TargetRole> role;  // Without one, the target is the whole zone.
  std::string zone;                // Empty: any.
  int count = 1;
  int duration_seconds = 0;  // 0 for a fault that has no duration.
  int delay_ms = 0;          // 0 but for a slow link or disk.
};

struct ChaosTest {
  std::string name, ns, uid, cluster;
  int64_t generation = 0;
  std::string schedule;  // Empty: the test runs once.
  bool suspend = false;
  size_t history_limit = 0;
  bool generated = false;  // A schedule or an upgrade made it.
  std::string workload;
  int clients = 0;
  int duration_seconds = 0;
  int accounts = 0;
  Json resources;  // Of the workload's container; null for the default.
  std::vector<Fault> faults;
  int64_t lost_writes = 0, anomalies = 0;
  int64_t write_gap_p99_ms = 0, write_gap_max_ms = 0;
};

// Returns kInvalidArgument with a sentence that names the field.
Result<ChaosTest> ParseChaosTest(const Json& object);

}  // namespace borealis::api
