// Levels of the state machine's behaviour (docs/design/versions.md). A program writes and sends
// only what the level in force allows, and reads all earlier forms.
#pragma once

#include <cstdint>

namespace borealis::wire {

inline constexpr uint32_t kLevel1 = 1;  // release 0.1
inline constexpr uint32_t kLevel2 = 2;  // release 0.2
inline constexpr uint32_t kLevel3 = 3;  // release 0.3
// The highest level that this program knows.
inline constexpr uint32_t kLevelMax = kLevel3;

}  // namespace borealis::wire
