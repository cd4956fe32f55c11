// The time with which a leader stamps entries (docs/design/history.md).
//
// Log time never falls, so a single stamp from a clock that is far ahead would stop it until the
// other clocks get there. The leader therefore compares its clock with those of the other voters,
// and uses their median if its own is too far from that. Pure; one thread.
#pragma once

#include <map>
#include <vector>

#include "common/env/clock.h"
#include "common/wire/log_entry.h"

namespace borealis::replica {

class LogClock {
 public:
  // More than a report is usually delayed by.
  static constexpr env::Duration kTolerance = std::chrono::seconds(2);

  explicit LogClock(MemberId self) : self_(self) {}

  // Notes a peer's time of day, which arrived at `now`.
  void OnReport(MemberId from, env::WallTime theirs, env::MonotonicTime now) {
    offsets_[from] = theirs.time_since_epoch() - now.time_since_epoch();
  }
  void SetVoters(std::vector<MemberId> voters) { voters_ = std::move(voters); }

  // Returns the time for an entry; none while too few voters have reported to judge this clock.
  wire::LogTime Stamp(env::WallTime own, env::MonotonicTime now) const;

 private:
  const MemberId self_;
  std::vector<MemberId> voters_;
  // Relative to the monotonic clock, so that a jump of this member's time of day shows at once.
  std::map<MemberId, env::Duration> offsets_;
};

}  // namespace borealis::replica
