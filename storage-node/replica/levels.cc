#include "storage-node/replica/levels.h"

#include <algorithm>

#include "common/base/mutant.h"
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

}  // namespace borealis::replica
