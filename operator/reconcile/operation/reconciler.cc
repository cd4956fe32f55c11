#include "operator/reconcile/operation/reconciler.h"

#include "operator/reconcile/operation/operation.h"

namespace borealis::reconcile {
namespace {

constexpr int64_t kLookAgainMs =
    300;  // while a transfer is under way; heartbeats come twice a second
constexpr int64_t kReplacingMs = 1000;  // copying takes longer than a transfer

// Who says of itself, and said lately, that it leads; of two the one of the later term.
const Seen* Leader(const std::map<std::string, Seen>& members) {
  const Seen* leader = nullptr;
  for (const auto& [name, seen] : members) {
    if (seen.beat.member_role != "leader" || seen.beat.silence > nodes::kSuspectAfter) continue;
    if (leader == nullptr || seen.beat.term > leader->beat.term) leader = &seen;
  }
  return leader;
}

Next BeginTransfer(Operation& o, const std::map<std::string, Seen>& members, const Seen& leader) {
  const std::string leads = kube::Name(leader.pod);
  if (!o.spec.member.empty() && members.count(o.spec.member) == 0) {
    return o.End(false, {}, o.spec.cluster + " has no member " + o.spec.member + " that is up");
  }
  if (leads == o.spec.member) return o.End(true, {{"leader", leads}}, leads + " leads already");
  const Status begun = o.Patch({{"phase", "Running"},
                                {"message", leads + " is to hand over"},
                                {"leaderBefore", leads},
                                {"startedAt", kube::FormatTime(o.context.now())}},
                               /*guarded=*/true);
  return {begun, env::Duration(0)};
}

Next ContinueTransfer(Operation& o, const std::map<std::string, Seen>& members, const Seen* leader,
                      const std::string& before) {
  const std::string leads = leader == nullptr ? "" : kube::Name(leader->pod);
  const bool there =
      o.spec.member.empty() ? !leads.empty() && leads != before : leads == o.spec.member;
  if (there) return o.End(true, {{"leader", leads}}, leads + " leads, before it " + before);
  const int64_t started = kube::ParseTime(kube::TextAt(o.object, {"status", "startedAt"}));
  if (o.context.now() >= started + o.spec.timeout_seconds) {
    return o.End(false, {{"leader", leads}},
                 "not done within " + std::to_string(o.spec.timeout_seconds) +
                     " s: " + (leads.empty() ? "nobody leads" : leads + " still leads") +
                     "; last: " + kube::TextAt(o.object, {"status", "message"}));
  }
  if (leader == nullptr) return o.Wait("Running", "an election is under way", kLookAgainMs);
  uint64_t target = 0;
  if (!o.spec.member.empty()) {
    const auto found = members.find(o.spec.member);
    if (found == members.end() || found->second.beat.member_id == 0) {
      return o.Wait("Running", o.spec.member + " does not answer", kLookAgainMs);
    }
    target = found->second.beat.member_id;
  }
  const Status asked = o.context.nodes.TransferLeadership(AdminAddress(leader->pod), target);
  return o.Wait("Running",
                asked.ok() ? leads + " hands over" : leads + " does not: " + asked.message(),
                kLookAgainMs);
}

Next TransferLeadership(Operation& o) {
  const auto members = Members(o);
  const Seen* leader = Leader(members);
  const std::string before = kube::TextAt(o.object, {"status", "leaderBefore"});
  if (!before.empty()) return ContinueTransfer(o, members, leader, before);
  if (leader == nullptr) {
    return o.Wait("Pending", "waiting until " + o.spec.cluster + " has a leader", kWaitMs);
  }
  return BeginTransfer(o, members, *leader);
}

// ---- ReplaceMember: this says in the cluster's identity who is to be replaced; the cluster's own
// reconciler does it, as for a member that was lost (reconcile/cluster/replace.cc).

// What the cluster says that the new member waits for.
std::string ProgressOf(const Json& cluster, const std::string& fresh, const std::string& old) {
  for (const Json& waiting : kube::At(cluster, {"status", "waitingFor"})) {
    const std::string what = kube::TextAt(waiting, {"what"});
    if (what.rfind(fresh + " ", 0) == 0) return what;
  }
  return fresh + " is to take the place of " + old;
}

Next EndForOneThatGoes(Operation& o) {
  return o.End(false, {},
               o.spec.member + " is to go: " + o.spec.cluster + " is to have fewer members");
}

// The id is written down first: it is never another member's, so when it is gone from the identity
// the member has been replaced, whoever saw to that.
Next BeginReplacement(Operation& o, const specs::Identity& identity) {
  for (const specs::Member& member : identity.members) {
    if (member.pod != o.spec.member || member.retired || member.joining) continue;
    if (member.leaving) return EndForOneThatGoes(o);
    const specs::Member* fresh = specs::Replacement(identity);
    if (fresh != nullptr && fresh->replaces != member.id) {
      return o.Wait("Pending", "waiting until " + fresh->pod + " has taken another member's place",
                    kWaitMs);
    }
    const Status begun = o.Patch({{"phase", "Running"},
                                  {"message", member.pod + " is to be replaced"},
                                  {"memberId", member.id},
                                  {"startedAt", kube::FormatTime(o.context.now())}},
                                 /*guarded=*/true);
    return {begun, env::Duration(0)};
  }
  return o.End(false, {}, o.spec.cluster + " has no member " + o.spec.member);
}

Next ReplaceMember(Operation& o, const api::Cluster& cluster, const Json& cluster_json) {
  const std::string name = specs::IdentityName(cluster);
  const auto object = o.context.api.Get(kube::ConfigMaps(), o.spec.ns, name);
  if (!object.ok() && object.code() != Code::kNotFound) return {object.status()};
  auto identity = object.ok() ? specs::ParseIdentity(*object) : object.status();
  if (!identity.ok()) {
    return o.Wait("Pending", "waiting for the ConfigMap " + name, kWaitMs);
  }
  const auto id = static_cast<uint64_t>(kube::IntAt(o.object, {"status", "memberId"}, 0));
  if (id == 0) return BeginReplacement(o, *identity);
  const specs::Member* old = specs::FindMember(*identity, id);
  if (old == nullptr || old->retired) {
    return o.End(true, {}, o.spec.member + " has been replaced");
  }
  const specs::Member* fresh = specs::Replacement(*identity);
  if (fresh != nullptr && fresh->replaces != id) {
    return o.Wait("Running", "waiting until " + fresh->pod + " has taken another member's place",
                  kWaitMs);
  }
  if (fresh == nullptr) {
    if (old->leaving) return EndForOneThatGoes(o);
    const auto members = Members(o);
    const Seen* leader = Leader(members);
    if (leader == nullptr) {
      return o.Wait("Running", "waiting until " + o.spec.cluster + " has a leader", kWaitMs);
    }
    const nodes::Group& group = leader->beat.group;
    if (!group.settled || FindUnknownVoter(*identity, group) != 0) {
      return o.Wait("Running", "waiting until " + o.spec.cluster + " knows all its members",
                    kWaitMs);
    }
    specs::BeginReplacement(&*identity, id, group.highest_id, /*unasked=*/false);
    Json wanted = specs::IdentityConfigMap(cluster, *identity);
    wanted["metadata"]["resourceVersion"] = kube::TextAt(*object, {"metadata", "resourceVersion"});
    const auto written = o.context.api.Replace(kube::ConfigMaps(), wanted, "");
    if (!written.ok()) return {written.status()};
    fresh = specs::Replacement(*identity);
    old = specs::FindMember(*identity, id);
  }
  return {o.Patch({{"phase", "Running"},
                   {"newMember", fresh->pod},
                   {"message", ProgressOf(cluster_json, fresh->pod, old->pod)}}),
          env::Duration(kReplacingMs * 1000)};
}

}  // namespace

Next OperationReconciler::Reconcile(const std::string& ns, const std::string& name) {
  const Json object = context_.reader.Get(kube::ClusterOperations(), ns, name);
  if (object.is_null() || kube::BeingDeleted(object)) return {};
  const std::string phase = kube::TextAt(object, {"status", "phase"});
  if (phase == "Succeeded" || phase == "Failed") return {};
  Operation o{context_, object, {}};
  const auto parsed = api::ParseClusterOperation(object);
  if (!parsed.ok()) {
    o.spec.ns = ns;
    o.spec.name = name;
    return o.End(false, {}, parsed.status().message());
  }
  o.spec = *parsed;
  const Json cluster_json = context_.reader.Get(kube::MultiMasterClusters(), ns, o.spec.cluster);
  if (cluster_json.is_null()) {
    return o.Wait("Pending", "waiting for the MultiMasterCluster " + o.spec.cluster, kWaitMs);
  }
  const auto cluster = api::ParseCluster(cluster_json);
  if (!cluster.ok()) {
    return o.Wait("Pending", "waiting for a valid " + o.spec.cluster, kWaitMs);
  }
  if (cluster->paused && phase != "Running") {
    return o.Wait("Pending", "spec.paused of " + o.spec.cluster + " is true: nothing is changed",
                  kWaitMs);
  }
  switch (o.spec.type) {
    case api::OperationType::kTransferLeadership:
      return TransferLeadership(o);
    case api::OperationType::kReplaceMember:
      return ReplaceMember(o, *cluster, cluster_json);
    case api::OperationType::kScrub:
      return Scrub(o, *cluster);
    case api::OperationType::kRestart:
    case api::OperationType::kDrainWriter:
      return RestartPods(o, cluster_json);
    case api::OperationType::kForceBootstrap:
      return ForceBootstrap(o, *cluster, cluster_json);
  }
  return {};
}

}  // namespace borealis::reconcile
