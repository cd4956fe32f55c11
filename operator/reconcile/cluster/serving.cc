// The label borealisdb.io/serving, by which the Services select their pods.
//
// It has a queue of its own, so that no slow call of a reconciliation delays it. An operator that
// stands by takes part too, because the one that leads may be lost together with a writer's node,
// and the Lease takes 12 s to change hands. A standby only takes a silent writer out, and only once
// for each silence: if the leader hears that writer, it puts it back and has the last word.
#include <algorithm>

#include "operator/reconcile/cluster/objects.h"
#include "operator/reconcile/secrets/store.h"
#include "operator/reconcile/security/security.h"
#include "operator/specs/tls.h"

namespace borealis::reconcile {
namespace {

bool IsLeaving(const Json& pod) {
  return kube::BeingDeleted(pod) || PodView(pod).draining();
}

bool IsHealthy(const nodes::Beat& beat) {
  return IsHeard(beat) && beat.ready;
}

// Returns the value that the pod's label should change to, or "".
std::string NextServingLabel(Run& run, const std::string& name, const Json& pod) {
  const nodes::Beat beat = run.Beat(name);
  const std::string label = kube::Label(pod, specs::kServingLabel);
  std::string wanted = IsHealthy(beat) && !IsLeaving(pod) ? "true" : "false";
  if (label == wanted || (label.empty() && wanted == "false")) return "";
  if (IsHeard(beat) || IsLeaving(pod)) return wanted;
  // Nothing heard yet after a start of the operator, or it is cut off: nothing is known.
  const bool known = beat.answered || beat.silence > nodes::kSuspectAfter;
  // One that only kubelet hears is better than none.
  const bool last = PodView(pod).serves_sql() && PodReady(pod) &&
                    std::none_of(run.pods.begin(), run.pods.end(), [&](const auto& other) {
                      return PodView(other.second).role() == PodView(pod).role() &&
                             !IsLeaving(other.second) && IsHealthy(run.Beat(other.first));
                    });
  if (known && !last && HearsThePods(run)) return wanted;
  run.Again(env::Duration(500'000));
  return "";
}

Status PatchServingLabel(Run& run, kube::Api& api, Json& pod, const std::string& value) {
  auto patched = api.Patch(kube::Pods(), run.cluster.ns, kube::Name(pod),
                           {{"metadata",
                             {{"uid", kube::Uid(pod)},  // not its successor
                              {"labels", {{specs::kServingLabel, value}}}}}},
                           {});
  if (!patched.ok()) return IsGoneOrSuccessor(patched.status()) ? Status::Ok() : patched.status();
  pod = std::move(*patched);
  run.changed = true;
  return Status::Ok();
}

Status SuspectOnStandby(Run& run, kube::Api& api) {
  Status failed;
  std::set<std::string> silent;
  for (auto& [name, pod] : run.pods) {
    const nodes::Beat beat = run.Beat(name);
    if (!PodView(pod).serves_sql() || !beat.answered || IsHeard(beat)) continue;
    const bool handled = run.memory.suspected.count(kube::Uid(pod)) > 0;
    if (!handled && NextServingLabel(run, name, pod).empty()) continue;
    if (!handled) KeepFirst(&failed, PatchServingLabel(run, api, pod, "false"));
    silent.insert(kube::Uid(pod));
  }
  run.memory.suspected = std::move(silent);
  return failed;
}

class ServingReconciler {
 public:
  explicit ServingReconciler(Context context) : context_(std::move(context)) {}

  Next Reconcile(const std::string& ns, const std::string& name) {
    const std::string key = ns + "/" + name;
    Json object = context_.reader.Get(kube::MultiMasterClusters(), ns, name);
    std::unique_lock lock(mu_);
    if (object.is_null() || kube::BeingDeleted(object)) {
      context_.nodes.SetTargets(key, {});
      if (object.is_null()) context_.nodes.SetCredentials(key, nullptr);
      // A final backup still needs them, also in an operator that has just started.
      if (!object.is_null()) NodeCredentials().Refresh(context_, ns, name);
      memory_.erase(key);
      return {};
    }
    Run run{.context = context_, .memory = memory_[key], .key = key, .object = std::move(object)};
    lock.unlock();
    run.cluster.ns = ns;
    run.cluster.name = name;
    run.pods = ObjectsOf(run, kube::Pods());
    run.State<NodeCredentials>().Refresh(context_, ns, name);
    WatchNodes(run);
    if (kube::BoolAt(run.object, {"spec", "paused"})) return {};
    kube::Api* standby = context_.standby_api ? context_.standby_api() : nullptr;
    const Status status =
        standby != nullptr ? SuspectOnStandby(run, *standby) : LabelServing(run).status;
    return {status, run.again};
  }

 private:
  Context context_;
  std::mutex mu_;
  std::map<std::string, ClusterReconciler::Memory> memory_;  // the map is guarded by mu_
};

}  // namespace

// Tells the heartbeats whom to ask. A pod that has ended keeps its address in its status, where
// another may answer by now.
Outcome WatchNodes(Run& run) {
  const std::string cluster_id = kube::TextAt(run.object, {"status", "clusterId"});
  std::map<std::string, nodes::Target> targets;
  for (const auto& [name, pod] : run.pods) {
    const std::string address = AdminAddress(pod);
    if (address.empty() || PodView(pod).ended() || !PodView(pod).is_database()) continue;
    targets[name] = {PodView(pod).is_member() ? nodes::Role::kStorage : nodes::Role::kWriter,
                     address, kube::Uid(pod), cluster_id,
                     PodView(pod).is_member() ? kube::Label(pod, specs::kMemberLabel) : name};
    targets[name].tls = specs::TlsStepOf(pod) != specs::TlsStep::kPlain;
  }
  run.context.nodes.SetTargets(run.key, std::move(targets));
  return Outcome::Complete();
}

Outcome LabelServing(Run& run) {
  Status failed;  // the others' labels do not wait for it
  for (auto& [name, pod] : run.pods) {
    if (!PodView(pod).is_database()) continue;
    const std::string label = NextServingLabel(run, name, pod);
    if (!label.empty()) KeepFirst(&failed, PatchServingLabel(run, run.context.api, pod, label));
  }
  return RetryUnlessOk(failed);
}

Controller ServingController(const Context& context) {
  return {.name = "serving",
          .kind = &kube::MultiMasterClusters(),
          .reconcile = std::bind_front(&ServingReconciler::Reconcile,
                                       std::make_shared<ServingReconciler>(context)),
          .watches = {{&kube::Pods(), specs::kManagedSelector, specs::kClusterLabel},
                      WatchedSecrets(specs::kClusterLabel)},
          .queue = "serving",
          .follows_heartbeats = true,
          .on_standby = true};
}

}  // namespace borealis::reconcile
