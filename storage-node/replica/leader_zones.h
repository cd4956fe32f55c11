// In which zone the leader should be, and when it is worth while to hand over for that:
// docs/design/leadership.md, "Zones".
//
// For liveness only, as all of health.h. Pure: no clock, no I/O. Belongs to the replica's loop.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage-node/replica/health.h"

namespace borealis::replica {

class LeaderZones {
 public:
  // Whoever is to take over must have been fit for so long at least. A leader whose leadership is
  // back soon after it gave it away waits twice as long each time, up to kWaitMax.
  static constexpr env::Duration kWaitMin = std::chrono::seconds(10);
  static constexpr env::Duration kWaitMax = std::chrono::hours(1);

  // The best zone first. Members in others come last. Empty: leaders stay where they are.
  explicit LeaderZones(std::vector<std::string> zones) : zones_(std::move(zones)) {}

  // Asked by a leader once an interval (Health::kInterval): whom of `ready` (voters that could take
  // over at once) to hand over to; mostly none. Only one in a better zone than its own, under whom
  // commits would hardly take longer than under the best of all: else `health` would send the
  // leadership back. `zone_of`: of all members, as the membership has them.
  MemberId Successor(MemberId self, const std::map<MemberId, std::string>& zone_of,
                     const std::vector<MemberId>& voters, const std::vector<MemberId>& ready,
                     const Health& health, env::MonotonicTime now);
  // Ranks these members before the others of equally good zones.
  void Prefer(std::set<MemberId> members) { preferred_ = std::move(members); }
  // It does not lead.
  void OnFollows();

 private:
  struct Times {
    env::Duration sum{0};
    int count = 0;
    env::Duration mean() const { return sum / count; }
  };

  size_t RankOf(MemberId member, const std::map<MemberId, std::string>& zone_of) const;
  std::vector<MemberId> FitMembers(MemberId self,
                                   const std::map<MemberId, std::string>& zone_of) const;

  const std::vector<std::string> zones_;
  std::set<MemberId> preferred_;
  bool leads_ = false;
  // What commits take is measured over a window: single values say little on a busy machine.
  std::optional<env::MonotonicTime> window_;
  int rounds_ = 0;
  std::map<MemberId, Times> times_;
  std::vector<MemberId> fit_;                    // by the window before, the best first
  std::optional<env::MonotonicTime> fit_since_;  // there has been somebody without a break
  std::optional<env::MonotonicTime> gave_away_;
  env::Duration wait_ = kWaitMin;
};

}  // namespace borealis::replica
