#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <set>

#include "operator/specs/internal.h"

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

// For passwords in URIs: all but RFC 3986's unreserved characters.
std::string PercentEncode(const std::string& text) {
  static constexpr char kHex[] = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '-' || c == '.' || c == '_' || c == '~';
    if (plain) {
      out += c;
    } else {
      out += {'%', kHex[byte >> 4], kHex[byte & 15]};
    }
  }
  return out;
}

Json Port(const char* name, int port) {
  return {{"name", name}, {"port", port}, {"targetPort", port}, {"protocol", "TCP"}};
}

std::string Host(const api::Cluster& cluster, const std::string& service) {
  return service + "." + cluster.ns + ".svc";
}

Json Service(const api::Cluster& cluster, const std::string& name, const char* role, Json selector,
             Json ports, bool headless) {
  Json service = {
      {"apiVersion", "v1"},
      {"kind", "Service"},
      {"metadata", Metadata(cluster, name, role, true)},
      {"spec",
       {{"type", "ClusterIP"}, {"selector", std::move(selector)}, {"ports", std::move(ports)}}}};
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
  }
  return metadata;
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
  return c.name + "-app";
}
std::string HeadlessName(const api::Cluster& c) {
  return c.name + "-storage";
}
std::string WriterName(const api::Cluster& c, int n) {
  return c.name + "-w-" + std::to_string(n);
}
std::string DiskName(const Member& member) {
  return "data-" + member.pod;
}

