#include "operator/api/chaostest.h"

#include <algorithm>
#include <cctype>

#include "operator/api/fields.h"

namespace borealis::api {
namespace {

Result<Fault> ParseFault(const Json& json, size_t index, double run_seconds) {
  Status status;
  Fault fault;
  Fields fields(json, "spec.faults[" + std::to_string(index) + "]", &status);
  std::string at = "0s", type, role;
  fields.Text("at", &at);
  const auto seconds = ParseDuration(at);
  if (!seconds.ok())
    fields.Refuse("at", seconds.status().message());
  else
    fault.at_seconds = *seconds;
  if (fault.at_seconds >= run_seconds) fields.Refuse("at", "is after the workload's end");
  fields.Text("type", &type);
  if (type == "KillPod")
    fault.type = FaultType::kKillPod;
  else if (type == "Pause")
    fault.type = FaultType::kPause;
  else
    fields.Refuse("type", "must be KillPod or Pause: other faults do not exist yet");
  Fields target = fields.Child("target");
  target.Text("role", &role);
  if (role == "Writer")
    fault.role = TargetRole::kWriter;
  else if (role == "Storage")
    fault.role = TargetRole::kStorage;
  else if (role == "Leader")
    fault.role = TargetRole::kLeader;
  else
    target.Refuse("role", "must be Writer, Storage or Leader");
  target.Int("count", 1, 9, &fault.count);
  if (fault.role == TargetRole::kLeader && fault.count != 1) {
    target.Refuse("count", "must be 1: there is one leader");
  }
  fields.Int("durationSeconds", 1, 600, &fault.duration_seconds);
  if (!status.ok()) return status;
  std::string lower = type + "-" + role;
  std::transform(lower.begin(), lower.end(), lower.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  fault.name = std::to_string(index) + "-" + lower;
  return fault;
}

}  // namespace

Result<ChaosTest> ParseChaosTest(const Json& object) {
  ASSIGN_OR_RETURN(const Meta meta, ReadMeta(object));
  ChaosTest test;
  test.name = meta.name;
  test.ns = meta.ns;
  test.uid = meta.uid;
  test.generation = meta.generation;
  if (test.name.size() > 40) return InvalidArgument("metadata.name has more than 40 characters");
  Status status;
  const Json spec_json = object.contains("spec") ? object["spec"] : Json();
  Fields spec(spec_json, "spec", &status);
  spec.Child("clusterRef").Text("name", &test.cluster);
  if (test.cluster.empty()) spec.Refuse("clusterRef.name", "is missing");
  std::string type = "Bank";
  Fields workload = spec.Child("workload");
  workload.Text("type", &type);
  if (type != "Bank") workload.Refuse("type", "must be Bank: others do not exist yet");
  workload.Int("clients", 1, 256, &test.clients);
  workload.Int("durationSeconds", 1, 86400, &test.duration_seconds);
  workload.Int("accounts", 2, 1000000, &test.accounts);
  Fields criteria = spec.Child("passCriteria");
  criteria.Int("lostWrites", 0, 1 << 30, &test.lost_writes);
  criteria.Int("anomalies", 0, 1 << 30, &test.anomalies);
  criteria.Int("writeGapP99Ms", 1, 3600000, &test.write_gap_p99_ms);
  criteria.Int("writeGapMaxMs", 1, 3600000, &test.write_gap_max_ms);
  const Json faults = spec.Get("faults");
  if (!faults.is_null() && (!faults.is_array() || faults.size() > 100)) {
    spec.Refuse("faults", "must be a list of at most 100");
  }
  if (!status.ok()) return status;
  for (size_t i = 0; i < faults.size(); ++i) {
    ASSIGN_OR_RETURN(Fault fault, ParseFault(faults[i], i, test.duration_seconds));
    test.faults.push_back(std::move(fault));
  }
  return test;
}

}  // namespace borealis::api
