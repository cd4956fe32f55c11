// Chooses the targets of a ChaosTest's faults, and makes the faults (docs/design/chaos.md).
#include <algorithm>
#include <utility>

#include "operator/reconcile/chaostest/test_run.h"
#include "operator/reconcile/pod_view.h"

namespace borealis::reconcile {
namespace {

using api::FaultType;
using Pods = std::vector<Json>;

// An election or a restart may be under way, so a fault waits this long for enough targets.
constexpr int kTargetWaitSeconds = 5;

bool IsDiskFault(const api::Fault& fault) {
  return fault.type == FaultType::kSlowDisk || fault.type == FaultType::kFailDisk ||
         fault.type == FaultType::kFullDisk;
}

std::string PodZone(const Json& pod) {
  return kube::Label(pod, specs::kZoneLabel);
}

std::string PodNode(const Json& pod) {
  return kube::TextAt(pod, {"spec", "nodeName"});
}

nodes::Role NodeRole(const Json& pod) {
  return PodView(pod).is_member() ? nodes::Role::kStorage : nodes::Role::kWriter;
}

// Returns the cluster's members, writers and readers that have an address.
Pods DatabasePods(const TestRun& run) {
  Pods pods = run.context.reader.OfCluster(kube::Pods(), run.test.ns, run.test.cluster);
  std::erase_if(pods, [](const Json& pod) {
    return !PodView(pod).is_database() || AdminAddress(pod).empty();
  });
  return pods;
}

bool IsCandidate(const TestRun& run, const api::Fault& fault, const Json& pod) {
  const PodView view(pod);
  if (!PodReady(pod) || (!fault.zone.empty() && PodZone(pod) != fault.zone)) return false;
  if (IsDiskFault(fault) && !view.is_member()) return false;
  if (!fault.role) return true;
  if (fault.role == api::TargetRole::kWriter) return view.role() == "writer";
  if (fault.role == api::TargetRole::kStorage) return view.is_member();
  const std::string cluster = run.test.ns + "/" + run.test.cluster;
  return view.is_member() &&
         run.context.nodes.Get(cluster, kube::Name(pod)).member_role == "leader";
}

// Returns up to fault.count random pods of the role, or without a role all pods of the zone.
Pods ChoosePods(const TestRun& run, const api::Fault& fault) {
  Pods pods = DatabasePods(run);
  std::erase_if(pods, [&](const Json& pod) { return !IsCandidate(run, fault, pod); });
  for (size_t n = pods.size(); n > 1; --n) {
    std::swap(pods[n - 1], pods[run.context.random.Uniform(n)]);
  }
  if (fault.role) pods.resize(std::min(pods.size(), static_cast<size_t>(fault.count)));
  return pods;
}

// A partition or a drain hits all pods in the zone or on the node of the chosen one.
Pods WidenTargets(const TestRun& run, const api::Fault& fault, Pods chosen) {
  const bool widens =
      fault.type == FaultType::kPartitionZone || fault.type == FaultType::kDrainNode;
  if (!widens || chosen.empty()) return chosen;
  const auto place = fault.type == FaultType::kDrainNode ? PodNode : PodZone;
  Pods pods = DatabasePods(run);
  std::erase_if(pods,
                [&](const Json& pod) { return !PodReady(pod) || place(pod) != place(chosen[0]); });
  return pods;
}

template <typename Action>
Status ForEachPod(const Pods& pods, const Action& action) {
  for (const Json& pod : pods) {
    const Status status = action(pod);
    if (!status.ok()) return status.WithContext(kube::Name(pod));
  }
  return Status::Ok();
}

bool IsGoneAlready(const Status& status) {
  return status.code() == Code::kNotFound || status.code() == Code::kConflict;
}

// Makes one fault on its targets.
class FaultMaker {
 public:
  FaultMaker(TestRun& run, const api::Fault& fault, const Pods& targets)
      : run_(run), nodes_(run.context.nodes), fault_(fault), targets_(targets) {}

