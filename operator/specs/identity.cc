// The ConfigMap <cluster>-identity. Keys that release 0.1 did not write are optional.
#include <algorithm>
#include <cstdlib>
#include <set>

#include "operator/specs/internal.h"

namespace borealis::specs {
namespace {

std::string RevisionText(const Revision& revision) {
  if (revision.version.empty()) return "";
  return Json{{"version", revision.version},
              {"storageImage", revision.images.storage},
              {"writerImage", revision.images.writer},
              {"templates", revision.templates}}
      .dump();
}

Revision ParseRevision(const std::string& text) {
  if (text.empty()) return {};
  const Json json = Json::parse(text);
  return {json.at("version"),
          {json.at("storageImage"), json.at("writerImage"), ""},
          json.value("templates", Json())};
}

Json MemberJson(const Member& m) {
  Json json = {{"id", m.id}, {"pod", m.pod}, {"zone", m.zone}, {"diskUid", m.disk_uid}};
  if (m.replaces != 0) json["replaces"] = m.replaces;
  if (m.unasked) json["unasked"] = true;
  if (m.retired) json["retired"] = true;
  if (m.joining) json["joining"] = true;
  if (m.leaving) json["leaving"] = true;
  if (m.log_only) json["logOnly"] = true;
  if (!m.volume.empty()) json["volume"] = m.volume;
  return json;
}

void ParseMembers(const Json& data, Identity* identity) {
  for (const Json& m : Json::parse(data.at("members").get<std::string>())) {
    identity->members.push_back({m.at("id").get<uint64_t>(), m.at("pod"), m.at("zone"),
                                 m.at("diskUid"), m.value("replaces", 0ul),
                                 m.value("unasked", false), m.value("retired", false),
                                 m.value("joining", false), m.value("leaving", false),
                                 m.value("volume", ""), m.value("logOnly", false)});
    identity->last_id = std::max(identity->last_id, identity->members.back().id);
  }
  if (!data.contains("founders")) {  // written before members could be replaced
    identity->founders = identity->members;
    return;
  }
  for (const Json& m : Json::parse(data["founders"].get<std::string>())) {
    identity->founders.push_back({m.at("id").get<uint64_t>(), m.at("pod"), m.at("zone"), ""});
  }
  identity->last_id = std::max<uint64_t>(identity->last_id,
                                         std::stoull(data.at("lastMemberId").get<std::string>()));
}

}  // namespace

std::pair<int, int> ReleaseOf(const std::string& version) {
  char* end = nullptr;
  const auto major = static_cast<int>(std::strtol(version.c_str(), &end, 10));
  return {major, *end == '.' ? static_cast<int>(std::strtol(end + 1, nullptr, 10)) : 0};
}

Json IdentityConfigMap(const api::Cluster& cluster, const Identity& identity) {
  Json members = Json::array(), founders = Json::array();
  for (const Member& m : identity.members) members.push_back(MemberJson(m));
  for (const Member& m : identity.founders) {
    founders.push_back({{"id", m.id}, {"pod", m.pod}, {"zone", m.zone}});
  }
  Json data = {{"clusterId", identity.cluster_id},
               {"members", members.dump()},
               {"founders", founders.dump()},
               {"lastMemberId", std::to_string(identity.last_id)}};
  const auto put = [&data](const char* key, const std::string& value) {
    if (!value.empty()) data[key] = value;
  };
  put("appDatabase", identity.app_database ? "true" : "");
  put("appSecret", identity.app_secret);
  put("revision", RevisionText(identity.revision));
  put("previous", RevisionText(identity.previous));
  put("lastGood", RevisionText(identity.last_good));
  put("goodSince", identity.good_since == 0 ? "" : std::to_string(identity.good_since));
  put("minVersion", identity.min_version);
  put("formerClusterId", identity.former_cluster_id);
  put("bootstrapUid", identity.bootstrap_uid);
  if (identity.zone_key != kZoneNodeLabel) data["zoneKey"] = identity.zone_key;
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
    identity.app_secret = data.value("appSecret", "");
    identity.zone_key = data.value("zoneKey", identity.zone_key);
    identity.revision = ParseRevision(data.value("revision", ""));
    identity.previous = ParseRevision(data.value("previous", ""));
    identity.last_good = ParseRevision(data.value("lastGood", ""));
    identity.good_since = std::stoll(data.value("goodSince", "0"));
    identity.min_version = data.value("minVersion", "");
    identity.former_cluster_id = data.value("formerClusterId", "");
    identity.bootstrap_uid = data.value("bootstrapUid", "");
    ParseMembers(data, &identity);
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

}  // namespace borealis::specs
