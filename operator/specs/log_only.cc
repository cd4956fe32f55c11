// Chooses the members that keep no rows: one in each zone that has two.
#include <algorithm>
#include <map>
#include <tuple>

#include "operator/specs/specs.h"

namespace borealis::specs {

bool AssignLogOnly(Identity* identity, const api::Cluster& cluster,
                   const std::set<uint64_t>& rowless) {
  std::map<std::string, std::vector<const Member*>> zones;
  for (const Member& member : identity->members) {
    if (HoldsPlace(member) || member.joining) zones[member.zone].push_back(&member);
  }
  std::set<uint64_t> chosen;
  for (const auto& [zone, members] : zones) {
    if (members.size() < 2) continue;
    const Member* best = std::ranges::max(members, {}, [&](const Member* member) {
      return std::tuple(member->log_only, rowless.contains(member->id), member->id);
    });
    // On the way down to three members, those that will go neither fetch nor drop rows first.
    const bool shrinks = cluster.members < 6;
    if (shrinks ? best->log_only : cluster.At("/storage/logOnly") == true) chosen.insert(best->id);
  }
  bool changed = false;
  for (Member& member : identity->members) {
    if (member.retired) continue;
    const bool log_only = chosen.contains(member.id) || chosen.contains(member.replaces);
    changed |= std::exchange(member.log_only, log_only) != log_only;
  }
  return changed;
}

std::string DiskSize(const api::Cluster& cluster, const Member& member) {
  const Json& size = cluster.At("/storage/logOnlySize");
  return member.log_only && size.is_string() ? size.get<std::string>() : cluster.size;
}

}  // namespace borealis::specs
