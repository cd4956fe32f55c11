#include "storage-node/replica/horizon.h"

#include <algorithm>

#include "common/base/mutant.h"

namespace borealis::replica {

void HorizonKeeper::OnPromise(Incarnation incarnation, Version version, env::MonotonicTime now) {
  Heard& heard = heard_[incarnation];
  // The last promise counts, because a writer lowers its own when it imports a snapshot that
  // another writer holds. If frames of two connections change places, the horizon only waits a
  // little.
  heard.promise = version;
  heard.at = std::max(heard.at, now);
}

HorizonKeeper::Decision HorizonKeeper::Decide(const std::vector<Incarnation>& live,
                                              Version certified, Version horizon,
                                              env::MonotonicTime now) {
  std::erase_if(heard_, [&](const auto& entry) {
    return !std::binary_search(live.begin(), live.end(), entry.first);
  });
  Decision decision;
  Version least = certified;
  bool all_known = true;
  for (const Incarnation incarnation : live) {
    // Silence counts from when this leader first knew of it.
    Heard& heard = heard_.try_emplace(incarnation, Heard{std::nullopt, now}).first->second;
    const bool silent = silence_max_.count() > 0 && now - heard.at >= silence_max_;
    if (silent) decision.fence.push_back(incarnation);
    all_known &= heard.promise.has_value();
    if (heard.promise.has_value()) least = std::min(least, *heard.promise);
  }
  // Without any writer nobody reads, but nobody promises either: the next one may come at any time.
  if ((all_known || MutantIs(Mutant::kHorizonForgetsWriters)) && !live.empty() && least > horizon)
    decision.propose = least;
  return decision;
}

}  // namespace borealis::replica
