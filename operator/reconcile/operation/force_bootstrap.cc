// ForceBootstrap: starts a new cluster from one member's data, when a majority is gone for good.
//
// The choice and what it may lose are written into the operation's status first, then into the
// identity; upkeep/bootstrap.cc does the rest. The cluster gets a new id, because it may reuse log
// indexes: members and writers that were only cut off can never take part in it.
#include <algorithm>

#include "operator/reconcile/cluster/run.h"
#include "operator/reconcile/operation/operation.h"

namespace borealis::reconcile {
namespace {

// Members that have just been restarted, or are electing, get this long to show a quorum.
constexpr int64_t kLeaderlessSeconds = 15;

// Returns the voters that answer and whose logs count, by pod name.
std::map<std::string, nodes::Beat> Survivors(const Operation& o, const specs::Identity& identity) {
  std::map<std::string, nodes::Beat> survivors;
  const auto members = Members(o);
  for (const specs::Member& member : identity.members) {
    const auto seen = members.find(member.pod);
    if (!specs::HoldsPlace(member) || seen == members.end()) continue;
    const nodes::Beat& beat = seen->second.beat;
    const bool refused = std::any_of(members.begin(), members.end(), [&](const auto& other) {
      const auto& group = other.second.beat.group.members;
      return group.count(member.id) > 0 && group.at(member.id).refused;
    });
    if (IsHeard(beat) && !refused && beat.scrub.log_damage.empty()) survivors[member.pod] = beat;
  }
  return survivors;
}

size_t CountVoters(const specs::Identity& identity) {
  return static_cast<size_t>(
      std::count_if(identity.members.begin(), identity.members.end(), specs::HoldsPlace));
}

// A commit is on a majority. If the survivors meet every majority, one of them has each commit, and
// by Raft's election rule the one with the newest log has them all.
std::string WhatMayBeLost(const Operation& o, const specs::Identity& identity, size_t survivors,
                          const nodes::Beat& chosen, bool newest) {
  const size_t voters = CountVoters(identity);
  const std::string heard =
      std::to_string(survivors) + " of " + std::to_string(voters) + " members";
  if (newest && survivors + (voters / 2 + 1) > voters && !specs::IsResizing(identity) &&
      specs::Replacement(identity) == nullptr) {
    return "no acknowledged commit: " + heard + " answered, and every quorum includes one of them";
  }
  uint64_t seen = 0;
  for (const Json& pod : o.context.reader.OfCluster(kube::Pods(), o.spec.ns, o.spec.cluster)) {
    const nodes::Beat beat = o.context.nodes.Get(o.spec.ns + "/" + o.spec.cluster, kube::Name(pod));
    seen = std::max(seen, beat.applied_version);
  }
  return "commits after log index " + std::to_string(chosen.durable_index) + ": " + heard +
         " answered; the chosen one has applied version " + std::to_string(chosen.applied_version) +
         ", and the newest that any pod has seen is " + std::to_string(seen);
}

Next ChooseSurvivor(Operation& o, const specs::Identity& identity,
                    const std::map<std::string, nodes::Beat>& survivors) {
  const int64_t made = kube::ParseTime(kube::TextAt(o.object, {"metadata", "creationTimestamp"}));
  const std::string since = kube::TextAt(o.object, {"status", "startedAt"});
  // A request that nobody could carry out must not strike much later, in another outage.
  if (made != 0 && o.context.now() > made + kLeaderlessSeconds + o.spec.timeout_seconds) {
    return o.End(false, {}, "no member with a usable log answered within timeoutSeconds");
  }
  if (since.empty()) {
    return {o.Patch({{"phase", "Pending"},
                     {"message", "making sure that no quorum forms"},
                     {"startedAt", kube::FormatTime(o.context.now())}}),
            env::Duration(kWaitMs * 1000)};
  }
  if (o.context.now() < kube::ParseTime(since) + kLeaderlessSeconds || survivors.empty()) {
    return {Status::Ok(), env::Duration(kWaitMs * 1000)};
  }
  if (std::ranges::all_of(survivors, [](const auto& one) { return one.second.log_only; })) {
    return o.End(false, {},
                 "only log-only members answer: bring back a full one, or restore a backup");
  }
  const auto position = [](const nodes::Beat& b) {
    return std::pair(b.durable_term, b.durable_index);
  };
  const auto best =
      std::max_element(survivors.begin(), survivors.end(), [&](const auto& a, const auto& b) {
        return std::pair(position(a.second), !a.second.log_only) <
               std::pair(position(b.second), !b.second.log_only);
      });
  const auto chosen = o.spec.member.empty() ? best : survivors.find(o.spec.member);
  if (chosen == survivors.end()) {
    return o.End(false, {}, o.spec.member + " is no voter with a usable log that answers");
  }
  const bool newest = position(chosen->second) == position(best->second);
  return {
      o.Patch({{"phase", "Running"},
               {"message", "starting again from " + chosen->first},
               {"survivor", chosen->first},
               {"survivorWasLogOnly", chosen->second.log_only},
               {"mayBeLost", WhatMayBeLost(o, identity, survivors.size(), chosen->second, newest)}},
              /*guarded=*/true),
      env::Duration(0)};
}

// upkeep/log_only.cc restarts a log-only survivor as a full member. It does not answer meanwhile.
bool FetchesRows(const Operation& o, const std::map<std::string, nodes::Beat>& survivors,
                 const std::string& survivor) {
  if (survivors.contains(survivor)) return survivors.at(survivor).log_only;
  return kube::At(o.object, {"status", "survivorWasLogOnly"}) == true;
}

Next RewriteIdentity(Operation& o, const api::Cluster& cluster, specs::Identity identity,
                     const Json& config_map, const std::string& survivor) {
  std::erase_if(identity.members, [&](const specs::Member& m) { return m.pod != survivor; });
  identity.members.front().leaving = false;
  identity.founders = identity.members;
  identity.former_cluster_id = std::exchange(identity.cluster_id, NewClusterId(o.context.random));
  identity.bootstrap_uid = o.spec.uid;
  Json wanted = specs::IdentityConfigMap(cluster, identity);
  wanted["metadata"]["resourceVersion"] = kube::TextAt(config_map, {"metadata", "resourceVersion"});
  return {o.context.api.Replace(kube::ConfigMaps(), wanted, "").status(), env::Duration(0)};
}

}  // namespace

Next ForceBootstrap(Operation& o, const api::Cluster& cluster, const Json& cluster_json) {
  const auto object =
      o.context.api.Get(kube::ConfigMaps(), o.spec.ns, specs::IdentityName(cluster));
  if (!object.ok() && object.code() != Code::kNotFound) return {object.status()};
  const auto identity = object.ok() ? specs::ParseIdentity(*object) : object.status();
  if (!identity.ok())
    return o.End(false, {}, "restore the ConfigMap " + specs::IdentityName(cluster) + " first");
  const std::string survivor = kube::TextAt(o.object, {"status", "survivor"});
  if (identity->bootstrap_uid == o.spec.uid) {
    const bool serves =
        kube::TextAt(cluster_json, {"status", "clusterId"}) == identity->cluster_id &&
        kube::TextAt(ConditionOf(cluster_json, "Available"), {"status"}) == "True";
    if (!serves)
      return o.Wait("Running", kube::TextAt(cluster_json, {"status", "summary"}), kWaitMs);
    return o.End(true, {},
                 "serving from the data of " + survivor +
                     "; may be lost: " + kube::TextAt(o.object, {"status", "mayBeLost"}));
  }
  if (identity->revision.legacy() || cluster.hibernate) {
    return o.End(false, {},
                 "ForceBootstrap needs a cluster of version 0.2 or later that is not hibernated");
  }
  const auto survivors = Survivors(o, *identity);
  const bool led = std::any_of(survivors.begin(), survivors.end(),
                               [](const auto& entry) { return entry.second.ready; });
  if (led || survivors.size() > CountVoters(*identity) / 2) {
    return o.End(
        false, {},
        o.spec.cluster +
            " has a quorum: nothing was changed; lost members are replaced by ReplaceMember");
  }
  if (survivor.empty()) return ChooseSurvivor(o, *identity, survivors);
  if (FetchesRows(o, survivors, survivor)) {
    return o.Wait(
        "Running",
        survivor + " is log-only and must fetch the rows first; its log shows the progress",
        kWaitMs);
  }
  if (survivors.count(survivor) == 0) {
    return o.End(false, {}, survivor + " does not answer any more: nothing was changed");
  }
  const auto is_newer = [&chosen = survivors.at(survivor)](const auto& other) {
    return std::pair(other.second.durable_term, other.second.durable_index) >
           std::pair(chosen.durable_term, chosen.durable_index);
  };
  if (o.spec.member.empty() && std::ranges::any_of(survivors, is_newer)) {
    return o.End(false, {}, "a member with a newer log has returned: create the operation again");
  }
  return RewriteIdentity(o, cluster, *identity, *object, survivor);
}

}  // namespace borealis::reconcile
