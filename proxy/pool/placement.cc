#include "proxy/pool/placement.h"

#include <algorithm>
#include <tuple>

#include "common/base/checksum.h"

namespace borealis::proxy {
namespace {

// So many sessions go to the proxy's own zone before the first goes to another.
constexpr size_t kOtherZoneHandicap = 4;
constexpr size_t kImbalanceDivisor = 8;

size_t Cost(const Candidate& candidate, size_t sessions) {
  return candidate.local ? sessions : 2 * sessions + kOtherZoneHandicap;
}

}  // namespace

std::optional<size_t> ChooseWriter(std::span<const Candidate> candidates) {
  const auto rank = [](const Candidate& c) {
    return std::tuple(!c.has_room, !c.has_room && !c.can_swap, Cost(c, c.sessions), !c.local);
  };
  const auto best = std::ranges::min_element(candidates, {}, rank);
  if (best == candidates.end() || (!best->has_room && !best->can_swap)) return std::nullopt;
  return static_cast<size_t>(best - candidates.begin());
}

uint64_t AffinityWeight(std::string_view key, std::string_view writer) {
  return Hash64(Bytes(writer) + '\0' + Bytes(key));
}

std::optional<Shedding> Rebalance(std::span<const Candidate> candidates) {
  const std::optional<size_t> target = ChooseWriter(candidates);
  if (!target || !candidates[*target].has_room) return std::nullopt;
  const size_t least = Cost(candidates[*target], candidates[*target].sessions);
  // What a session there would cost if it were placed again.
  const auto cost = [](const Candidate& c) { return c.own == 0 ? 0 : Cost(c, c.sessions - 1); };
  const auto busiest = std::ranges::max_element(candidates, {}, cost);
  if (cost(*busiest) <= least + 1 + least / kImbalanceDivisor) return std::nullopt;
  return Shedding{static_cast<size_t>(busiest - candidates.begin()),
                  std::max<size_t>((cost(*busiest) - least) / kImbalanceDivisor, 1)};
}

}  // namespace borealis::proxy
