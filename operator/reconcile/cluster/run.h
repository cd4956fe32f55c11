// One reconciliation of one cluster: what was read, and the tasks over it.
#pragma once

#include <memory>
#include <optional>
#include <set>

#include "operator/api/operation.h"
#include "operator/reconcile/cluster/feature.h"
#include "operator/reconcile/cluster/reconciler.h"
#include "operator/reconcile/cluster/waiting.h"
#include "operator/reconcile/pod_view.h"
#include "operator/specs/pods.h"

namespace borealis::reconcile {

struct Run {
  Context& context;
  ClusterReconciler::Memory& memory;
  std::string key;  // "namespace/name"
  Json object;
  api::Cluster cluster = {};
  Status invalid = {};
  specs::Identity identity = {};
  Json identity_object = {};
  specs::Revision revision = {};  // what pods should run
  std::map<std::string, Json> pods = {}, disks = {}, services = {}, budgets = {};  // by name

  // What features add to pods. Readers get `writer` and `reader`.
  struct Extras {
    specs::PodExtras member, writer, reader;
    std::map<std::string, specs::PodExtras> by_pod;
  } extras = {};
  bool prepared = false;  // the extras are complete

  bool hold_members = false, hold_writers = false;  // missing pods are not created; volumes are
  // Why no outdated pod is replaced, and why spec.version is not followed. Empty: they are.
  std::string hold_rollout = {}, hold_upgrade = {};
  // What tasks ask of the planner, by pod name.
  std::set<std::string> to_stop = {};
  std::map<std::string, std::string> to_repair = {};  // and why

  std::vector<Waiting> waiting = {};
  std::string data_policy = {};  // the deletionPolicy that the cluster's data follows; "": unknown
  bool changed = false;          // something was written: look again soon
  int64_t stood = 0;             // seconds that do not count for those who are gone
  // A pod could not be made. Then none that may still come round is deleted to be made again.
  bool pod_refused = false;
  env::Duration again{30'000'000};

