// What the heartbeats and kubelet say about a cluster's pods.
#include <algorithm>

#include "operator/reconcile/cluster/run.h"

namespace borealis::reconcile {

bool HearsThePods(const Run& run) {
  int heard = 0, missed = 0;
  for (const auto& [name, pod] : run.pods) {
    if (!PodView(pod).is_database()) continue;
    if (IsHeard(run.Beat(name))) {
      ++heard;
    } else if (PodReady(pod)) {
      ++missed;
    }
  }
  return heard > 0 && heard >= missed;
}

bool HasAsked(const Run& run) {
  return std::all_of(run.pods.begin(), run.pods.end(), [&run](const auto& entry) {
    const auto& [name, pod] = entry;
    if (!PodView(pod).is_database() || !PodReady(pod)) return true;
    const nodes::Beat beat = run.Beat(name);
    return beat.answered || beat.silence > nodes::kSuspectAfter || AdminAddress(pod).empty();
  });
}

bool IsRefused(const Run& run, const std::string& pod) {
  const auto& members = run.identity.members;
  const auto member = std::find_if(members.begin(), members.end(),
                                   [&pod](const specs::Member& m) { return m.pod == pod; });
  if (member == members.end()) return false;
  const auto refuses = [&member](const nodes::Beat& beat) {
    const auto seen = beat.group.members.find(member->id);
    return seen != beat.group.members.end() && seen->second.refused;
  };
  if (const std::optional<Leader> leader = FindLeader(run)) return refuses(leader->beat);
  // Between two leaders those count who have met it.
  return std::any_of(members.begin(), members.end(), [&](const specs::Member& other) {
    const nodes::Beat beat = run.Beat(other.pod);
    return beat.answered && beat.silence <= nodes::kSuspectAfter && refuses(beat);
  });
}

uint64_t RoomWanted(const Run& run, const std::string& pod) {
  const nodes::Beat beat = run.Beat(pod);
  return IsHeard(beat) ? beat.room_wanted : 0;
}

bool MemberIsReady(const Run& run, const std::string& pod) {
  const auto found = run.pods.find(pod);
  if (found == run.pods.end() || kube::BeingDeleted(found->second)) return false;
  const nodes::Beat beat = run.Beat(pod);
  return beat.answered && beat.ready && beat.silence <= nodes::kSuspectAfter &&
         !IsRefused(run, pod);
}

bool WriterIsServing(const Run& run, const std::string& pod) {
  const auto found = run.pods.find(pod);
  if (found == run.pods.end() || !PodReady(found->second)) return false;
  return kube::Label(found->second, specs::kServingLabel) == "true";
}

int QuorumMargin(const Run& run) {
  int ready = 0, members = 0;
  for (const specs::Member& member : run.identity.members) {
    if (!specs::HoldsPlace(member)) continue;
    ++members;
    ready += MemberIsReady(run, member.pod);
  }
  return ready - (members / 2 + 1);
}

}  // namespace borealis::reconcile
