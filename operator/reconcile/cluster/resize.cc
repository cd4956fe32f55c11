// Changing the number of members, as spec.storage.members asks for it: 3 to 6 and back, and from 1.
//
// As for a replacement (replace.cc), what is decided stands in the identity (specs.h) before
// anything follows from it, and how far it is the log's leader is asked each time; so operator and
// leader may die at any moment, and the spec may be changed back. The voters change in one joint
// change: from 3 to 6 there are never 4 or 5, so the majority never falls (docs/design/raft.md,
// "Membership").
//
// A replacement goes first: it brings back redundancy that a change of the number rests on.
#include <algorithm>

#include "operator/reconcile/cluster/run.h"

namespace borealis::reconcile {
namespace {

constexpr env::Duration kLookAgain{500'000};  // while it is under way

int CountPlaces(const specs::Identity& identity) {
  return static_cast<int>(
      std::count_if(identity.members.begin(), identity.members.end(), specs::HoldsPlace));
}

Outcome Write(Run& run) {
  const Status written = WriteIdentity(run);
  return written.ok() ? Outcome::Complete() : Outcome::Retry(written);
}

// Adopts what the group has gone through with: joining members that vote, and those that are out.
//
// Out for good is who is not in a committed membership that knows of ids as high as its own: a
// member is in all of them from its first on, and never comes back once it is removed. So this
// holds however old the answer is, and whoever removed it.
bool Adopt(Run& run, const nodes::Group& group) {
  std::string joined, left;
  for (specs::Member& member : run.identity.members) {
    if (member.retired) continue;
    const auto in = group.members.find(member.id);
    if (in == group.members.end()) {
      if (member.id > group.highest_id) continue;  // it has not come yet
      member.joining = member.leaving = false;
      member.retired = true;
      left += " " + member.pod;
    } else if (member.joining && in->second.role == "voter") {
      member.joining = false;
      joined += " " + member.pod;
    }
  }
  if (!joined.empty()) run.Event("Normal", "MembersAdded", "new members:" + joined);
  if (!left.empty()) run.Event("Normal", "MembersRemoved", "no members any more:" + left);
  return !joined.empty() || !left.empty();
}

struct Step {
  std::string doing;
  Status asked = {};     // kUnavailable: not now
  bool changed = false;  // the identity, which is to be written
};

// These are not to join after all. Who is in the group leaves it first, and is retired when it is
// out (Adopt): the answer that says "learner" may be older than its promotion.
Step GiveUp(Run& run, const Leader& leader, const std::set<uint64_t>& ids) {
  Step step{"new members that are not needed go"};
  nodes::MemberChange change;
  for (specs::Member& member : run.identity.members) {
    if (ids.count(member.id) == 0) continue;
    if (leader.beat.group.members.count(member.id) > 0) {
      change.remove.push_back(member.id);
    } else {
      member.joining = false;
      member.retired = step.changed = true;
    }
  }
  if (!step.changed) step.asked = run.context.nodes.ChangeMembers(leader.address, change);
  return step;
}

std::set<uint64_t> Joining(const specs::Identity& identity) {
  std::set<uint64_t> ids;
  for (const specs::Member& member : identity.members) {
    if (member.joining) ids.insert(member.id);
  }
  return ids;
}

// True when somebody was to leave. If the group is doing so already, Adopt will see it.
bool StayAll(specs::Identity* identity) {
  bool changed = false;
  for (specs::Member& member : identity->members) changed |= std::exchange(member.leaving, false);
  return changed;
}

// As many new ones as are missing; each that the group does not have yet joins it; then all vote at
// once.
Result<Step> Grow(Run& run, const Leader& leader) {
  const nodes::Group& group = leader.beat.group;
  const std::set<uint64_t> joining = Joining(run.identity);
  std::set<uint64_t> lost;
  for (const specs::Member& member : run.identity.members) {
    if (!member.joining) continue;
    ASSIGN_OR_RETURN(const bool is_lost, IsLost(run, member, group));
    if (is_lost) lost.insert(member.id);
  }
  if (!lost.empty()) return GiveUp(run, leader, lost);
  const auto missing = static_cast<size_t>(run.cluster.members - CountPlaces(run.identity));
  if (joining.size() > missing) return GiveUp(run, leader, joining);
  if (joining.size() < missing) {
    ASSIGN_OR_RETURN(const std::vector<std::string> zones,
                     ChooseZones(run, specs::ZonesOf(run.identity)));
    if (zones.empty()) return Step{"zones are missing"};
    specs::AddMembers(&run.identity, run.cluster, zones, group.highest_id);
    return Step{.doing = "new members are made", .changed = true};
  }
  nodes::MemberChange all;
  bool may_vote = true;
  for (const specs::Member& member : run.identity.members) {
    if (!member.joining) continue;
    all.promote.push_back(member.id);
    const nodes::Beat beat = run.Beat(member.pod);
    may_vote &= nodes::MayVote(beat);
    if (group.members.count(member.id) > 0) continue;
    if (!beat.answered || beat.silence > nodes::kSuspectAfter) return Step{member.pod + " starts"};
    nodes::MemberChange one;
    one.add = member.id;
    one.address = specs::MemberAddress(run.cluster, member);
    one.zone = member.zone;
    return Step{member.pod + " joins the group",
                run.context.nodes.ChangeMembers(leader.address, one)};
  }
  return Step{"the new members copy the data",
              may_vote ? run.context.nodes.ChangeMembers(leader.address, all) : Status::Ok()};
}

std::set<uint64_t> ReadyMembers(const Run& run, const nodes::Group& group) {
  std::set<uint64_t> ready;
  for (const specs::Member& member : run.identity.members) {
    const auto in = group.members.find(member.id);
    const bool counts = in != group.members.end() && !in->second.refused && !in->second.silent;
    // Of three members each needs the rows.
    if (member.log_only || run.Beat(member.pod).log_only) continue;
    if (counts && MemberIsReady(run, member.pod)) ready.insert(member.id);
  }
  return ready;
}

// True when the identity has changed: those are marked that may go while all that stay are ready.
bool PlanLeaving(Run& run, const nodes::Group& group, uint64_t leader) {
  const auto surplus = static_cast<size_t>(CountPlaces(run.identity) - run.cluster.members);
  const std::set<uint64_t> ready = ReadyMembers(run, group);
  size_t leaving = 0;
  bool sound = true;
  for (const specs::Member& member : run.identity.members) {
    leaving += member.leaving;
    sound &= !specs::HoldsPlace(member) || member.leaving || ready.count(member.id) > 0;
  }
  if (sound && leaving == surplus) return false;
  bool changed = StayAll(&run.identity);
  for (const uint64_t id : specs::ChooseLeaving(run.identity, run.cluster.members, ready, leader)) {
    for (specs::Member& member : run.identity.members) {
      if (member.id == id) changed = member.leaving = true;
    }
  }
  return changed;
}

Step Shrink(Run& run, const Leader& leader) {
  if (PlanLeaving(run, leader.beat.group, leader.beat.member_id)) {
    return {.doing = "some are to go", .changed = true};
  }
  nodes::MemberChange change;
  bool leader_leaves = false;
  uint64_t heir = 0;
  for (const specs::Member& member : run.identity.members) {
    if (member.leaving) change.remove.push_back(member.id);
    leader_leaves |= member.leaving && member.id == leader.beat.member_id;
    if (specs::HoldsPlace(member) && !member.leaving && heir == 0) heir = member.id;
  }
  if (change.remove.empty()) return {"all that are to stay have to be ready"};
  if (leader_leaves) {
    return {"the leader hands over first",
            run.context.nodes.TransferLeadership(leader.address, heir)};
  }
  return {"the others go", run.context.nodes.ChangeMembers(leader.address, change)};
}

}  // namespace

Outcome ResizeStorage(Run& run) {
  if (run.hold_members) return Outcome::Complete();
  specs::Identity& identity = run.identity;
  const std::optional<Leader> leader = HasAsked(run) ? FindLeader(run) : std::nullopt;
  const bool settled = leader && leader->beat.group.settled;
  if (leader && FindUnknownVoter(identity, leader->beat.group) != 0) {
    return Outcome::Complete();  // replace.cc
  }
  if (specs::Replacement(identity) == nullptr && settled && Adopt(run, leader->beat.group)) {
    return Write(run);
  }
  const int places = CountPlaces(identity), wanted = run.cluster.members;
  if (places == wanted && !specs::IsResizing(identity)) return Outcome::Complete();
  run.Again(kLookAgain);
  const std::string what = "storage to have " + std::to_string(wanted) + " members instead of " +
                           std::to_string(places) + ": ";
  const auto wait = [&run, &what](const std::string& why, const std::string& resolve) {
    run.WaitFor(kMembersChanging, what + why, resolve);
    return Outcome::Complete();
  };
  if (specs::Replacement(identity) != nullptr) {
    return wait("a member is replaced first", "it goes on by itself");
  }
  if (!leader) return wait("no member leads", "a majority of the members has to be up");
  if (!settled) return wait("the group changes its members", "it takes a moment");
  if (wanted == 1 && places > 1) {
    return wait("one disk alone would hold the data",
                "set spec.storage.members back to " + std::to_string(places));
  }
  Result<Step> step = Step();
  if (places <= wanted && StayAll(&identity)) {
    step->changed = true;
  } else if (places < wanted) {
    step = Grow(run, *leader);
  } else if (const std::set<uint64_t> joining = Joining(identity); !joining.empty()) {
    step = GiveUp(run, *leader, joining);
  } else {
    step = Shrink(run, *leader);
  }
  if (!step.ok()) return Outcome::Retry(step.status());
  if (step->changed) return Write(run);
  // An answer of the others means that the picture is old, or that it is not the time yet.
  const bool refused = step->asked.code() == Code::kInvalidArgument ||
                       step->asked.code() == Code::kUnauthenticated ||
                       step->asked.code() == Code::kUnsupported;
  return wait(refused ? step->asked.message() : step->doing,
              refused ? "look at the members' logs"
                      : "it goes on by itself; a pod that stays Pending needs a node in its zone");
}

}  // namespace borealis::reconcile