int WriterOrdinal(const api::Cluster& cluster, const std::string& pod) {
  const std::string prefix = cluster.name + "-w-";
  if (pod.compare(0, prefix.size(), prefix) != 0) return -1;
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

Json IdentityConfigMap(const api::Cluster& cluster, const Identity& identity) {
  Json members = Json::array();
  for (const Member& m : identity.members) {
    members.push_back({{"id", m.id}, {"pod", m.pod}, {"zone", m.zone}, {"diskUid", m.disk_uid}});
    if (m.replaces != 0) members.back()["replaces"] = m.replaces;
    if (m.unasked) members.back()["unasked"] = true;
    if (m.retired) members.back()["retired"] = true;
    if (m.joining) members.back()["joining"] = true;
    if (m.leaving) members.back()["leaving"] = true;
  }
  Json founders = Json::array();
  for (const Member& m : identity.founders) {
    founders.push_back({{"id", m.id}, {"pod", m.pod}, {"zone", m.zone}});
  }
  Json data = {{"clusterId", identity.cluster_id},
               {"members", members.dump()},
               {"founders", founders.dump()},
               {"lastMemberId", std::to_string(identity.last_id)}};
  if (identity.app_database) data["appDatabase"] = "true";
  return {{"apiVersion", "v1"},
          {"kind", "ConfigMap"},
          {"metadata", Metadata(cluster, IdentityName(cluster), "", DataIsOwned(cluster))},
          {"data", std::move(data)}};
}

Result<Identity> ParseIdentity(const Json& config_map) {
  try {
    Identity identity;
    const Json& data = config_map.at("data");
    identity.cluster_id = data.at("clusterId").get<std::string>();
    identity.app_database = data.value("appDatabase", "") == "true";
    const Json members = Json::parse(data.at("members").get<std::string>());
    for (const Json& m : members) {
      identity.members.push_back({m.at("id").get<uint64_t>(), m.at("pod").get<std::string>(),
                                  m.at("zone").get<std::string>(),
                                  m.at("diskUid").get<std::string>(), m.value("replaces", 0ul),
                                  m.value("unasked", false), m.value("retired", false),
                                  m.value("joining", false), m.value("leaving", false)});
      identity.last_id = std::max(identity.last_id, identity.members.back().id);
    }
    if (data.contains("founders")) {
      for (const Json& m : Json::parse(data["founders"].get<std::string>())) {
        identity.founders.push_back({m.at("id").get<uint64_t>(), m.at("pod").get<std::string>(),
                                     m.at("zone").get<std::string>(), ""});
      }
      identity.last_id = std::max<uint64_t>(
          identity.last_id, std::stoull(data.at("lastMemberId").get<std::string>()));
    } else {  // written before members could be replaced
      identity.founders = identity.members;
    }
    std::set<uint64_t> ids;
    std::set<std::string> pods;
    for (const Member& m : identity.members) {
      if (m.id == 0 || m.pod.empty() || !ids.insert(m.id).second || !pods.insert(m.pod).second) {
        return Corruption("two members with one id or pod, or one without");
      }
    }
    if (identity.cluster_id.size() != 36) return Corruption("its clusterId is no UUID");
    return identity;
  } catch (const std::exception& e) {  // of json or stoull
    return Corruption(e.what());
  }
}

namespace {

// The role logs in to the database of its own name.
Json LoginSecret(const api::Cluster& cluster, const std::string& name, const std::string& role,
                 const std::string& password) {
  const std::string port = std::to_string(kSqlPort), escaped = PercentEncode(password);
  std::string hosts;
  for (int n = 0; n < cluster.writers; ++n) {
    hosts += (n > 0 ? "," : "") + Host(cluster, WriterName(cluster, n)) + ":" + port;
  }
  Json metadata = Metadata(cluster, name, "", DataIsOwned(cluster));
  return {{"apiVersion", "v1"},
          {"kind", "Secret"},
          {"metadata", std::move(metadata)},
          {"type", "Opaque"},
          {"stringData",
           {{"user", role},
            {"password", password},
            {"host", Host(cluster, cluster.name)},
            {"port", port},
            {"dbname", role},
            {"uri", "postgresql://" + role + ":" + escaped + "@" + hosts + "/" + role},
            {"jdbc-uri", "jdbc:postgresql://" + hosts + "/" + role + "?user=" + role +
                             "&password=" + escaped}}}};
}

}  // namespace

Json SuperuserSecret(const api::Cluster& cluster, const std::string& password) {
  return LoginSecret(cluster, SecretName(cluster), "postgres", password);
}

Json AppSecret(const api::Cluster& cluster, const std::string& password) {
  return LoginSecret(cluster, AppSecretName(cluster), "app", password);
}

std::map<std::string, Json> Services(const api::Cluster& cluster) {
  std::map<std::string, Json> all;
  const Json sql = Json::array({Port("postgresql", kSqlPort)});
  const Json serving = {
      {kClusterLabel, cluster.name}, {kRoleLabel, "writer"}, {kServingLabel, "true"}};
  all[cluster.name] = Service(cluster, cluster.name, "writer", serving, sql, false);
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
std::map<std::string, Json> DisruptionBudgets(const api::Cluster& cluster,
                                              const Identity& identity) {
  std::map<std::string, Json> all;
  for (const char* role : {"storage", "writer"}) {
    const bool writers = std::string(role) == "writer";
    // A budget for a single pod could never be met: a drain would wait for ever.
    if ((writers ? cluster.writers : cluster.members) < 2) continue;
    const int pods = writers ? cluster.writers : static_cast<int>(identity.members.size());
    const std::string name = cluster.name + "-" + role;
    all[name] = {
        {"apiVersion", "policy/v1"},
        {"kind", "PodDisruptionBudget"},
        {"metadata", Metadata(cluster, name, role, true)},
        {"spec",
         {{"minAvailable", std::max(0, pods - 1)},
          {"maxUnavailable", nullptr},  // one that was made with it must lose it
          {"selector", {{"matchLabels", {{kClusterLabel, cluster.name}, {kRoleLabel, role}}}}}}}};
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
                 {"resources", {{"requests", {{"storage", cluster.size}}}}}}}};
  if (!cluster.storage_class.empty()) disk["spec"]["storageClassName"] = cluster.storage_class;
  return disk;
}

}  // namespace borealis::specs
