#include "storage-node/replica/log_clock.h"

#include <algorithm>

namespace borealis::replica {

wire::LogTime LogClock::Stamp(env::WallTime own, env::MonotonicTime now) const {
  env::Duration time = own.time_since_epoch();
  std::vector<env::Duration> clocks = {time};
  for (const MemberId voter : voters_) {
    const auto offset = offsets_.find(voter);
    if (voter != self_ && offset != offsets_.end()) {
      clocks.push_back(now.time_since_epoch() + offset->second);
    }
  }
  if (clocks.size() <= voters_.size() / 2) return {};
  // Of two in the middle the earlier is taken: a stamp that is too early does no lasting harm.
  std::sort(clocks.begin(), clocks.end());
  const env::Duration median = clocks[(clocks.size() - 1) / 2];
  if (std::chrono::abs(time - median) > kTolerance) time = median;
  return wire::LogTime(static_cast<uint64_t>(std::max<int64_t>(time.count(), 0)));
}

}  // namespace borealis::replica
