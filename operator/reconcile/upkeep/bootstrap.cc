// After a ForceBootstrap (operation/force_bootstrap.cc) the identity has a new cluster id and one
// member. Every pod of the former id goes, the survivor rewrites its data folder when it starts,
// and resize.cc grows the group again. The other volumes are kept: they may hold what the survivor
// lacks.
#include <algorithm>

#include "operator/reconcile/cluster/objects.h"
#include "operator/reconcile/upkeep/upkeep.h"

namespace borealis::reconcile {
namespace {

bool RunsAs(const Json& pod, const std::string& cluster_id) {
  const Json& command = kube::At(PodView(pod).container_spec(), {"command"});
  return std::count(command.begin(), command.end(), "--cluster-id=" + cluster_id) > 0;
}

Outcome StopFormerPods(Run& run) {
  const specs::Identity& identity = run.identity;
  if (identity.former_cluster_id.empty()) return Outcome::Complete();
  const std::string survivor = identity.founders.empty() ? "" : identity.founders.front().pod;
  run.extras.by_pod[survivor].unhashed_flags.push_back("--force-bootstrap-from=" +
                                                       identity.former_cluster_id);
  for (const auto& [name, pod] : run.pods) {
    if (!PodView(pod).is_database() || !RunsAs(pod, identity.former_cluster_id)) continue;
    // Nothing waits for these to stop, as their nodes may be gone: the new cluster refuses them.
    run.to_repair[name] = "it belongs to the cluster from before the ForceBootstrap";
  }
  return Outcome::Complete();
}

Outcome MarkFormerVolumes(Run& run) {
  if (run.identity.former_cluster_id.empty()) return Outcome::Complete();
  const auto& members = run.identity.members;
  Status failed;
  for (const auto& [name, disk] : run.disks) {
    const bool former = kube::Label(disk, specs::kClusterIdLabel) == run.identity.former_cluster_id;
    const bool used =
        std::any_of(members.begin(), members.end(),
                    [&name = name](const auto& member) { return specs::DiskName(member) == name; });
    if (!former || used || !kube::Label(disk, specs::kLeftLabel).empty()) continue;
    const Json patch = {{"metadata", {{"labels", {{specs::kLeftLabel, "true"}}}}}};
    const auto marked =
        run.context.api.Patch(kube::PersistentVolumeClaims(), run.cluster.ns, name, patch, {});
    KeepFirst(&failed, marked.status());
  }
  return RetryUnlessOk(failed);
}

}  // namespace

Feature ForceBootstrapFeature() {
  return {.name = "force bootstrap", .prepare = StopFormerPods, .act = MarkFormerVolumes};
}

}  // namespace borealis::reconcile
