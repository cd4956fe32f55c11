// Says whether this build has the faults that tests turn on by a flag or a setting.
// docs/design/planted-bugs.md.
#pragma once

namespace borealis {

// A shipped program accepts those flags and settings, but has no code for them.
#ifdef BOREALIS_SHIPPED
inline constexpr bool kTestBuild = false;
#else
inline constexpr bool kTestBuild = true;
#endif

}  // namespace borealis
