// Chooses writers for sessions. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace borealis::proxy {

// A writer that could take the session.
struct Candidate {
  bool local = true;      // in the proxy's zone
  size_t sessions = 0;    // of everybody
  size_t own = 0;         // of this proxy
  bool has_room = true;   // for one more of this proxy
  bool can_swap = false;  // it has room once an idle session of this proxy has left
};

// Returns the index of the least loaded candidate with room, or else of one that can swap. A
// session in another zone counts double, so the proxy's own zone is preferred until it is much
// busier.
std::optional<size_t> ChooseWriter(std::span<const Candidate> candidates);

// Sessions with an affinity key belong on the writer for which this is highest (rendezvous
// hashing). So all proxies agree, and a writer that comes or goes moves only its own share of the
// keys.
uint64_t AffinityWeight(std::string_view key, std::string_view writer);

struct Shedding {
  size_t from = 0;  // index of the candidate
  size_t sessions = 0;
};
// Returns how many sessions should leave the busiest candidate now, if ChooseWriter() would clearly
// rather put them elsewhere. It is a fraction of the excess, as other proxies decide the same.
std::optional<Shedding> Rebalance(std::span<const Candidate> candidates);

}  // namespace borealis::proxy