  void Again(env::Duration time) { again = std::min(again, time); }
  void WaitFor(const Reason& reason, std::string what, std::string resolve) {
    waiting.push_back({reason, std::move(what), std::move(resolve)});
    if (reason.severity != Severity::kNotice) Again(env::Duration(5'000'000));
  }
  void Event(const char* type, const char* reason, const std::string& message) {
    context.events.Record(object, type, reason, message);
  }
  nodes::Beat Beat(const std::string& pod) const { return context.nodes.Get(key, pod); }
  // Returns what a feature remembers of this cluster between runs. A new process starts empty.
  template <typename T>
  T& State() const {
    std::shared_ptr<void>& state = memory.features[typeid(T)];
    if (state == nullptr) state = std::make_shared<T>();
    return *static_cast<T*>(state.get());
  }
  // With its uid as precondition. Not found and conflict count as done. For a pod that serves, ask
  // the planner instead.
  Status DeletePod(const Json& pod, int grace_seconds = -1);
};

// Returns the cached objects of the cluster, by name.
std::map<std::string, Json> ObjectsOf(const Run& run, const kube::Resource& resource);

// ---- The tasks, in the order of the list in reconciler.cc.
Outcome WatchNodes(Run& run);
Outcome LabelServing(Run& run);
Outcome EnsureOwnership(Run& run);
Outcome EnsureIdentity(Run& run);
Outcome ChooseRevision(Run& run);
Outcome Hibernate(Run& run);
Outcome EnsureServices(Run& run);
Outcome AdoptPods(Run& run);
Outcome EnsureMembers(Run& run);
Outcome EnsureWriters(Run& run);
Outcome ReplaceMember(Run& run);
Outcome ResizeStorage(Run& run);
Outcome Diagnose(Run& run);
Outcome Disrupt(Run& run);
Outcome RecordGoodRevision(Run& run);

// ---- identity.cc, zones.cc
// Writes run.identity over what was read of it; kConflict when it has changed meanwhile.
Status WriteIdentity(Run& run);
std::string NewClusterId(env::Random& random);
// Returns `have` and other zones, or nothing, with what is missing in run.waiting. For a new
// cluster it also decides run.identity.zone_key.
Result<std::vector<std::string>> ChooseZones(Run& run, const std::vector<std::string>& have);

// ---- revision.cc
// Returns the version and images for a new cluster.
specs::Revision FirstRevision(const Run& run);
void ReportRevision(const Run& run, StatusReport& report);

// ---- volumes.cc
// Creates or checks the member's PVC and records it in `member`. Returns whether a pod may use it.
Result<bool> EnsureDisk(Run& run, specs::Member& member);
// Returns the size that the PVC asks for in bytes, or 0.
double RequestedBytes(const Json& disk);

// ---- pods.cc
// Returns the names of the writers and readers that the spec asks for.
std::vector<std::string> SqlPods(const api::Cluster& cluster);
specs::PodInputs InputsOf(const Run& run, const std::string& pod, specs::Revision revision);
// Returns the revision that the pod would be created with now. That is the last good one while
// run.revision has only produced pods that cannot run.
const specs::Revision& RevisionFor(const Run& run, const std::string& pod);
// Returns whether the pod's hash in `annotation` is the one that `revision` gives.
bool HasRevision(const Run& run, const Json& pod, const specs::Revision& revision,
                 const char* annotation = specs::kHashAnnotation);
// Returns the pods that are still to be replaced. Requires run.prepared.
std::vector<std::string> OutdatedPods(const Run& run);
// Fails with kInvalidArgument if a pod template has the wrong form.
Result<Json> BuildPod(Run& run, const std::string& name, const specs::Revision& revision);
Status CreatePod(Run& run, const std::string& name);

// ---- health.cc, heal.cc, replace.cc
// Returns whether the pod is long past its grace period, which means that its node is gone.
bool IsOverdue(const Run& run, const Json& pod);
inline bool IsHeard(const nodes::Beat& beat) {
  return beat.answered && beat.silence <= nodes::kSuspectAfter;
}
// False when it is the operator that is cut off: from all, or from most of those that kubelet,
// which asks from beside them, calls ready. It must not take their silence for their death.
bool HearsThePods(const Run& run);
// Returns the cluster's ClusterOperations of that type that are Running, each with its status.
std::vector<std::pair<api::ClusterOperation, Json>> RunningOperations(const Run& run,
                                                                      api::OperationType type);
// Who leads the log, and where it answers.
struct Leader {
  std::string address;
  nodes::Beat beat;
};
// Who says of itself, and said lately, that it leads; of two the one of the later term. Nobody when
// a member has followed a later leader: one that was frozen does not know yet that it leads no
// more, nor who has come and gone since.
std::optional<Leader> FindLeader(const Run& run);
// Whether a new member that does not vote yet never will: without its disk, with an old one, or
// gone for spec.storage.replaceAfterSeconds. Then it leaves, and another comes.
Result<bool> IsLost(Run& run, const specs::Member& fresh, const nodes::Group& group);
// An operator that has just begun to lead has asked nobody yet: by its heartbeats all would be
// down. True once each pod that kubelet calls ready has answered, or had the time to.
bool HasAsked(const Run& run);
// The leader takes nothing from that member any more, which lacks what it had acknowledged, and
// sends it nothing. It does not notice.
bool IsRefused(const Run& run, const std::string& pod);
// It lacks so much that it needs a copy of all data, and its volume has no room for that beside
// what it has: so many bytes have to be free there. 0: nothing of that kind.
uint64_t RoomWanted(const Run& run, const std::string& pod);
bool MemberIsReady(const Run& run, const std::string& pod);
bool WriterIsServing(const Run& run, const std::string& pod);
// Since when the member is not ready, by the cluster's status: so it outlives this process. Now, if
// that says nothing yet. It moves on while nobody can come back.
std::string GoneSince(const Run& run, const specs::Member& member);
// Sets run.stood: while the cluster is paused no pod is made again, and without a quorum nobody
// catches up.
void StopClock(Run& run);
// Members that may be lost before writes stop; negative when they have.
int QuorumMargin(const Run& run);

Status WriteStatus(Run& run, const Outcome& outcome);

}  // namespace borealis::reconcile
