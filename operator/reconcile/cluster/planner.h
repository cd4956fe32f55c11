// PURE: decides which pods are taken away, and when. Every task that wants a pod gone says so in a
// PodState; only disrupt.cc acts, on the Plan.
//
// In order: stopping (hibernation, an upgrade that cannot roll), repairs, rollout, scaling down.
// Repairs take pods that do not work, so several may run at once. Of pods that work, one goes at a
// time, and only while all others are healthy.
#pragma once

#include <string>
#include <vector>

namespace borealis::reconcile {

struct PodState {
  enum class Role { kMember, kWriter, kReader };
  enum class Change {
    kNone,
    kInWindow,   // outdated; a healthy pod waits for a maintenance window
    kNow,        // outdated in an urgent input, or to be restarted
    kRequested,  // a writer that is to be drained even while members are away
  };

  std::string name;
  Role role = Role::kMember;
  std::string zone = {};
  bool exists = false;
  bool deleting = false;
  bool draining = false;
  bool healthy = false;        // a member that counts for the quorum; a writer in the endpoints
  bool kubelet_ready = false;  // may differ from `healthy` for a moment, or behind a network cut
  bool settling = false;       // has been ready for less than the minimum time
  bool cannot_run = false;     // has no process
  bool leads = false;
  bool surplus = false;          // above the number that the spec asks for
  bool must_stop = false;        // is to go together with all others that must
  bool volume_deleting = false;  // only this pod keeps Kubernetes from deleting its volume
  bool overdue = false;          // a writer that should have stopped long ago
  Change change = Change::kNone;
  std::string repair = {};  // why it has to be made again; empty if it does not
};

struct ClusterState {
  std::vector<PodState> pods;  // all that should exist, and the surplus; writers by number
  bool members_changing = false;
  bool window_open = true;
  bool can_create = true;  // false: a pod that is deleted now would not come back
};

struct Disruption {
  enum class Action {
    kDelete,
    kForceDelete,
    kDrain,  // out of the endpoints, end the sessions, delete
    kSurge,  // start a second writer, so that the only one can be drained
  };
  Action action;
  std::string pod;
  bool comes_back = false;  // a new pod follows: check first that Kubernetes would admit it
};

struct Plan {
  enum class Hold { kNone, kHealth, kWindow, kVolumeDeleting, kSurge, kLastWriter };

  std::vector<Disruption> disruptions;
  Hold hold = Hold::kNone;  // why the next disruption does not begin
  std::string held_pod;
  bool busy = false;  // a voluntary change is under way
};

Plan PlanDisruptions(const ClusterState& cluster);

}  // namespace borealis::reconcile
