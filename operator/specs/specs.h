// PURE: the objects that a cluster wants, as JSON. Names and labels are decided here and nowhere
// else. The operator's own version is not in any of them: upgrading it restarts no database.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "operator/api/cluster.h"

namespace borealis::specs {

using api::Json;

constexpr char kManagedBy[] = "borealis-operator";
constexpr char kManagedSelector[] = "app.kubernetes.io/managed-by=borealis-operator";
constexpr char kClusterLabel[] = "borealisdb.io/cluster";
constexpr char kRoleLabel[] =
    "borealisdb.io/role";  // writer | reader | storage | chaos | preflight
constexpr char kZoneLabel[] = "borealisdb.io/zone";
constexpr char kServingLabel[] = "borealisdb.io/serving";
constexpr char kInstanceLabel[] = "borealisdb.io/instance";
constexpr char kMemberLabel[] = "borealisdb.io/member-id";
constexpr char kClusterIdLabel[] = "borealisdb.io/cluster-id";
// "true": a volume of a member that is no more, and that the operator could not have removed.
constexpr char kLeftLabel[] = "borealisdb.io/left";
constexpr char kHashAnnotation[] = "borealisdb.io/pod-hash";
// Covers the inputs whose change does not wait for a maintenance window.
constexpr char kUrgentHashAnnotation[] = "borealisdb.io/urgent-hash";
constexpr char kVersionAnnotation[] = "borealisdb.io/version";  // missing on pods of release 0.1
// Lists the fields that came from the resource, so that they can be removed again (overlay.h).
constexpr char kAppliedAnnotation[] = "borealisdb.io/applied";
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
  friend bool operator==(const Images&, const Images&) = default;
};

constexpr char kOwnVersion[] = "0.3";  // of the images that the operator's flags name
// Orders releases by their first two numbers. Patch releases share all formats.
std::pair<int, int> ReleaseOf(const std::string& version);

// What a cluster's pods are made from. It belongs to the cluster, not to the operator.
struct Revision {
  std::string version;  // empty: not recorded yet
  Images images;
  Json templates = {};  // TemplatesOf()

  // Release 0.1 takes none of the later flags, and cannot run beside a later release.
  bool legacy() const { return ReleaseOf(version) < std::pair(0, 2); }
  bool operator==(const Revision& other) const {
    return version == other.version && images == other.images && templates == other.templates;
  }
};
// Returns the parts of the spec that can keep a pod from running: resources and pod templates.
Json TemplatesOf(const api::Cluster& cluster);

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
  std::string volume = {};  // the PersistentVolume that its PVC is bound to
  bool log_only = false;    // is to run with --log-only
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
  std::string app_secret;  // the Secret of that owner, if <cluster>-app was taken
  // The node label that the members' zones are values of. Empty: the zones are only names.
  std::string zone_key = kZoneNodeLabel;
  Revision revision;        // version and images; the templates are the spec's
  Revision previous;        // the one before it, for going back
  Revision last_good;       // the last that all pods were ready with
  int64_t good_since = 0;   // when that was first true of its version
  std::string min_version;  // the oldest release that can read the volumes
  // The cluster id before the last ForceBootstrap, and the uid of that operation.
  std::string former_cluster_id, bootstrap_uid;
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

// Decides which members are log-only, and returns whether that has changed. A choice is kept; a new
// one prefers those in `rowless`, and then the newest member of the zone.
bool AssignLogOnly(Identity* identity, const api::Cluster& cluster,
                   const std::set<uint64_t>& rowless);
// Returns the size that the member's volume should have.
std::string DiskSize(const api::Cluster& cluster, const Member& member);

std::string IdentityName(const api::Cluster& cluster);
std::string SecretName(const api::Cluster& cluster);
std::string AppSecretName(const api::Cluster& cluster);
std::string HeadlessName(const api::Cluster& cluster);
std::string WriterName(const api::Cluster& cluster, int ordinal);
std::string DiskName(const Member& member);
// host:port of its frames.
std::string MemberAddress(const api::Cluster& cluster, const Member& member);
std::string ReaderName(const api::Cluster& cluster, int ordinal);
// Returns the number of a writer's or reader's pod, or -1 for any other name.
int WriterOrdinal(const api::Cluster& cluster, const std::string& pod);

// The members of a new cluster: ids from 1, `members / zones` in each zone, in the zones' order.
std::vector<Member> PlanMembers(const api::Cluster& cluster, const std::vector<std::string>& zones);

Json IdentityConfigMap(const api::Cluster& cluster, const Identity& identity);
Result<Identity> ParseIdentity(const Json& config_map);

Json OwnerReferences(const std::string& kind, const std::string& name, const std::string& uid);
// Returns the metadata of an object of the cluster, with spec.inheritedMetadata. If `owned`,
// Kubernetes deletes the object with the cluster's resource.
Json Metadata(const api::Cluster& cluster, const std::string& name, const std::string& role,
              bool owned);
// Returns the annotations that keep Argo CD from pruning an object without an owner.
Json KeepAnnotations();
bool DataIsOwned(const api::Cluster& cluster);

// Returns a Service for SQL on the serving pods of a role, with spec.serviceTemplate. Only the
// cluster endpoint gets the template's ports and addresses, which no two Services can share.
Json SqlEndpoint(const api::Cluster& cluster, const std::string& name, const char* role);
// All Services, by name: cluster, headless, one for each writer.
std::map<std::string, Json> Services(const api::Cluster& cluster);
// Of the members and of the writers: one at a time may be evicted. All members of `open_zone` may,
// and then no other.
std::map<std::string, Json> DisruptionBudgets(const api::Cluster& cluster, const Identity& identity,
                                              const std::string& open_zone = "");
Json Disk(const api::Cluster& cluster, const Identity& identity, const Member& member);

// FNV-1a of the text, 16 hex digits.
std::string HashOf(const std::string& text);

}  // namespace borealis::specs
