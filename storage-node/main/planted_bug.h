// Planted bugs in a real member, which show that ChaosTest can fail (docs/design/planted-bugs.md).
#pragma once

#include <cstdlib>
#include <string>
#include <utility>

#include "common/base/mutant.h"
#include "common/base/test_build.h"
#include "common/obs/log.h"
#include "storage-node/columns/changed_rows.h"

namespace borealis::storage_main {

// Logs the bug that this program carries. The environment variable BOREALIS_PLANTED_BUG chooses one
// of those that are planted at run time. In a build that is shipped, this does nothing.
inline void PlantBug(const obs::Logger& logger) {
  const char* const chosen = kTestBuild ? std::getenv("BOREALIS_PLANTED_BUG") : nullptr;
  if (chosen != nullptr && std::string(chosen) == "columns_miss_deletes") {
    columns::planted_missed_deletes = true;
    logger.Warning("built with a planted bug: columns_miss_deletes");
  }
#if BOREALIS_PLANT_ACK_BEFORE_QUORUM
  logger.Warning("built with a planted bug: ack_before_quorum");
#endif
#ifdef BOREALIS_MUTANTS
  const std::pair<std::string, Mutant> bugs[] = {
      {"acknowledge_before_fsync", Mutant::kAcknowledgeBeforeFsync},
      {"read_index_without_quorum", Mutant::kReadIndexWithoutQuorum},
      {"secondary_key_not_certified", Mutant::kSecondaryKeyNotCertified}};
  for (const auto& [name, mutant] : bugs) {
    if (chosen == nullptr || name != chosen) continue;
    planted_mutant = mutant;
    logger.Warning("built with a planted bug: " + name);
  }
#endif
}

}  // namespace borealis::storage_main
