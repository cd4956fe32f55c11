// Replacing a member: by a new one, with a new id and an empty disk, that copies the data first.
//
// One at a time. What is decided stands in the identity (specs.h, "Replacing a member") before
// anything follows from it; what the group has done so far is asked of its leader each time. So it
// does not matter which operator, or which leader, took the steps before. The majority never falls:
// the log swaps the two in one change (docs/design/raft.md, "Membership").
#include <algorithm>

#include "operator/reconcile/cluster/run.h"

namespace borealis::reconcile {
namespace {

constexpr env::Duration kLookAgain{500'000};     // while one is under way
constexpr uint64_t kLagMax = 1024;               // the log promotes nobody who lacks more
constexpr env::Duration kLookAtGone{5'000'000};  // the leader notices the silence later
constexpr int64_t kStuckSeconds = 300;           // a new member that has not come up is in the way
constexpr int64_t kInstallSeconds = 60;          // one that installs its copy may be silent so long

bool IsUp(const Run& run, const specs::Member& member) {
  const auto pod = run.pods.find(member.pod);
  if (MemberIsReady(run, member.pod)) return true;
  return pod != run.pods.end() && PodReady(pod->second) && !IsRefused(run, member.pod);
}

// Until it has been gone for spec.storage.replaceAfterSeconds.
int64_t SecondsLeft(const Run& run, const specs::Member& member) {
  return kube::ParseTime(GoneSince(run, member)) + run.cluster.replace_after_seconds -
         run.context.now();
}

std::string FreeWanted(uint64_t bytes) {
  return std::to_string((bytes >> 30) + 1) + "Gi must be free on its volume";
}

// The member that has been gone for longer than spec.storage.replaceAfterSeconds. That it is gone,
// Kubernetes, its heartbeats and the leader must agree: an operator that has just started, or is
// cut off, replaces nobody. One that answers, but can never catch up for want of room, counts as
// gone: a new volume has room. With a new member that is `stuck`, none in its zone: the next would
// be stuck as well.
const specs::Member* FindGone(Run& run, const Leader& leader, const specs::Member* stuck) {
  if (!leader.beat.group.settled) return nullptr;
  const bool never = run.cluster.replace_after_seconds == 0;
  for (const specs::Member& member : run.identity.members) {
    if (member.joining || member.leaving) continue;
    if (stuck != nullptr && member.zone == stuck->zone) continue;
    if (IsUp(run, member)) continue;
    const uint64_t room = RoomWanted(run, member.pod);
    if (never && room == 0) continue;
    run.Again(kLookAtGone);
    const auto seen = leader.beat.group.members.find(member.id);
    if (seen == leader.beat.group.members.end()) continue;
    if (!seen->second.silent && !seen->second.refused && room == 0) continue;
    const int64_t left = SecondsLeft(run, member);
    if (left <= 0 && !never) return &member;
    const std::string replaced =
        "it is replaced after spec.storage.replaceAfterSeconds, or by a ClusterOperation of "
        "type ReplaceMember";
    if (room > 0) {
      run.WaitFor(
          kVolumeUnusable,
          "room on the volume of the member " + member.pod +
              " for a new copy of the data beside its old one",
          "enlarge the volumes (spec.storage.size): " + FreeWanted(room) + "; else " +
              (never ? "replace it, by a ClusterOperation of type ReplaceMember" : replaced));
    } else {
      run.WaitFor(kMemberGone, "the member " + member.pod + ", which is gone", replaced);
    }
    if (!never) run.Again(env::Duration(left * 1'000'000));
  }
  return nullptr;
}

// The member whose log is damaged on disk: it goes on, but could not start again. It stays until
// the new one has its place. One that is joining is replaced once it votes: before, the log could
// not swap the two.
const specs::Member* FindDamaged(Run& run, const Leader& leader, const specs::Member* stuck) {
  for (const specs::Member& member : run.identity.members) {
    const std::string where = run.Beat(member.pod).scrub.log_damage;
    if (where.empty() || member.joining || member.leaving) continue;
    if (!MemberIsReady(run, member.pod)) continue;
    if (stuck != nullptr && member.zone == stuck->zone) continue;
    if (run.cluster.replace_after_seconds > 0) {
      run.Again(kLookAgain);
      return leader.beat.group.settled ? &member : nullptr;
    }
    run.WaitFor(
        kVolumeUnusable, "the member " + member.pod + ", whose log is damaged: " + where,
        "replace it, by a ClusterOperation of type ReplaceMember: it could not start again");
  }
  return nullptr;
}

Outcome BeginDamaged(Run& run, const specs::Member& damaged, const Leader& leader) {
  const std::string old = damaged.pod;
  specs::BeginReplacement(&run.identity, damaged.id, leader.beat.group.highest_id,
                          /*unasked=*/false);
  const Status written = WriteIdentity(run);
  if (!written.ok()) return Outcome::Retry(written);
  run.Event("Warning", "MemberReplacementBegun",
            specs::Replacement(run.identity)->pod + " is to take the place of " + old +
                ", whose log is damaged: " + run.Beat(old).scrub.log_damage);
  return Outcome::Complete();
}

Outcome Begin(Run& run, const specs::Member& gone, const Leader& leader) {
  const std::string old = gone.pod;
  specs::BeginReplacement(&run.identity, gone.id, leader.beat.group.highest_id, /*unasked=*/true);
  const Status written = WriteIdentity(run);
  if (!written.ok()) return Outcome::Retry(written);
  run.Event("Warning", "MemberReplacementBegun",
            specs::Replacement(run.identity)->pod + " is to take the place of " + old +
                (RoomWanted(run, old) > 0
                     ? ", whose volume has no room for a new copy of the data"
                     : ", which has been gone for " +
                           std::to_string(run.cluster.replace_after_seconds) + " s"));
  return Outcome::Complete();
}

// Begins with who needs it most, instead of a new member that is `stuck`; nothing if nobody does.
std::optional<Outcome> BeginNext(Run& run, const Leader& leader, const specs::Member* stuck) {
  const specs::Member* gone = FindGone(run, leader, stuck);
  const specs::Member* damaged = gone == nullptr ? FindDamaged(run, leader, stuck) : nullptr;
  if (gone == nullptr && damaged == nullptr) return std::nullopt;
  if (stuck != nullptr) {
    run.Event("Warning", "MemberReplacementGivenUp",
              stuck->pod + " has not come up, and another member needs to be replaced");
    specs::GiveUpReplacement(&run.identity);
  }
  return gone != nullptr ? Begin(run, *gone, leader) : BeginDamaged(run, *damaged, leader);
}

// Whether somebody asked for it, by a ClusterOperation that is not there any more, and the old
// member can stay.
Result<bool> IsCalledOff(Run& run, const specs::Member& old, const specs::Member& fresh) {
  if (fresh.unasked || !MemberIsReady(run, old.pod)) return false;
  if (!run.Beat(old.pod).scrub.log_damage.empty()) return false;
  // It names the member (status.memberId) before the identity does.
  const auto asks = [&](const Json& operation) {
    const std::string phase = kube::TextAt(operation, {"status", "phase"});
    return kube::TextAt(operation, {"spec", "type"}) == "ReplaceMember" &&
           kube::TextAt(operation, {"spec", "clusterRef", "name"}) == run.cluster.name &&
           phase != "Succeeded" && phase != "Failed" &&
           static_cast<uint64_t>(kube::IntAt(operation, {"status", "memberId"})) == old.id;
  };
  const auto cached = run.context.reader.List(kube::ClusterOperations(), run.cluster.ns);
  if (std::any_of(cached.begin(), cached.end(), asks)) return false;
  ASSIGN_OR_RETURN(const kube::ListResult live,
                   run.context.api.List(kube::ClusterOperations(), run.cluster.ns, ""));
  return std::none_of(live.items.begin(), live.items.end(), asks);
}

Outcome Write(Run& run) {
  const Status written = WriteIdentity(run);
  return written.ok() ? Outcome::Complete() : Outcome::Retry(written);
}

// Has Kubernetes' garbage collector remove the volume with the pod (or with one that is not there):
// the operator itself has no right to delete volumes. Where that takes the right to change an owner
// as well (the admission plugin OwnerReferencesPermissionEnforcement, OpenShift's default), or a
// policy of the namespace is against it, the volume stays, and the status names it.
Status GiveAway(Run& run, const specs::Member& old, const std::string& pod_uid) {
  const auto patch = [&](Json metadata) {
    metadata["uid"] = old.disk_uid;
    return run.context.api
        .Patch(kube::PersistentVolumeClaims(), run.cluster.ns, specs::DiskName(old),
               {{"metadata", std::move(metadata)}}, {})
        .status();
  };
  const Json owner = {{"apiVersion", "v1"},
                      {"kind", "Pod"},
                      {"name", old.pod},
                      {"uid", pod_uid},
                      {"blockOwnerDeletion", false}};
  const auto is_refused = [](const Status& status) {
    return status.code() == Code::kUnauthenticated || status.code() == Code::kInvalidArgument;
  };
  Status given = patch({{"ownerReferences", Json::array({owner})}});
  if (is_refused(given)) {
    run.Event(
        "Warning", "VolumeLeft",
        "the volume " + specs::DiskName(old) + " is to be deleted by hand: " + given.message());
    given = patch({{"labels", {{specs::kLeftLabel, "true"}}}});
    // Then the event alone names it. (If it is the operator's own token that is refused, the
    // identity cannot be written either, and all this comes again.)
    if (is_refused(given)) return Status::Ok();
  }
  return given.code() == Code::kNotFound ? Status::Ok() : given;
}

// The member has no part in the group for good. Its pod goes, and its volume with it.
Outcome Retire(Run& run, const specs::Member& old) {
  kube::Api& api = run.context.api;
  const std::string& ns = run.cluster.ns;
  // The cache may not know the newest pod of that name: ask.
  const auto pod = api.Get(kube::Pods(), ns, old.pod);
  if (!pod.ok() && pod.code() != Code::kNotFound) return Outcome::Retry(pod.status());
  const auto disk = api.Get(kube::PersistentVolumeClaims(), ns, specs::DiskName(old));
  if (!disk.ok() && disk.code() != Code::kNotFound) return Outcome::Retry(disk.status());
  if (disk.ok() && kube::Uid(*disk) == old.disk_uid && !kube::BeingDeleted(*disk)) {
    const Status given = GiveAway(run, old, pod.ok() ? kube::Uid(*pod) : old.disk_uid);
    if (!given.ok()) return Outcome::Retry(given);
  }
  if (pod.ok() && !kube::BeingDeleted(*pod)) {
    const Status deleted = run.DeletePod(*pod);
    if (!deleted.ok()) return Outcome::Retry(deleted);
  }
  const uint64_t id = old.id;
  std::erase_if(run.identity.members, [id](const specs::Member& m) { return m.id == id; });
  return Write(run);
}

// A learner that was given up while the group took it in. An identity in the cache that is older
// than the learner says so by its last id.
void RemoveForgotten(Run& run, const Leader& leader) {
  if (!leader.beat.group.settled) return;
  for (const auto& [id, member] : leader.beat.group.members) {
    if (member.role != "learner" || id > run.identity.last_id) continue;
    if (specs::FindMember(run.identity, id) != nullptr) continue;
    nodes::MemberChange change;
    change.remove = {id};
    (void)run.context.nodes.ChangeMembers(leader.address, change);  // looked at again
    return run.Again(kLookAgain);
  }
}

// What the leader is asked for next, and what is said of it meanwhile.
struct Step {
  std::string doing;
  Status asked = {};  // kUnavailable: not now
  std::string resolve = "it goes on by itself";
};

Step TakeStep(Run& run, const specs::Member& old, const specs::Member& fresh,
              const Leader& leader) {
  const nodes::Group& group = leader.beat.group;
  nodes::Nodes& nodes = run.context.nodes;
  nodes::MemberChange change;
  if (group.members.count(fresh.id) == 0) {
    const nodes::Beat beat = run.Beat(fresh.pod);
    if (!beat.answered || beat.silence > nodes::kSuspectAfter) {
      return {"its pod starts", {}, "if it stays Pending: its zone needs a node with room for it"};
    }
    change.add = fresh.id;
    change.address = specs::MemberAddress(run.cluster, fresh);
    change.zone = fresh.zone;
    return {"it joins the group", nodes.ChangeMembers(leader.address, change)};
  }
  const nodes::GroupMember& learner = group.members.at(fresh.id);
  if (learner.silent) {
    return {"it does not answer",
            {},
            "bring its node back; another is made in its place after "
            "spec.storage.replaceAfterSeconds, or when its volume is deleted"};
  }
  if (const uint64_t room = RoomWanted(run, fresh.pod)) {
    return {"its volume has no room for the data",
            {},
            "enlarge the volumes (spec.storage.size): " + FreeWanted(room)};
  }
  // A leader that goes hands over first: then nobody waits for an election. But not before it can
  // go: where its zone is preferred the leadership would come back meanwhile. One that is alone
  // leaves by itself.
  if (learner.lag > kLagMax || !nodes::MayVote(run.Beat(fresh.pod))) return {"it copies the data"};
  const auto voters = std::count_if(group.members.begin(), group.members.end(),
                                    [](const auto& m) { return m.second.role == "voter"; });
  if (leader.beat.member_id == old.id && voters > 1) {
    return {old.pod + " hands over leadership", nodes.TransferLeadership(leader.address, 0)};
  }
  change.promote = {fresh.id};
  change.remove = {old.id};
  return {"it copies the data", nodes.ChangeMembers(leader.address, change)};
}

// Two that are both stuck make way for each other again and again. Where that leaves a volume each
// time, because the operator may not give it away, each doubles the time, up to a day: until one
// has joined the group after them.
int64_t StuckSeconds(const Run& run, const nodes::Group& group) {
  const auto left = std::count_if(run.disks.begin(), run.disks.end(), [&](const auto& disk) {
    const uint64_t id =
        std::strtoull(kube::Label(disk.second, specs::kMemberLabel).c_str(), nullptr, 10);
    return id > group.highest_id && specs::FindMember(run.identity, id) == nullptr;
  });
  return kStuckSeconds << std::min<int64_t>(left, 8);
}

// Before the new member has joined nothing is lost with it: it goes when nobody wants it any more,
// or when it does not come up while another is needed. Nothing when it stays.
std::optional<Outcome> Reconsider(Run& run, const specs::Member& old, const specs::Member& fresh,
                                  const Leader& leader) {
  const auto called_off = IsCalledOff(run, old, fresh);
  if (!called_off.ok()) return Outcome::Retry(called_off.status());
  if (*called_off) {
    run.Event("Normal", "MemberReplacementGivenUp",
              "nobody asks any more for " + old.pod + " to be replaced");
    specs::GiveUpReplacement(&run.identity);
    return Write(run);
  }
  const nodes::Beat beat = run.Beat(fresh.pod);
  if (beat.answered && beat.silence <= nodes::kSuspectAfter) return std::nullopt;
  const int64_t since = kube::ParseTime(GoneSince(run, fresh));
  if (run.context.now() - since < StuckSeconds(run, leader.beat.group)) return std::nullopt;
  return BeginNext(run, leader, &fresh);
}

Outcome Continue(Run& run, const specs::Member& old, const specs::Member& fresh,
                 const std::optional<Leader>& leader) {
  run.Again(kLookAgain);
  const std::string what = fresh.pod + " to take the place of " + old.pod + ": ";
  if (!leader) {
    run.WaitFor(kMembersChanging, what + "no member leads",
                "a majority of the members has to be up");
    return Outcome::Complete();
  }
  const nodes::Group& group = leader->beat.group;
  if (!group.settled) {
    run.WaitFor(kMembersChanging, what + "the group changes its members", "it takes a moment");
    return Outcome::Complete();
  }
  const auto in = group.members.find(fresh.id);
  const bool votes = in != group.members.end() && in->second.role == "voter";
  if (votes && group.members.count(old.id) == 0) {
    run.Event("Normal", "MemberReplaced", fresh.pod + " has taken the place of " + old.pod);
    specs::TakePlace(&run.identity);
    return Write(run);
  }
  // It left by another way: with others, to be fewer, or by hand. Then nobody can take its place.
  if (!votes && group.members.count(old.id) == 0 && old.id <= group.highest_id) {
    run.Event("Normal", "MemberReplacementGivenUp", old.pod + " is no member any more");
    specs::GiveUpReplacement(&run.identity);
    return Write(run);
  }
  if (in == group.members.end() && fresh.unasked && MemberIsReady(run, old.pod)) {
    run.Event("Normal", "MemberReplacementGivenUp", old.pod + " is back");
    specs::GiveUpReplacement(&run.identity);
    return Write(run);
  }
  if (in == group.members.end()) {
    if (const auto changed = Reconsider(run, old, fresh, *leader)) return *changed;
  }

  const auto lost = IsLost(run, fresh, group);
  if (!lost.ok()) return Outcome::Retry(lost.status());
  if (!votes && *lost) {
    if (in != group.members.end()) {
      nodes::MemberChange change;
      change.remove = {fresh.id};
      const Status removed = run.context.nodes.ChangeMembers(leader->address, change);
      run.WaitFor(kMembersChanging, what + "it is lost, and leaves",
                  "another is made in its place");
      return removed.code() == Code::kUnavailable || removed.ok() ? Outcome::Complete()
                                                                  : Outcome::Retry(removed);
    }
    const uint64_t old_id = old.id;
    const bool unasked = fresh.unasked;
    specs::GiveUpReplacement(&run.identity);
    specs::BeginReplacement(&run.identity, old_id, group.highest_id, unasked);
    return Write(run);
  }
  const Step step = TakeStep(run, old, fresh, *leader);
  // An answer of the others means that the picture is old, or that it is not the time yet.
  const bool refused = step.asked.code() == Code::kInvalidArgument ||
                       step.asked.code() == Code::kUnauthenticated ||
                       step.asked.code() == Code::kUnsupported;
  run.WaitFor(kMembersChanging, what + (refused ? step.asked.message() : step.doing),
              refused ? "look at the members' logs" : step.resolve);
  return Outcome::Complete();
}

// The group knows its pod's name, and that its volume's. If the volume is gone as well, the member
// is replaced as any other: nobody waits for it.
Outcome TakeBack(Run& run, uint64_t id, const nodes::GroupMember& voter) {
  specs::Member member;
  member.id = id;
  member.pod = voter.address.substr(0, voter.address.find('.'));
  member.zone = voter.zone;
  member.disk_uid = specs::kDiskByLabels;
  if (voter.address != specs::MemberAddress(run.cluster, member)) {
    run.WaitFor(kIdentityUnusable,
                "the pod of member " + std::to_string(id) +
                    ", which votes and is not in the ConfigMap " + specs::IdentityName(run.cluster),
                "restore the newest ConfigMap");
    return Outcome::Complete();
  }
  run.Event(
      "Warning", "MemberTakenBack",
      member.pod + " votes, and was not in the ConfigMap " + specs::IdentityName(run.cluster));
  run.identity.members.push_back(std::move(member));
  run.identity.last_id = std::max(run.identity.last_id, id);
  return Write(run);
}

// The group as its leader knows it. Nobody may lead because the identity lacks too many voters:
// then as that member does which knows of the first that is lacking. What it says may be old; who
// has left the group since is found out when somebody leads (resize.cc, Adopt).
nodes::Group KnownGroup(const Run& run, const std::optional<Leader>& leader) {
  if (leader) return leader->beat.group;
  nodes::Group known;
  uint64_t first = 0;
  for (const auto& [name, pod] : run.pods) {
    nodes::Group group = run.Beat(name).group;
    const uint64_t unknown = FindUnknownVoter(run.identity, group, /*led=*/false);
    if (unknown == 0 || (first != 0 && unknown >= first)) continue;
    first = unknown;
    known = std::move(group);
  }
  return known;
}

}  // namespace

uint64_t FindUnknownVoter(const specs::Identity& identity, const nodes::Group& group, bool led) {
  if (!group.settled) return 0;
  for (const auto& [id, member] : group.members) {
    if (!led && id <= identity.last_id) continue;
    if (member.role == "voter" && specs::FindMember(identity, id) == nullptr) return id;
  }
  return 0;
}

std::optional<Leader> FindLeader(const Run& run) {
  std::optional<Leader> leader;
  uint64_t led = 0;  // the latest term that is known to have had a leader
  for (const auto& [name, pod] : run.pods) {
    const nodes::Beat beat = run.Beat(name);
    if (beat.leader_id != 0) led = std::max(led, beat.term);
    if (beat.member_role != "leader" || beat.silence > nodes::kSuspectAfter) continue;
    if (!leader || beat.term > leader->beat.term) leader = Leader{AdminAddress(pod), beat};
  }
  if (leader && leader->beat.term < led) return std::nullopt;
  return leader;
}

namespace {

// True once the member's volume is known to be gone for good.
Result<bool> DiskIsLost(Run& run, const specs::Member& member) {
  const std::string name = specs::DiskName(member);
  const auto cached = run.disks.find(name);
  if (member.disk_uid.empty()) return false;
  if (cached != run.disks.end() && kube::Uid(cached->second) == member.disk_uid) return false;
  const auto live = run.context.api.Get(kube::PersistentVolumeClaims(), run.cluster.ns, name);
  if (live.code() == Code::kNotFound) return true;
  if (!live.ok()) return live.status();
  return kube::Uid(*live) != member.disk_uid;
}

}  // namespace

Result<bool> IsLost(Run& run, const specs::Member& fresh, const nodes::Group& group) {
  const auto in = group.members.find(fresh.id);
  if (in == group.members.end()) {
    // Whoever was in the group and is not any more cannot come back under its id.
    if (fresh.id <= group.highest_id) return true;
  } else if (in->second.refused) {
    return true;
  } else if (in->second.silent && run.cluster.replace_after_seconds > 0 && !IsUp(run, fresh)) {
    const int64_t gone = run.context.now() - kube::ParseTime(GoneSince(run, fresh));
    if (gone >= std::max<int64_t>(run.cluster.replace_after_seconds, kInstallSeconds)) return true;
  }
  return DiskIsLost(run, fresh);
}

std::string GoneSince(const Run& run, const specs::Member& member) {
  const int64_t now = run.context.now();
  for (const Json& old : kube::At(run.object, {"status", "members"})) {
    const std::string since = kube::TextAt(old, {"goneSince"});
    if (kube::TextAt(old, {"name"}) != member.pod || since.empty()) continue;
    return kube::FormatTime(std::min(now, kube::ParseTime(since) + run.stood));
  }
  return kube::FormatTime(now);
}

void StopClock(Run& run) {
  constexpr int64_t kNotedSeconds = 60;  // the status is not written more often for it
  int64_t& since = run.memory.stands_since;
  const auto& members = run.identity.members;
  const auto places = std::count_if(members.begin(), members.end(), specs::HoldsPlace);
  const auto up = std::count_if(members.begin(), members.end(), [&run](const specs::Member& m) {
    return specs::HoldsPlace(m) && IsUp(run, m);
  });
  const bool stands = run.cluster.paused || up <= places / 2;
  const int64_t now = run.context.now();
  if (since != 0 && (!stands || now - since >= kNotedSeconds)) {
    run.stood = now - since;
    since = now;
  }
  if (!stands) {
    since = 0;
  } else if (since == 0) {
    since = now;
  }
}

Outcome ReplaceMember(Run& run) {
  StopClock(run);
  if (run.hold_members) return Outcome::Complete();
  if (!HasAsked(run)) {
    run.Again(kLookAgain);
    return Outcome::Complete();
  }
  for (const specs::Member& member : run.identity.members) {
    if (member.retired) return Retire(run, member);
  }
  const std::optional<Leader> leader = FindLeader(run);
  const nodes::Group group = KnownGroup(run, leader);
  const uint64_t unknown = FindUnknownVoter(run.identity, group, leader.has_value());
  if (unknown != 0) return TakeBack(run, unknown, group.members.at(unknown));
  const specs::Member* fresh = specs::Replacement(run.identity);
  if (fresh == nullptr) {
    if (leader) RemoveForgotten(run, *leader);
    if (!leader) return Outcome::Complete();
    return BeginNext(run, *leader, nullptr).value_or(Outcome::Complete());
  }
  const specs::Member* old = specs::FindMember(run.identity, fresh->replaces);
  if (old == nullptr)
    return Outcome::Fail(Internal("the identity names a member that is not there"));
  return Continue(run, *old, *fresh, leader);
}

}  // namespace borealis::reconcile
