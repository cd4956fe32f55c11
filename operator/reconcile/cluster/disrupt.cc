// Describes the cluster to the planner (planner.h), and carries out its plan.
#include <algorithm>

#include "operator/reconcile/cluster/objects.h"
#include "operator/reconcile/cluster/planner.h"
#include "operator/reconcile/cluster/quota.h"
#include "operator/reconcile/cluster/window.h"

namespace borealis::reconcile {
namespace {

constexpr int64_t kEndpointSeconds = 2;  // until all proxies have seen a label go
constexpr int64_t kMinReadySeconds = 3;  // before the next pod goes

// Returns the uids of the pods that running operations of that type are to replace.
std::set<std::string> RequestedPods(const Run& run, api::OperationType type) {
  std::set<std::string> uids;
  for (const auto& [operation, status] : RunningOperations(run, type)) {
    for (const Json& pod : kube::At(status, {"pods"})) uids.insert(kube::TextAt(pod, {"uid"}));
  }
  return uids;
}

PodState::Change ChangeOf(const Run& run, const std::string& name, const Json& pod) {
  if (!run.prepared || !run.hold_rollout.empty()) return PodState::Change::kNone;
  // A pod that does not work is only replaced by a different one.
  const specs::Revision& revision = PodReady(pod) ? run.revision : RevisionFor(run, name);
  if (HasRevision(run, pod, revision)) return PodState::Change::kNone;
  const bool urgent = InputsOf(run, name, revision).extras.urgent ||
                      !HasRevision(run, pod, revision, specs::kUrgentHashAnnotation);
  return urgent ? PodState::Change::kNow : PodState::Change::kInWindow;
}

PodState DescribePod(const Run& run, const std::string& name) {
  const std::string role = specs::RoleOf(run.cluster, name);
  PodState state{.name = name,
                 .role = role == "storage"  ? PodState::Role::kMember
                         : role == "writer" ? PodState::Role::kWriter
                                            : PodState::Role::kReader};
  const auto found = run.pods.find(name);
  if (found == run.pods.end()) return state;
  const Json& pod = found->second;
  const PodView view(pod);
  state.zone = kube::Label(pod, specs::kZoneLabel);
  state.exists = true;
  state.deleting = kube::BeingDeleted(pod);
  state.draining = view.draining();
  state.healthy = view.is_member() ? MemberIsReady(run, name) : WriterIsServing(run, name);
  state.kubelet_ready = PodReady(pod);
  state.settling = run.context.now() - view.ready_changed_at() < kMinReadySeconds;
  // Not one that is just being started, as after a reboot of its node.
  state.cannot_run = !view.running() || view.stuck();
  state.leads = view.is_member() && run.Beat(name).member_role == "leader";
  state.must_stop = run.to_stop.count(name) > 0;
  // Only a writer may be removed by force: if the old one still runs behind a cut, the log tells
  // the two apart by their incarnations. A member's pod waits for its node.
  state.overdue = view.serves_sql() && IsOverdue(run, pod);
  state.change = ChangeOf(run, name, pod);
  if (const auto why = run.to_repair.find(name); why != run.to_repair.end()) {
    state.repair = why->second;
  }
  return state;
}

std::string DiskOfPod(const std::string& pod) {
  specs::Member member;
  member.pod = pod;
  return specs::DiskName(member);
}

PodState DescribeMember(const Run& run, const std::string& name) {
  PodState state = DescribePod(run, name);
  const auto disk = run.disks.find(DiskOfPod(name));
  state.volume_deleting =
      state.exists && disk != run.disks.end() && kube::BeingDeleted(disk->second);
  return state;
}

ClusterState DescribeCluster(const Run& run) {
  ClusterState cluster;
  for (const specs::Member& member : run.identity.members) {
    if (!member.retired) cluster.pods.push_back(DescribeMember(run, member.pod));
  }
  const std::vector<std::string> wanted = SqlPods(run.cluster);
  for (const std::string& name : wanted) cluster.pods.push_back(DescribePod(run, name));
  std::set<std::pair<int, std::string>> surplus;
  for (const auto& [name, pod] : run.pods) {
    if (!PodView(pod).serves_sql() || std::count(wanted.begin(), wanted.end(), name) > 0) continue;
    surplus.emplace(specs::WriterOrdinal(run.cluster, name), name);
  }
  for (const auto& [ordinal, name] : surplus) {
    cluster.pods.push_back(DescribePod(run, name));
    cluster.pods.back().surplus = true;
  }
  // Pods of members that the identity has dropped.
  for (const auto& [name, why] : run.to_repair) {
    const bool listed =
        std::any_of(cluster.pods.begin(), cluster.pods.end(),
                    [&name = name](const PodState& pod) { return pod.name == name; });
    if (!listed && !kube::BeingDeleted(run.pods.at(name)))
      cluster.pods.push_back(DescribeMember(run, name));
  }
  const auto restarts = RequestedPods(run, api::OperationType::kRestart);
  const auto drains = RequestedPods(run, api::OperationType::kDrainWriter);
  for (PodState& pod : cluster.pods) {
    const std::string uid = pod.exists ? kube::Uid(run.pods.at(pod.name)) : "-";
    if (restarts.count(uid) > 0) pod.change = PodState::Change::kNow;
    if (drains.count(uid) > 0) pod.change = PodState::Change::kRequested;
  }
  cluster.members_changing =
      specs::Replacement(run.identity) != nullptr || specs::IsResizing(run.identity);
  cluster.window_open = NextWindow(run.cluster, run.context.now()) <= run.context.now();
  cluster.can_create = run.prepared && !run.pod_refused;
  return cluster;
}

// One step of a drain: out of the endpoints, then Drain, then the pod goes.
Status DrainStep(Run& run, const Json& pod) {
  const std::string name = kube::Name(pod);
  run.Again(env::Duration(500'000));
  if (kube::BeingDeleted(pod)) return Status::Ok();
  const int64_t now = run.context.now();
  const std::string started = kube::Annotation(pod, specs::kDrainAnnotation);
  // A mark that lies ahead is of a clock that has stepped back, or of another operator's.
  if (started.empty() || kube::ParseTime(started) > now) {
    if (started.empty()) run.Event("Normal", "Draining", "pod " + name);
    const Status marked =
        run.context.api
            .Patch(kube::Pods(), run.cluster.ns, name,
                   {{"metadata",
                     {{"uid", kube::Uid(pod)},  // not its successor
                      {"annotations", {{specs::kDrainAnnotation, kube::FormatTime(now)}}},
                      {"labels", {{specs::kServingLabel, "false"}}}}}},
                   {})
            .status();
    return IsGoneOrSuccessor(marked) ? Status::Ok() : marked;
  }
  const int64_t elapsed = now - kube::ParseTime(started);
  if (elapsed < kEndpointSeconds) return Status::Ok();
  const std::string address = AdminAddress(pod);
  const bool over = elapsed > run.cluster.drain_seconds + kEndpointSeconds + 3;
  if (over || address.empty() || !PodReady(pod)) {
    // A drained writer is not ready: the difference is whether it still has sessions to finish.
    const nodes::Beat beat = run.Beat(name);
    const bool busy = beat.answered && beat.silence <= nodes::kSuspectAfter && beat.sessions > 0;
    if (over || !busy) return run.DeletePod(pod);
  }
  // One that hangs would only hold up this thread: it is asked when it answers again, or goes when
  // its time is over.
  if (run.Beat(name).silence > nodes::kSuspectAfter) return Status::Ok();
  const int64_t left = std::max<int64_t>(0, run.cluster.drain_seconds + kEndpointSeconds - elapsed);
  const auto sessions = run.context.nodes.Drain(address, static_cast<uint32_t>(left * 1000));
  if (sessions.ok() && *sessions == 0) return run.DeletePod(pod);
  return Status::Ok();
}

// Asks the API server whether it would admit the successor of the pod `old`, under the name `name`.
Status Admits(Run& run, const std::string& name, const Json& old) {
  ASSIGN_OR_RETURN(const Json pod, BuildPod(run, name, RevisionFor(run, name)));
  Status admitted = run.context.api.DryRunCreate(kube::Pods(), pod);
  if (admitted.code() == Code::kAlreadyExists) return Status::Ok();
  return FitsQuotaWithout(admitted.message(), old) ? Status::Ok() : admitted;
}

// The caches may not show yet that the member's volume is being deleted.
Result<bool> VolumeIsSafe(Run& run, const std::string& pod) {
  if (specs::RoleOf(run.cluster, pod) != "storage") return true;
  const auto disk =
      run.context.api.Get(kube::PersistentVolumeClaims(), run.cluster.ns, DiskOfPod(pod));
  if (!disk.ok() && disk.code() != Code::kNotFound) return disk.status();
  return !disk.ok() || !kube::BeingDeleted(*disk);
}

Status CarryOut(Run& run, const Disruption& disruption) {
  const std::string& name = disruption.pod;
  const Json& pod = run.pods.at(name);
  ASSIGN_OR_RETURN(const bool safe, VolumeIsSafe(run, name));
  if (!safe) return Status::Ok();
  if (disruption.comes_back) {
    const Status admitted = Admits(run, name, pod);
    if (!admitted.ok()) return Made(run, "the successor of the pod " + name, admitted);
  }
  switch (disruption.action) {
    case Disruption::Action::kForceDelete:
      return run.DeletePod(pod, 0);
    case Disruption::Action::kDrain:
      return DrainStep(run, pod);
    case Disruption::Action::kSurge: {
      // Where a quota has no room for a second writer, the only one goes without.
      const std::string spare = specs::WriterName(run.cluster, 1);
      const Status room = Admits(run, spare, Json());
      if (room.code() == Code::kUnauthenticated) return DrainStep(run, pod);
      return room.ok() ? CreatePod(run, spare) : room;
    }
    case Disruption::Action::kDelete:
      break;
  }
  if (const auto why = run.to_repair.find(name); why != run.to_repair.end()) {
    run.context.logger.Info("replacing a pod",
                            {{"cluster", run.key}, {"pod", name}, {"why", why->second}});
    run.Event("Warning", "PodReplaced", "pod " + name + ": " + why->second);
  }
  return run.DeletePod(pod);
}

void ExplainHold(Run& run, const Plan& plan) {
  switch (plan.hold) {
    case Plan::Hold::kWindow:
      return run.WaitFor(kWindowClosed,
                         "the maintenance window at " +
                             kube::FormatTime(NextWindow(run.cluster, run.context.now())) +
                             ", to restart outdated pods",
                         "to restart them now, create a ClusterOperation of type Restart");
    case Plan::Hold::kSurge:
      return run.WaitFor(
          {"SurgeWriter", Severity::kProgress},
          "the temporary writer " + plan.held_pod + " to serve, before the only one restarts",
          "if no node has room for it, delete the other writer's pod yourself");
    case Plan::Hold::kLastWriter:
      return run.WaitFor({"LastWriter", Severity::kProgress},
                         "a writer that stays to serve, before the others go",
                         "look at the pods of the writers with the lowest numbers");
    case Plan::Hold::kNone:
    case Plan::Hold::kHealth:          // the status counts who is not ready
    case Plan::Hold::kVolumeDeleting:  // volumes.cc has named the volume
      return;
  }
}

}  // namespace

Outcome Disrupt(Run& run) {
  const Plan plan = PlanDisruptions(DescribeCluster(run));
  ExplainHold(run, plan);
  if (!run.hold_rollout.empty() && run.prepared && !OutdatedPods(run).empty()) {
    run.WaitFor({"RolloutHeld", Severity::kNotice}, run.hold_rollout,
                "then the pods are restarted");
  }
  const size_t waiting = run.waiting.size();
  Status failed;  // the other pods do not wait for it
  for (const Disruption& disruption : plan.disruptions) {
    KeepFirst(&failed, CarryOut(run, disruption));
  }
  if (!failed.ok()) return Outcome::Retry(failed);
  if (!plan.busy) return Outcome::Complete();
  if (run.waiting.size() == waiting) run.Again(env::Duration(1'000'000));
  return Outcome::Wait();
}

}  // namespace borealis::reconcile
