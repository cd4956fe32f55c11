#include "storage-node/replica/levels.h"

#include <algorithm>

#include "common/base/mutant.h"
#include "common/wire/level.h"
#include "storage-node/raft/quorum.h"

namespace borealis::replica {

uint32_t Levels::KnownBy(MemberId member, env::MonotonicTime now) const {
  if (member == self_) return level_max_;
  const auto report = reports_.find(member);
  if (report != reports_.end() && now - report->second.at <= kFresh)
    return report->second.level_max;
  return MutantIs(Mutant::kLevelIgnoresSilent) ? level_max_ : 1;
}

uint32_t Levels::KnownByAll(const raft::Config& config, env::MonotonicTime now) const {
  uint32_t level = level_max_;
  for (const MemberId member : raft::AllMembers(config))
    level = std::min(level, KnownBy(member, now));
  return level;
}

void Levels::KeepWriters(const std::vector<Incarnation>& live) {
  std::erase_if(writers_,
                [&](const auto& entry) { return !std::ranges::binary_search(live, entry.first); });
}

uint32_t Levels::KnownBy(Incarnation writer) const {
  const auto known = writers_.find(writer);
  return known != writers_.end() ? known->second : wire::kLevel2;
}

}  // namespace borealis::replica
