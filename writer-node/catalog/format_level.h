// Refuses what release 0.2 could not read while a cluster may still go back to it.
#pragma once

#include <string>
#include <string_view>

#include "common/sql/error.h"
#include "common/sql/sqlstate.h"
#include "writer-node/storage_client/storage.h"

namespace borealis::catalog {

// Fails with 55000 "cannot <action> until the upgrade is final". May ask the leader.
inline sql::SqlStatus RequireLevel3(storage_client::Storage& storage, std::string_view action) {
  constexpr std::chrono::seconds kTimeout(10);
  SQL_ASSIGN_OR_RETURN_BASE(const uint32_t level, storage.LevelInForce(kTimeout));
  if (level >= wire::kLevel3) return {};
  return sql::SqlStatus(sql::sqlstate::kObjectNotInPrerequisiteState,
                        "cannot " + std::string(action) + " until the upgrade is final")
      .WithDetail("That needs format level 3, and the cluster is at level " +
                  std::to_string(level) + ".")
      .WithHint("Wait for the end of spec.upgrade.soakSeconds, or run borealis-ctl raise-level.");
}

}  // namespace borealis::catalog
