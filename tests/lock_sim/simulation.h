// Runs the shipped arbiter, lock clients and certifier under faults, in virtual time.
// docs/design/simulator.md, "Row and table locks".
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "common/wire/lock_messages.h"

namespace borealis::lock_sim {

struct Outcome {
  std::string report;  // the check that failed; empty if none did
  uint64_t commits = 0;
  uint64_t deadlocks = 0;
  uint64_t failovers = 0;
  uint64_t expulsions = 0;
  std::map<wire::LockMessageType, uint64_t> messages;
};

Outcome Simulate(uint64_t seed);

}  // namespace borealis::lock_sim
