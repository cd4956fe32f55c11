#include "storage-node/replica/leader_zones.h"

#include <algorithm>
#include <tuple>

namespace borealis::replica {
namespace {

constexpr env::Duration kWindow = LeaderZones::kWaitMin;
// A leadership that is back within this time went to somebody who could not keep it.
constexpr env::Duration kSoon = std::chrono::minutes(10);
// Well below what makes a leader hand over for being slow (health.cc: twice as long and 5 ms).
constexpr env::Duration kSlack = std::chrono::milliseconds(2);

}  // namespace

void LeaderZones::OnFollows() {
  leads_ = false;
  window_.reset();
  fit_.clear();
  fit_since_.reset();
}

size_t LeaderZones::RankOf(MemberId member, const std::map<MemberId, std::string>& zone_of) const {
  const auto zone = zone_of.find(member);
  const auto place = zone == zone_of.end() ? zones_.end() : std::ranges::find(zones_, zone->second);
  return 2 * static_cast<size_t>(place - zones_.begin()) + (preferred_.contains(member) ? 0 : 1);
}

std::vector<MemberId> LeaderZones::FitMembers(
    MemberId self, const std::map<MemberId, std::string>& zone_of) const {
  std::optional<env::Duration> least;
  for (const auto& [member, times] : times_) {
    if (!least || times.mean() < *least) least = times.mean();
  }
  std::vector<std::tuple<size_t, env::Duration, MemberId>> fit;
  for (const auto& [member, times] : times_) {
    const size_t rank = RankOf(member, zone_of);
    const bool heard = times.count * 10 >= rounds_ * 9;
    if (rank >= RankOf(self, zone_of) || !heard || times.mean() > *least * 3 / 2 + kSlack) continue;
    fit.emplace_back(rank, times.mean(), member);
  }
  std::sort(fit.begin(), fit.end());
  std::vector<MemberId> out;
  for (const auto& [rank, time, member] : fit) out.push_back(member);
  return out;
}

MemberId LeaderZones::Successor(MemberId self, const std::map<MemberId, std::string>& zone_of,
                                const std::vector<MemberId>& voters,
                                const std::vector<MemberId>& ready, const Health& health,
                                env::MonotonicTime now) {
  if (zones_.empty() && preferred_.empty()) return MemberId();
  if (!std::exchange(leads_, true)) {
    const bool back = gave_away_ && now - *gave_away_ < std::max(kSoon, 3 * wait_);
    wait_ = back ? std::min(2 * wait_, kWaitMax) : kWaitMin;
  }
  if (!window_) {
    window_ = now;
    rounds_ = 0;
    times_.clear();
  }
  ++rounds_;
  for (const MemberId member : voters) {
    const auto time =
        member == self ? health.CommitTime(voters, now) : health.CommitTimeUnder(member, now);
    if (!time) continue;
    times_[member].sum += *time;
    ++times_[member].count;
  }
  if (now - *window_ >= kWindow) {
    fit_ = FitMembers(self, zone_of);
    if (fit_.empty()) fit_since_.reset();
    if (!fit_.empty() && !fit_since_) fit_since_ = window_;
    window_.reset();
  }
  if (!fit_since_ || now - *fit_since_ < wait_) return MemberId();
  for (const MemberId member : fit_) {
    if (std::find(ready.begin(), ready.end(), member) == ready.end()) continue;
    fit_.clear();
    fit_since_.reset();
    gave_away_ = now;
    return member;
  }
  return MemberId();
}

}  // namespace borealis::replica
