// The running fiber's time slice, for common/env's own sources only.
#pragma once

#include <optional>

#include "common/env/clock.h"

namespace borealis::env {

// When the fiber first called GiveWay() since it was resumed.
inline constinit thread_local std::optional<MonotonicTime> time_slice_began;

}  // namespace borealis::env