  Status Make() {
    using Type = nodes::Fault::Type;
    switch (fault_.type) {
      case FaultType::kKillPod:
        return KillPods();
      case FaultType::kPause:
        return ForEachPod(targets_, [this](const Json& pod) {
          return nodes_.Pause(NodeRole(pod), AdminAddress(pod), Request({}).duration_ms);
        });
      case FaultType::kPartitionZone:
        return ImpairLinks(Type::kCutLink);
      case FaultType::kSlowLink:
        return ImpairLinks(Type::kSlowLink);
      case FaultType::kSlowDisk:
        return Inject(targets_, Request(Type::kSlowDisk));
      case FaultType::kFailDisk:
        return Inject(targets_, Request(Type::kFailDisk));
      case FaultType::kFullDisk:
        return Inject(targets_, Request(Type::kFullDisk));
      case FaultType::kPowerLoss:
        return LosePower();
      case FaultType::kDrainNode:
        break;  // ContinueDrains evicts the pods.
    }
    return Status::Ok();
  }

 private:
  nodes::Fault Request(nodes::Fault::Type type, const Pods& peers = {}) const {
    const Json cluster =
        run_.context.reader.Get(kube::MultiMasterClusters(), run_.test.ns, run_.test.cluster);
    nodes::Fault request{.type = type,
                         .duration_ms = static_cast<uint32_t>(fault_.duration_seconds) * 1000,
                         .delay_ms = static_cast<uint32_t>(fault_.delay_ms),
                         .cluster_id = kube::TextAt(cluster, {"status", "clusterId"})};
    for (const Json& pod : peers) request.peers.push_back(kube::TextAt(pod, {"status", "podIP"}));
    return request;
  }

  Status Inject(const Pods& pods, const nodes::Fault& request) {
    return ForEachPod(pods,
                      [&](const Json& pod) { return nodes_.Inject(AdminAddress(pod), request); });
  }

  Status Crash(const Pods& pods) {
    return ForEachPod(
        pods, [this](const Json& pod) { return nodes_.Crash(NodeRole(pod), AdminAddress(pod)); });
  }

  // First all processes, so that they die as if at once and none has time for a farewell; then
  // their pods. A forced deletion frees the name while a process may still run: here it does not,
  // and should kubelet have started it again meanwhile, the lock on the member's folder keeps the
  // next one out until it is gone.
  Status KillPods() {
    RETURN_IF_ERROR(Crash(targets_));
    return ForEachPod(targets_, [this](const Json& pod) {
      const Status status =
          run_.context.api.Delete(kube::Pods(), run_.test.ns, kube::Name(pod), {kube::Uid(pod), 0});
      return IsGoneAlready(status) ? Status::Ok() : status;
    });
  }

  // A writer has no disk, so it just ends. Kubelet starts each container again.
  Status LosePower() {
    Pods members;
    Pods writers;
    for (const Json& pod : targets_) (PodView(pod).is_member() ? members : writers).push_back(pod);
    RETURN_IF_ERROR(Inject(members, Request(nodes::Fault::Type::kPowerLoss)));
    return Crash(writers);
  }

  // The targets alone can cut the links. The other side is told too, so that the cut holds when a
  // target restarts, and a slow link is slow in both directions. It may be down from an earlier
  // fault, so its errors do not count.
  Status ImpairLinks(nodes::Fault::Type type) {
    Pods others = DatabasePods(run_);
    std::erase_if(others, [this](const Json& pod) {
      return std::any_of(targets_.begin(), targets_.end(), [&pod](const Json& target) {
        return kube::Uid(target) == kube::Uid(pod);
      });
    });
    if (others.empty()) return InvalidArgument("the cluster has no other pods, and so no links");
    RETURN_IF_ERROR(Inject(targets_, Request(type, others)));
    const nodes::Fault towards_targets = Request(type, targets_);
    for (const Json& pod : others) {
      if (PodReady(pod)) (void)nodes_.Inject(AdminAddress(pod), towards_targets);
    }
    return Status::Ok();
  }

