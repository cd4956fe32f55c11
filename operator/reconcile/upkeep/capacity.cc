// Watches how full the members' volumes are. spec.storage.size is only the least size: the largest
// request among the PVCs says how far they have grown, so a new operator process goes on from
// there.
#include <algorithm>
#include <cmath>

#include "operator/reconcile/cluster/run.h"
#include "operator/reconcile/upkeep/upkeep.h"

namespace borealis::reconcile {
namespace {

constexpr double kGibibyte = 1 << 30;
constexpr int kWarnPercent = 80;

double BytesOf(const std::string& quantity) {
  const auto bytes = api::ParseQuantity(quantity);
  return bytes.ok() ? *bytes : 0;
}

// Returns how full the member's volume is, or 0 if that is not known. The file system counts as at
// least `least_bytes` large.
double UsedPercent(const Run& run, const specs::Member& member, double least_bytes = 0) {
  const nodes::Beat beat = run.Beat(member.pod);
  if (!IsHeard(beat) || beat.disk_bytes == 0 || beat.disk_free_bytes > beat.disk_bytes) return 0;
  return 100.0 * static_cast<double>(beat.disk_bytes - beat.disk_free_bytes) /
         std::max(static_cast<double>(beat.disk_bytes), least_bytes);
}

// Raises run.cluster.size; volumes.cc then expands every PVC that is smaller.
Outcome GrowVolumes(Run& run) {
  const Json& policy = run.cluster.At("/storage/autoGrow");
  if (policy.is_null()) return Outcome::Complete();
  run.Again(std::chrono::seconds(5));
  const std::string max_size = policy["maxSize"];
  double wanted = 0;
  for (const specs::Member& member : run.identity.members) {
    const auto disk = run.disks.find(specs::DiskName(member));
    if (disk == run.disks.end() || member.retired) continue;
    if (member.log_only && !run.cluster.At("/storage/logOnlySize").is_null()) continue;
    const double requested = RequestedBytes(disk->second);
    // One step at a time: not while the last is under way, nor on a heartbeat from before it. A
    // file system has a few percent less than its volume.
    const bool expanded =
        BytesOf(kube::TextAt(disk->second, {"status", "capacity", "storage"})) >= requested;
    const bool grows = expanded && UsedPercent(run, member, 0.95 * requested) >=
                                       policy["usedPercent"].get<double>();
    const double step = grows ? policy["stepPercent"].get<double>() / 100 : 0;
    wanted = std::max(wanted, requested * (1 + step));
  }
  if (std::min(wanted, BytesOf(max_size)) <= BytesOf(run.cluster.size)) return Outcome::Complete();
  const double gibibytes = std::ceil(wanted / kGibibyte);
  run.cluster.size = gibibytes * kGibibyte >= BytesOf(max_size)
                         ? max_size
                         : std::to_string(static_cast<int64_t>(gibibytes)) + "Gi";
  return Outcome::Complete();
}

void ReportCapacity(const Run& run, StatusReport& report) {
  std::string names;
  for (const specs::Member& member : run.identity.members) {
    if (UsedPercent(run, member) < kWarnPercent) continue;
    names += (names.empty() ? "" : ", ") + specs::DiskName(member);
  }
  if (names.empty()) return;
  const std::string message = "more than " + std::to_string(kWarnPercent) + "% full: " + names +
                              "; raise spec.storage.size or spec.storage.autoGrow.maxSize" +
                              (run.cluster.At("/storage/logOnlySize").is_null()
                                   ? ""
                                   : ", or for a log-only member spec.storage.logOnlySize");
  report.Condition("VolumesFilling", true, "LowOnSpace", message);
  if (ConditionOf(run.object, "VolumesFilling").is_null()) {
    run.context.events.Record(run.object, "Warning", "VolumesFilling", message);
  }
}

}  // namespace

Feature CapacityFeature() {
  return {.name = "capacity", .prepare = GrowVolumes, .report = ReportCapacity};
}

}  // namespace borealis::reconcile
