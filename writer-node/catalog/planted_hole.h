// Holes in the checks of rights, which tests turn on to show that they would find one
// (docs/design/planted-bugs.md). A shipped program has no code for them.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/base/test_build.h"

namespace borealis::catalog {

enum class Hole : uint8_t { kNone, kMaintenanceAsCaller, kUnconfinedCode, kDroppedTableReadable };

// Set once, before any session starts.
inline Hole planted_hole = Hole::kNone;

inline bool HoleIs(Hole hole) {
  return kTestBuild && planted_hole == hole;
}

// Returns kNone for an unknown name.
inline Hole HoleNamed(std::string_view name) {
  if (name == "maintenance_as_caller") return Hole::kMaintenanceAsCaller;
  if (name == "unconfined_code") return Hole::kUnconfinedCode;
  return name == "dropped_table_readable" ? Hole::kDroppedTableReadable : Hole::kNone;
}

}  // namespace borealis::catalog
