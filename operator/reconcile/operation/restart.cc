// Restart and DrainWriter. The operation lists the pods by uid in its status, and the cluster's
// planner replaces those while the operation is Running. So its guards apply, no pod is restarted
// twice, and deleting the operation calls off what has not begun.
#include "operator/reconcile/operation/operation.h"
#include "operator/reconcile/pod_view.h"

namespace borealis::reconcile {
namespace {

bool IsToRestart(const api::ClusterOperation& spec, const Json& pod) {
  const PodView view(pod);
  if (spec.type == api::OperationType::kDrainWriter) {
    return view.serves_sql() && kube::Name(pod) == spec.member;
  }
  return view.is_member() ? spec.restart_members : view.serves_sql() && spec.restart_writers;
}

Next BeginRestart(Operation& o, const std::vector<Json>& pods) {
  Json list = Json::array();
  for (const Json& pod : pods) {
    if (IsToRestart(o.spec, pod))
      list.push_back({{"name", kube::Name(pod)}, {"uid", kube::Uid(pod)}});
  }
  if (list.empty()) {
    return o.End(
        false, {},
        o.spec.cluster + " has no " +
            (o.spec.member.empty() ? "pods to restart" : "writer or reader " + o.spec.member));
  }
  return {o.Patch({{"phase", "Running"},
                   {"pods", std::move(list)},
                   {"startedAt", kube::FormatTime(o.context.now())}},
                  /*guarded=*/true),
          env::Duration(0)};
}

}  // namespace

Next RestartPods(Operation& o, const Json& cluster) {
  const std::vector<Json> pods =
      o.context.reader.OfCluster(kube::Pods(), o.spec.ns, o.spec.cluster);
  const Json listed = kube::At(o.object, {"status", "pods"});
  if (listed.empty()) return BeginRestart(o, pods);
  size_t done = 0;
  for (const Json& entry : listed) {
    bool finished = ClusterIsReady(cluster);  // a pod that the cluster no longer has is not missed
    for (const Json& pod : pods) {
      if (kube::Name(pod) != kube::TextAt(entry, {"name"})) continue;
      finished = kube::Uid(pod) != kube::TextAt(entry, {"uid"}) && PodReady(pod);
    }
    done += finished;
  }
  const Json progress = std::to_string(done) + "/" + std::to_string(listed.size());
  if (done == listed.size()) return o.End(true, {{"progress", progress}}, "the new pods are ready");
  return {
      o.Patch({{"progress", progress}, {"message", kube::TextAt(cluster, {"status", "summary"})}}),
      env::Duration(kWaitMs * 1000)};
}

}  // namespace borealis::reconcile
