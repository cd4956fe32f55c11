#include "operator/reconcile/cluster/planner.h"

#include <algorithm>
#include <tuple>

namespace borealis::reconcile {
namespace {

class Planner {
 public:
  explicit Planner(const ClusterState& cluster) : cluster_(cluster) {}

  Plan Decide() {
    for (const PodState& pod : cluster_.pods) {
      if (pod.overdue) Add(Action::kForceDelete, pod, false);
    }
    if (Stop()) return plan_;
    Repair();
    if (!ContinueDrains() && !Roll()) ScaleDown();
    return plan_;
  }

 private:
  using Action = Disruption::Action;
  using Change = PodState::Change;
  using Hold = Plan::Hold;
  using Role = PodState::Role;

  static bool IsLive(const PodState& pod) { return pod.exists && !pod.deleting; }
  static bool Works(const PodState& pod) { return pod.healthy || pod.kubelet_ready; }

  template <typename Test>
  const PodState* Find(const Test& test) const {
    const auto found = std::find_if(cluster_.pods.begin(), cluster_.pods.end(), test);
    return found == cluster_.pods.end() ? nullptr : &*found;
  }

  bool AnotherServes(const PodState& pod) const {
    return Find([&pod](const PodState& other) {
             return &other != &pod && other.role == Role::kWriter && other.healthy;
           }) != nullptr;
  }

  void Wait(Hold hold, const PodState& pod) {
    if (plan_.hold != Hold::kNone) return;
    plan_.hold = hold;
    plan_.held_pod = pod.name;
  }

  // Every disruption passes here. Kubernetes deletes a volume as soon as no pod uses it, and this
  // one may hold the last copy of the data.
  void Add(Action action, const PodState& pod, bool comes_back) {
    if (pod.volume_deleting) return Wait(Hold::kVolumeDeleting, pod);
    for (const Disruption& planned : plan_.disruptions) {
      if (planned.pod == pod.name) return;
    }
    plan_.disruptions.push_back({action, pod.name, comes_back});
  }

  // Writers first, so that their transactions can finish.
  bool Stop() {
    if (Find([](const PodState& p) { return p.must_stop && p.exists; }) == nullptr) return false;
    plan_.busy = true;
    if (const PodState* kept = Find([](const PodState& p) { return p.volume_deleting; })) {
      Wait(Hold::kVolumeDeleting, *kept);
      return true;
    }
    const bool writers = Find([](const PodState& p) {
                           return p.must_stop && p.exists && p.role != Role::kMember;
                         }) != nullptr;
    for (const PodState& pod : cluster_.pods) {
      if (!pod.must_stop || !IsLive(pod) || writers == (pod.role == Role::kMember)) continue;
      Add(writers ? Action::kDrain : Action::kDelete, pod, false);
    }
    return true;
  }

  void Repair() {
    for (const PodState& pod : cluster_.pods) {
      if (IsLive(pod) && !pod.repair.empty()) Add(Action::kDelete, pod, false);
    }
  }

  bool ContinueDrains() {
    const PodState* pod = Find([](const PodState& p) { return IsLive(p) && p.draining; });
    if (pod == nullptr) return false;
    plan_.busy = true;
    Add(Action::kDrain, *pod, false);
    return true;
  }

  // Returns the pods to replace, in order: members zone by zone with the leader last, then writers
  // and readers.
  std::vector<const PodState*> Outdated() {
    const PodState* leader = Find([](const PodState& p) { return p.leads && p.healthy; });
    std::vector<const PodState*> pods;
    for (const PodState& pod : cluster_.pods) {
      if (!IsLive(pod) || pod.change == Change::kNone) continue;
      if (pod.change == Change::kInWindow && !cluster_.window_open && Works(pod)) {
        deferred_ = &pod;
      } else if (!pod.surplus || pod.cannot_run) {
        pods.push_back(&pod);
      }
    }
    const auto rank = [leader](const PodState* p) {
      const bool member = p->role == Role::kMember;
      return std::tuple(p->change != Change::kRequested, p->role,
                        member && leader != nullptr && p->zone == leader->zone,
                        member ? p->zone : "", p->leads);
    };
    std::stable_sort(pods.begin(), pods.end(),
                     [&rank](const PodState* a, const PodState* b) { return rank(a) < rank(b); });
    return pods;
  }

