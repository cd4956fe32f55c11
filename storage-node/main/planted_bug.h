// Planted bugs in a real member, which show that ChaosTest can fail (docs/design/planted-bugs.md).
#pragma once

#include <cstdlib>
#include <string>
#include <utility>

#include "common/base/mutant.h"
#include "common/obs/log.h"

namespace borealis::storage_main {

// Logs the bug that this program carries. In the preset `mutants`, the environment variable
// BOREALIS_PLANTED_BUG chooses it. In a build that is shipped, this does nothing.
inline void PlantBug([[maybe_unused]] const obs::Logger& logger) {
#if BOREALIS_PLANT_ACK_BEFORE_QUORUM
  logger.Warning("built with a planted bug: ack_before_quorum");
#endif
#ifdef BOREALIS_MUTANTS
  const std::pair<std::string, Mutant> bugs[] = {
      {"acknowledge_before_fsync", Mutant::kAcknowledgeBeforeFsync},
      {"read_index_without_quorum", Mutant::kReadIndexWithoutQuorum},
      {"secondary_key_not_certified", Mutant::kSecondaryKeyNotCertified}};
  const char* chosen = std::getenv("BOREALIS_PLANTED_BUG");
  for (const auto& [name, mutant] : bugs) {
    if (chosen == nullptr || name != chosen) continue;
    planted_mutant = mutant;
    logger.Warning("built with a planted bug: " + name);
  }
#endif
}

}  // namespace borealis::storage_main