  TestRun& run_;
  nodes::Nodes& nodes_;
  const api::Fault& fault_;
  const Pods& targets_;
};

// Asks for the eviction of the pods in record["evicting"], as kubectl drain does: a
// PodDisruptionBudget may refuse, and is asked again.
void ContinueDrain(TestRun& run, const api::Fault& fault, Json& record) {
  Json left = Json::array();
  std::string refusal;
  for (const Json& pod : DatabasePods(run)) {
    const Json& uids = record["evicting"];
    if (std::find(uids.begin(), uids.end(), kube::Uid(pod)) == uids.end()) continue;
    const Status status = run.context.api.Evict(run.test.ns, kube::Name(pod), kube::Uid(pod));
    if (status.ok() || IsGoneAlready(status)) continue;
    left.push_back(kube::Uid(pod));
    refusal = kube::Name(pod) + " was not evicted: " + status.message();
  }
  record["evicting"] = left;
  record["error"] = refusal;
  if (left.empty()) record.erase("error");
  const int64_t end =
      kube::ParseTime(kube::TextAt(record, {"injectedAt"})) + fault.duration_seconds;
  if (left.empty() || run.context.now() >= end) record.erase("evicting");
}

Status ContinueDrains(TestRun& run, Json& records, env::Duration* again) {
  const Json before = records;
  for (size_t i = 0; i < std::min(records.size(), run.test.faults.size()); ++i) {
    if (!records[i].contains("evicting")) continue;
    ContinueDrain(run, run.test.faults[i], records[i]);
    *again = std::min<env::Duration>(*again, std::chrono::seconds(1));
  }
  return records == before ? Status::Ok() : run.RecordFaults(records);
}

// Makes the fault at most once: it is recorded before it is made, as not made, and again
// afterwards. So an operator that dies in between leaves a fault that was perhaps not made, which
// the verdict counts as an error, and its successor does not make it again.
Status MakeAndRecord(TestRun& run, const api::Fault& fault, const Pods& chosen, Json& records) {
  const Pods targets = WidenTargets(run, fault, chosen);
  std::string names;
  for (const Json& pod : targets) names += (names.empty() ? "" : ",") + kube::Name(pod);
  records.push_back(
      {{"name", fault.name},
       {"target", names},
       {"injectedAt", kube::FormatTime(run.context.now())},
       {"error", targets.empty() ? "no such pod was up" : "it is not known to be made"}});
  Json& record = records.back();
  if (fault.type == FaultType::kDrainNode) {
    for (const Json& pod : targets) record["evicting"].push_back(kube::Uid(pod));
  }
  RETURN_IF_ERROR(run.RecordFaults(records));
  if (targets.empty()) return Status::Ok();
  const Status made = FaultMaker(run, fault, targets).Make();
  run.context.events.Record(run.object, made.ok() ? "Normal" : "Warning", "Fault",
                            fault.name + ": " + names);
  if (!made.ok()) {
    record["error"] = made.message();
  } else if (chosen.size() < static_cast<size_t>(fault.count)) {
    record["error"] =
        "only " + std::to_string(chosen.size()) + " of " + std::to_string(fault.count) + " were up";
  } else if (fault.type != FaultType::kDrainNode) {
    record.erase("error");
  }
  return run.RecordFaults(records);
}

}  // namespace

Status MakeFaults(TestRun& run, env::Duration* again) {
  const int64_t started = kube::ParseTime(kube::TextAt(run.object, {"status", "startedAt"}));
  Json records = kube::At(run.object, {"status", "faults"});
  if (!records.is_array()) records = Json::array();
  while (records.size() < run.test.faults.size()) {
    const api::Fault& fault = run.test.faults[records.size()];
    // A fault without load would show nothing. The verdict counts a missing fault as an error.
    if (run.context.now() >= started + run.test.duration_seconds) break;
    const double wait = static_cast<double>(started - run.context.now()) + fault.at_seconds;
    const Pods chosen = wait > 0 ? Pods() : ChoosePods(run, fault);
    if (chosen.size() < static_cast<size_t>(fault.count) && wait > -kTargetWaitSeconds) {
      *again = std::min(*again, env::Duration(static_cast<int64_t>(std::max(wait, 0.3) * 1e6)));
      break;
    }
    RETURN_IF_ERROR(MakeAndRecord(run, fault, chosen, records));
  }
  return ContinueDrains(run, records, again);
}

}  // namespace borealis::reconcile