  // Returns a pod that does not work and may go. One that cannot run always may: nothing is lost
  // with it. One that runs may if nothing but itself can be the reason. Without a leader nobody is
  // ready, and each would come back with what may be a bad spec.
  const PodState* Broken(const std::vector<const PodState*>& outdated) const {
    int away = cluster_.members_changing ? 1 : 0;
    for (const PodState& pod : cluster_.pods) away += pod.role == Role::kMember && !pod.healthy;
    for (const PodState* pod : outdated) {
      if (!Works(*pod) && pod->cannot_run) return pod;
    }
    for (const PodState* pod : outdated) {
      if (!Works(*pod) && away == (pod->role == Role::kMember ? 1 : 0)) return pod;
    }
    return nullptr;
  }

  bool HasIdleSurplus() const {
    return Find([](const PodState& p) { return p.surplus && p.cannot_run; }) != nullptr;
  }

  bool MayLoseOne(const PodState& next) const {
    if (next.change == Change::kRequested && AnotherServes(next)) return true;
    return !cluster_.members_changing && Find([](const PodState& p) {
                                           return p.surplus ? p.deleting || p.cannot_run
                                                            : !p.healthy || !p.kubelet_ready ||
                                                                  p.settling;
                                         }) == nullptr;
  }

  // Returns whether scaling down has to wait. It does not for a rollout that is stuck.
  bool Roll() {
    const std::vector<const PodState*> outdated = Outdated();
    if (outdated.empty()) {
      if (deferred_ != nullptr) Wait(Hold::kWindow, *deferred_);
      return false;
    }
    plan_.busy = true;
    if (!cluster_.can_create) return false;
    const PodState* broken = Broken(outdated);
    const PodState& next = broken != nullptr ? *broken : *outdated.front();
    const bool only_writer = broken == nullptr && next.role == Role::kWriter &&
                             Find([&](const PodState& p) {
                               return &p != &next && p.role == Role::kWriter && !p.surplus;
                             }) == nullptr;
    const bool needs_spare = only_writer && !AnotherServes(next);
    const PodState* spare =
        Find([](const PodState& p) { return p.role == Role::kWriter && p.surplus; });
    if (needs_spare && spare != nullptr) {
      Wait(Hold::kSurge, *spare);
      return true;
    }
    if (broken == nullptr && !MayLoseOne(next)) {
      Wait(Hold::kHealth, next);
      return only_writer && !HasIdleSurplus();
    }
    if (needs_spare) {
      Add(Action::kSurge, next, true);
      return true;
    }
    const bool drain = next.role != Role::kMember && (Works(next) || !next.cannot_run);
    Add(drain ? Action::kDrain : Action::kDelete, next, !next.surplus);
    return !next.volume_deleting;
  }

  // The highest number first, one at a time.
  void ScaleDown() {
    const PodState* last = nullptr;
    for (const PodState& pod : cluster_.pods) {
      if (pod.surplus) last = &pod;
    }
    if (last == nullptr) return;
    plan_.busy = true;
    if (last->deleting) return;
    if (last->role == Role::kWriter && last->healthy && !AnotherServes(*last)) {
      return Wait(Hold::kLastWriter, *last);
    }
    Add(Action::kDrain, *last, false);
  }

  const ClusterState& cluster_;
  const PodState* deferred_ = nullptr;  // waits for a maintenance window
  Plan plan_;
};

}  // namespace

Plan PlanDisruptions(const ClusterState& cluster) {
  return Planner(cluster).Decide();
}

}  // namespace borealis::reconcile
