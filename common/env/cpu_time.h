// Measures the CPU time that this process has used.
#pragma once

#include "common/env/clock.h"

namespace borealis::env {

// Returns the user and system time of all threads since the process started.
Duration ProcessCpuTime();

}  // namespace borealis::env
