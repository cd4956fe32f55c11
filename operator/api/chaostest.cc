#include "operator/api/chaostest.h"

#include <algorithm>
#include <cctype>

#include "operator/api/fields.h"
#include "operator/api/schema.h"

namespace borealis::api {
namespace {

struct FaultKind {
  const char* name;
  FaultType type;
  int default_duration_seconds = 0;
  int default_delay_ms = 0;
};

constexpr FaultKind kFaultKinds[] = {
    {"KillPod", FaultType::kKillPod},
    {"Pause", FaultType::kPause, 10},
    {"PartitionZone", FaultType::kPartitionZone, 10},
    {"SlowLink", FaultType::kSlowLink, 10, 100},
    {"SlowDisk", FaultType::kSlowDisk, 10, 100},
    {"FailDisk", FaultType::kFailDisk, 10},
    {"FullDisk", FaultType::kFullDisk, 10},
    {"PowerLoss", FaultType::kPowerLoss},
    {"DrainNode", FaultType::kDrainNode, 60},
};

// `json` has passed the schema, whose rules say which fields go with which type.
Result<Fault> ParseFault(const Json& json, size_t index, double run_seconds) {
  const std::string path = "spec.faults[" + std::to_string(index) + "]";
  const Json& target = json["target"];
  const std::string type = json["type"];
  const std::string role = target.value("role", "");
  Fault fault;
  ASSIGN_OR_RETURN(fault.at_seconds, ParseDuration(json["at"].get<std::string>()));
  if (fault.at_seconds >= run_seconds) {
    return InvalidArgument(path + ".at is after the workload's end");
  }
  for (const FaultKind& kind : kFaultKinds) {
    if (type != kind.name) continue;
    fault.type = kind.type;
    fault.duration_seconds = json.value("durationSeconds", kind.default_duration_seconds);
    fault.delay_ms = json.value("delayMs", kind.default_delay_ms);
  }
  if (role == "Writer") fault.role = TargetRole::kWriter;
  if (role == "Storage") fault.role = TargetRole::kStorage;
  if (role == "Leader") fault.role = TargetRole::kLeader;
  fault.zone = target.value("zone", "");
  fault.count = target["count"];
  if (role.empty() && fault.zone.empty()) {
    return InvalidArgument(path + ".target needs a role or a zone");
  }
  if (fault.role == TargetRole::kLeader && fault.count != 1) {
    return InvalidArgument(path + ".target.count must be 1: there is one leader");
  }
  // The name is part of a flag, so it does not hold the zone's name.
  fault.name = std::to_string(index) + "-" + type + (role.empty() ? "" : "-" + role);
  std::transform(fault.name.begin(), fault.name.end(), fault.name.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return fault;
}

}  // namespace

Result<ChaosTest> ParseChaosTest(const Json& object) {
  ASSIGN_OR_RETURN(const Meta meta, ReadMeta(object));
  if (meta.name.size() > 40) return InvalidArgument("metadata.name has more than 40 characters");
  ASSIGN_OR_RETURN(const Json spec, ReadSpec("ChaosTest", object));
  const Json& workload = spec["workload"];
  const Json& criteria = spec["passCriteria"];
  ChaosTest test;
  test.name = meta.name;
  test.ns = meta.ns;
  test.uid = meta.uid;
  test.generation = meta.generation;
  test.cluster = spec["clusterRef"]["name"];
  test.schedule = spec["schedule"];
  test.suspend = spec["suspend"];
  test.history_limit = spec["historyLimit"];
  test.generated = object.contains(Json::json_pointer("/metadata/labels/borealisdb.io~1run-of"));
  test.workload = workload["type"];
  test.clients = workload["clients"];
  test.duration_seconds = workload["durationSeconds"];
  test.accounts = workload["accounts"];
  test.resources = workload.value("resources", Json());
  test.lost_writes = criteria["lostWrites"];
  test.anomalies = criteria["anomalies"];
  test.write_gap_p99_ms = criteria["writeGapP99Ms"];
  test.write_gap_max_ms = criteria["writeGapMaxMs"];
  for (const Json& json : spec["faults"]) {
    ASSIGN_OR_RETURN(Fault fault, ParseFault(json, test.faults.size(), test.duration_seconds));
    test.faults.push_back(std::move(fault));
  }
  // Faults are made, and listed in the status, in the order of their times.
  std::stable_sort(test.faults.begin(), test.faults.end(),
                   [](const Fault& a, const Fault& b) { return a.at_seconds < b.at_seconds; });
  return test;
}

}  // namespace borealis::api
