#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "operator/specs/internal.h"
#include "operator/specs/overlay.h"
#include "operator/specs/pooler.h"

namespace borealis::specs {
namespace {

constexpr size_t kIdDigits = 4;  // room for the ids of members that replace others
constexpr size_t kHashDigits = 8;

// A zone's name as part of a DNS label, `room` characters at most; that is at least kHashDigits.
std::string ZonePart(const std::string& zone, size_t room) {
  std::string part;
  for (const char c : zone) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
    part += plain ? c : (c >= 'A' && c <= 'Z') ? static_cast<char>(c - 'A' + 'a') : '-';
  }
  if (part == zone && part.size() <= room) return part;
  part = part.substr(0, room - std::min(room, kHashDigits + 1));
  while (!part.empty() && part.back() == '-') part.pop_back();
  return (part.empty() ? "" : part + "-") + HashOf(zone).substr(0, kHashDigits);
}

Json Port(const char* name, int port) {
  return {{"name", name}, {"port", port}, {"targetPort", port}, {"protocol", "TCP"}};
}

// Names no type, so that one which is set by hand stays.
Json Service(const api::Cluster& cluster, const std::string& name, const char* role, Json selector,
             Json ports, bool headless) {
  Json service = {{"apiVersion", "v1"},
                  {"kind", "Service"},
                  {"metadata", Metadata(cluster, name, role, true)},
                  {"spec", {{"selector", std::move(selector)}, {"ports", std::move(ports)}}}};
  if (headless) {
    service["spec"]["clusterIP"] = "None";
    service["spec"]["publishNotReadyAddresses"] = true;
  }
  return service;
}

}  // namespace

std::string HashOf(const std::string& text) {
  uint64_t hash = 14695981039346656037ull;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211ull;
  char out[17];
  std::snprintf(out, sizeof out, "%016llx", static_cast<unsigned long long>(hash));
  return out;
}

Json OwnerReferences(const std::string& kind, const std::string& name, const std::string& uid) {
  return Json::array({{{"apiVersion", api::kApiVersion},
                       {"kind", kind},
                       {"name", name},
                       {"uid", uid},
                       {"controller", true},
                       {"blockOwnerDeletion", false}}});
}

Json Metadata(const api::Cluster& cluster, const std::string& name, const std::string& role,
              bool owned) {
  Json labels = {{"app.kubernetes.io/name", "borealis"},
                 {"app.kubernetes.io/instance", cluster.name},
                 {"app.kubernetes.io/managed-by", kManagedBy},
                 {kClusterLabel, cluster.name}};
  if (!role.empty()) labels[kRoleLabel] = role;
  Json metadata = {{"name", name}, {"namespace", cluster.ns}, {"labels", std::move(labels)}};
  if (owned) {
    metadata["ownerReferences"] = OwnerReferences("MultiMasterCluster", cluster.name, cluster.uid);
  } else {
    metadata["annotations"] = KeepAnnotations();
  }
  Json object = {{"metadata", std::move(metadata)}};
  Overlay(object, {{"metadata", cluster.At("/inheritedMetadata")}});
  return object["metadata"];
}

// With label tracking, Argo CD manages every object that has app.kubernetes.io/instance=<name of
// an Application> and no owner.
Json KeepAnnotations() {
  return {{"argocd.argoproj.io/sync-options", "Prune=false,Delete=false"},
          {"argocd.argoproj.io/compare-options", "IgnoreExtraneous"}};
}

// What must outlive the resource when its deletionPolicy is Retain has no owner then; with Delete
// it has, and Kubernetes' garbage collector removes it. So no finalizer is needed.
bool DataIsOwned(const api::Cluster& cluster) {
  return cluster.deletion_policy == api::DeletionPolicy::kDelete;
}

std::string MemberPodPrefix(const api::Cluster& cluster, const std::string& zone) {
  // A cluster's name has 40 characters at most (ParseCluster), so the zone has 9 at least. It may
  // differ from that of members which are there already: their names stand in the identity.
  const std::string begin = cluster.name + "-storage-";
  const size_t room = kHostNameMax - std::min(kHostNameMax, begin.size() + 1 + kIdDigits);
  return begin + ZonePart(zone, std::clamp<size_t>(room, kHashDigits, 20)) + "-";
}

std::string IdentityName(const api::Cluster& c) {
  return c.name + "-identity";
}
std::string SecretName(const api::Cluster& c) {
  return c.name + "-superuser";
}
std::string AppSecretName(const api::Cluster& c) {
  return c.app_secret.empty() ? c.name + "-app" : c.app_secret;
}
std::string HeadlessName(const api::Cluster& c) {
  return c.name + "-storage";
}
std::string WriterName(const api::Cluster& c, int n) {
  return c.name + "-w-" + std::to_string(n);
}
std::string ReaderName(const api::Cluster& c, int n) {
  return c.name + "-r-" + std::to_string(n);
}
std::string DiskName(const Member& member) {
  return "data-" + member.pod;
}

int WriterOrdinal(const api::Cluster& cluster, const std::string& pod) {
  const std::string prefix = cluster.name + "-w-";
  if (!pod.starts_with(prefix) && !pod.starts_with(cluster.name + "-r-")) return -1;
  const std::string rest = pod.substr(prefix.size());
  if (rest.empty() || rest.size() > 4 || rest.find_first_not_of("0123456789") != rest.npos) {
    return -1;
  }
  return std::atoi(rest.c_str());
}

