// A clock for leases, which must end even if the machine is suspended meanwhile.
#pragma once

#include "common/env/clock.h"

namespace borealis::env {

// Returns a clock whose Monotonic() is CLOCK_BOOTTIME, which counts suspension. Its readings must
// not be compared with those of SystemClock(). It lives as long as the program.
const Clock& BootClock();

}  // namespace borealis::env
