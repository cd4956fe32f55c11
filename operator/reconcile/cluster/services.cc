// The Services and PodDisruptionBudgets of a cluster.
#include <algorithm>

#include "operator/reconcile/cluster/objects.h"
#include "operator/reconcile/pooler/pooler.h"

namespace borealis::reconcile {
namespace {

// Returns the zone whose members may all be evicted: one of them is away already, and the four in
// the other zones are ready. Otherwise a node that holds both could never be drained, as a member's
// volume may be bound to it.
std::string OpenZone(const Run& run) {
  const auto& members = run.identity.members;
  if (members.size() != 6 || run.identity.zone_key.empty() || !HasAsked(run) ||
      !std::all_of(members.begin(), members.end(), specs::HoldsPlace)) {
    return "";
  }
  std::set<std::string> away;
  for (const specs::Member& member : members) {
    if (!MemberIsReady(run, member.pod)) away.insert(member.zone);
  }
  return away.size() == 1 ? *away.begin() : "";
}

}  // namespace

Outcome EnsureServices(Run& run) {
  Status failed;
  auto services = specs::Services(run.cluster);
  RouteThroughPooler(run, &services[run.cluster.name]);
  for (const auto& [name, service] : services) {
    KeepFirst(&failed, EnsureObject(run, kube::Services(), service));
  }
  for (const auto& [name, service] : run.services) {
    // The instance endpoint of a writer that was scaled away goes after its pod.
    if (specs::RoleOf(run.cluster, name) != "writer") continue;
    if (services.count(name) > 0 || run.pods.count(name) > 0) continue;
    KeepFirst(&failed, RemoveObject(run, kube::Services(), service));
  }
  const auto budgets = specs::DisruptionBudgets(run.cluster, run.identity, OpenZone(run));
  for (const auto& [name, budget] : budgets) {
    KeepFirst(&failed, EnsureObject(run, kube::PodDisruptionBudgets(), budget));
  }
  for (const auto& [name, budget] : run.budgets) {
    if (budgets.count(name) > 0 || kube::BeingDeleted(budget)) continue;
    KeepFirst(&failed, RemoveObject(run, kube::PodDisruptionBudgets(), budget));
  }
  return RetryUnlessOk(failed);
}

}  // namespace borealis::reconcile