std::vector<Member> PlanMembers(const api::Cluster& cluster,
                                const std::vector<std::string>& zones) {
  std::vector<Member> members;
  const int in_zone = cluster.members / static_cast<int>(zones.size());
  for (int n = 0; n < in_zone; ++n) {
    for (const std::string& zone : zones) {
      Member member;
      member.id = members.size() + 1;
      member.pod = MemberPodPrefix(cluster, zone) + std::to_string(n);
      member.zone = zone;
      members.push_back(std::move(member));
    }
  }
  return members;
}

Json SqlEndpoint(const api::Cluster& cluster, const std::string& name, const char* role) {
  const Json sql = Json::array({Port("postgresql", kSqlPort)});
  Json service = Service(
      cluster, name, role,
      {{kClusterLabel, cluster.name}, {kRoleLabel, role}, {kServingLabel, "true"}}, sql, false);
  Json overlay = cluster.At("/serviceTemplate");
  if (const Json& ports = cluster.At("/serviceTemplate/spec/ports"); ports.is_array()) {
    overlay["spec"]["ports"] = sql;
    for (const Json& port : ports) overlay["spec"]["ports"][0].update(port);
  }
  if (name != cluster.name) {
    for (const char* field : {"ports", "loadBalancerIP", "externalIPs"}) {
      overlay["spec"][field] = nullptr;
    }
  }
  Overlay(service, overlay);
  return service;
}

std::map<std::string, Json> Services(const api::Cluster& cluster) {
  std::map<std::string, Json> all;
  const Json sql = Json::array({Port("postgresql", kSqlPort)});
  const Json serving = {
      {kClusterLabel, cluster.name}, {kRoleLabel, "writer"}, {kServingLabel, "true"}};
  all[cluster.name] = SqlEndpoint(cluster, cluster.name, "writer");
  for (int n = 0; n < cluster.writers; ++n) {
    const std::string name = WriterName(cluster, n);
    Json selector = serving;
    selector[kInstanceLabel] = name;
    all[name] = Service(cluster, name, "writer", std::move(selector), sql, false);
  }
  all[HeadlessName(cluster)] =
      Service(cluster, HeadlessName(cluster), "storage",
              {{kClusterLabel, cluster.name}, {kRoleLabel, "storage"}},
              Json::array({Port("frames", kFramesPort), Port("admin", kAdminPort),
                           Port("http", kHttpPort)}),
              true);
  return all;
}

// How many must stay is a number of pods, not `maxUnavailable: 1`. For that Kubernetes asks the
// pods' controller how many there should be, and the scale of a MultiMasterCluster is that of its
// writers: with 3 writers 4 of 6 members could be evicted at once, with 7 none ever.
//
// All members of the identity count, also those on their way in or out: their pods have the label.
// The identity knows of a new one before its pod is made, and of an old one until its pod goes, so
// the number is never too low.
std::map<std::string, Json> DisruptionBudgets(const api::Cluster& cluster, const Identity& identity,
                                              const std::string& open_zone) {
  std::map<std::string, Json> all;
  const auto add = [&](const char* role, int64_t min_available, Json except) {
    const std::string name = cluster.name + "-" + role;
    all[name] = {{"apiVersion", "policy/v1"},
                 {"kind", "PodDisruptionBudget"},
                 {"metadata", Metadata(cluster, name, role, true)},
                 {"spec",
                  {{"minAvailable", std::max<int64_t>(0, min_available)},
                   {"maxUnavailable", nullptr},  // one that was made with it must lose it
                   {"selector",
                    {{"matchLabels", {{kClusterLabel, cluster.name}, {kRoleLabel, role}}},
                     {"matchExpressions", std::move(except)}}}}}};
  };
  // A budget for a single pod could never be met: a drain would wait for ever.
  if (cluster.hibernate) return all;
  if (cluster.writers > 1) add("writer", cluster.writers - 1, nullptr);
  if (PoolerReplicas(cluster) > 1) add(kPoolerRole, PoolerReplicas(cluster) - 1, nullptr);
  if (cluster.members < 2) return all;
  const auto& members = identity.members;
  if (!open_zone.empty()) {
    add("storage",
        std::count_if(members.begin(), members.end(),
                      [&](const Member& m) { return m.zone != open_zone; }),
        Json::array({{{"key", kZoneLabel}, {"operator", "NotIn"}, {"values", {open_zone}}}}));
  } else {
    // Without zones any two of six may share a node, and any four are a quorum.
    const bool two = identity.zone_key.empty() && members.size() == 6 &&
                     std::all_of(members.begin(), members.end(), HoldsPlace);
    add("storage", std::ssize(members) - (two ? 2 : 1), nullptr);
  }
  return all;
}

Json Disk(const api::Cluster& cluster, const Identity& identity, const Member& member) {
  Json metadata = Metadata(cluster, DiskName(member), "storage", DataIsOwned(cluster));
  metadata["labels"][kMemberLabel] = std::to_string(member.id);
  metadata["labels"][kClusterIdLabel] = identity.cluster_id;
  Json disk = {{"apiVersion", "v1"},
               {"kind", "PersistentVolumeClaim"},
               {"metadata", std::move(metadata)},
               {"spec",
                {{"accessModes", {"ReadWriteOnce"}},
                 {"resources", {{"requests", {{"storage", DiskSize(cluster, member)}}}}}}}};
  if (!cluster.storage_class.empty()) disk["spec"]["storageClassName"] = cluster.storage_class;
  return disk;
}

}  // namespace borealis::specs
