// PURE: the objects that a cluster wants, as JSON. Names and labels are decided here and nowhere
// else. The operator's own version is not in any of them: upgrading it restarts no database.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "operator/api/cluster.h"

namespace borealis::specs {

using api::Json;

constexpr char kManagedBy[] = "borealis-operator";
constexpr char kManagedSelector[] = "app.kubernetes.io/managed-by=borealis-operator";
constexpr char kClusterLabel[] = "borealisdb.io/cluster";
constexpr char kRoleLabel[] = "borealisdb.io/role";  // writer | storage | chaos
constexpr char kZoneLabel[] = "borealisdb.io/zone";
constexpr char kServingLabel[] = "borealisdb.io/serving";
constexpr char kInstanceLabel[] = "borealisdb.io/instance";
constexpr char kMemberLabel[] = "borealisdb.io/member-id";
constexpr char kClusterIdLabel[] = "borealisdb.io/cluster-id";
// "true": a volume of a member that is no more, and that the operator could not have removed.
constexpr char kLeftLabel[] = "borealisdb.io/left";
constexpr char kHashAnnotation[] = "borealisdb.io/pod-hash";
constexpr char kDrainAnnotation[] = "borealisdb.io/drain-started";
constexpr char kRankAnnotation[] = "borealisdb.io/rank";  // of a writer's pod
constexpr char kZoneNodeLabel[] = "topology.kubernetes.io/zone";
constexpr int kFramesPort = 7000, kAdminPort = 7001, kHttpPort = 7002, kSqlPort = 5432;

// In place of a PVC's uid that was lost: the one with the member's name and labels is its own. If
// there is none, none is made.
constexpr char kDiskByLabels[] = "by-labels";

struct Images {
  std::string storage, writer, chaos;
  std::string pull_policy = "IfNotPresent";
};

// One storage member for its whole life: the id, the zone and the disk are never another's.
struct Member {
  uint64_t id = 0;
  std::string pod;  // "shop-storage-zone-a-0", also its PVC's suffix and its host name
  std::string zone;
  std::string disk_uid;  // the PVC that holds its log; "" before it was made, or kDiskByLabels
  // The member whose place it is to take; 0 once it has it. One member at most has this.
  uint64_t replaces = 0;
  bool unasked = false;  // with `replaces`: because that one was gone, not because somebody asked
  bool retired = false;  // has no part any more: its pod and disk are on their way out
  bool joining = false;  // is to be one more; holds no place before it votes
  bool leaving = false;  // is to be one less; holds its place until the others go on without it
};

// What was decided once and must never be decided again; kept in the ConfigMap <cluster>-identity.
struct Identity {
  std::string cluster_id;  // UUID
  std::vector<Member> members;
  // Who began the group, as they were: flags of pods that must not change when members do.
  std::vector<Member> founders;
  uint64_t last_id = 0;  // the highest that was ever given
  // The cluster began with the database `app` and its owner. Those of release 0.1 did not.
  bool app_database = false;
};

// Replacing a member goes through these states, each written before what follows from it:
//   1. a new member that `replaces` the old one (BeginReplacement): it gets a disk and a pod, and
//      joins the group as learner; the two are swapped by the log;
//   2. the new one has the place, the old one is `retired` (TakePlace): its pod and its disk go;
//   3. the old one is forgotten.
// The one that is to take a place; null while nobody is replaced.
const Member* Replacement(const Identity& identity);
// Counts as one of spec.storage.members.
bool HoldsPlace(const Member& member);
const Member* FindMember(const Identity& identity, uint64_t id);
// Requires that nobody is being replaced and that `old_id` is there. The new id is above all that
// were given and above `highest_id` (what the members know of).
void BeginReplacement(Identity* identity, uint64_t old_id, uint64_t highest_id, bool unasked);
// These require a replacement under way. The second retires the new member instead.
void TakePlace(Identity* identity);
void GiveUpReplacement(Identity* identity);

// Changing their number, by one change of the log's voters:
//   more:  new members that are `joining` get disks and pods, and join the group as learners; once
//          all have the data they vote, and hold places;
//   fewer: those that are to go are `leaving`; once the group is without them they are `retired`.
bool IsResizing(const Identity& identity);
// Of the members that hold places, those of the founders first: the order never changes.
std::vector<std::string> ZonesOf(const Identity& identity);
// Joining ones, until cluster.members are there or on their way, equally many in each of `zones`.
// Ids are above all that were given and above `highest_id`.
void AddMembers(Identity* identity, const api::Cluster& cluster,
                const std::vector<std::string>& zones, uint64_t highest_id);
// Who may go, so that `members` stay, equally many in each zone and all of them `ready`; the leader
// stays if it can. Empty: that cannot be.
std::vector<uint64_t> ChooseLeaving(const Identity& identity, int members,
                                    const std::set<uint64_t>& ready, uint64_t leader);

std::string IdentityName(const api::Cluster& cluster);
std::string SecretName(const api::Cluster& cluster);
std::string AppSecretName(const api::Cluster& cluster);
std::string HeadlessName(const api::Cluster& cluster);
std::string WriterName(const api::Cluster& cluster, int ordinal);
std::string DiskName(const Member& member);
// host:port of its frames.
std::string MemberAddress(const api::Cluster& cluster, const Member& member);
// -1 when the name is none of the cluster's writers'.
int WriterOrdinal(const api::Cluster& cluster, const std::string& pod);

// The members of a new cluster: ids from 1, `members / zones` in each zone, in the zones' order.
std::vector<Member> PlanMembers(const api::Cluster& cluster, const std::vector<std::string>& zones);

Json IdentityConfigMap(const api::Cluster& cluster, const Identity& identity);
Result<Identity> ParseIdentity(const Json& config_map);

Json SuperuserSecret(const api::Cluster& cluster, const std::string& password);
// Returns the Secret of the role `app`, which owns the database `app`; its keys are the same.
Json AppSecret(const api::Cluster& cluster, const std::string& password);
// All Services, by name: cluster, headless, one for each writer.
std::map<std::string, Json> Services(const api::Cluster& cluster);
// Of the members and of the writers: one at a time may be evicted.
std::map<std::string, Json> DisruptionBudgets(const api::Cluster& cluster,
                                              const Identity& identity);
Json Disk(const api::Cluster& cluster, const Identity& identity, const Member& member);
Json MemberPod(const api::Cluster& cluster, const Identity& identity, const Member& member,
               const Images& images);
// `rank`: above that of every pod before it which had this writer's name (docs/design/
// exactly-once.md, "Ids"). Not in the hash, and 0 where only that counts.
Json WriterPod(const api::Cluster& cluster, const Identity& identity, int ordinal,
               const Images& images, int64_t rank = 0);

struct ChaosPlan {
  std::vector<std::string> writers;  // pod names
};
Json ChaosJob(const api::ChaosTest& test, const api::Cluster& cluster, const ChaosPlan& plan,
              const Images& images);
std::string ChaosJobName(const api::ChaosTest& test);

// FNV-1a of the text, 16 hex digits.
std::string HashOf(const std::string& text);

}  // namespace borealis::specs
