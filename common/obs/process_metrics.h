// Exposes what the process uses of the machine.
#pragma once

#include "common/obs/metrics.h"

namespace borealis::obs {

inline constexpr char kProcessCpuSeconds[] = "borealis_process_cpu_seconds";
inline constexpr char kProcessMemoryBytes[] = "borealis_process_memory_bytes";
inline constexpr char kProcessMemoryLimitBytes[] = "borealis_process_memory_limit_bytes";

// Adds the metrics above. Call it once for a registry; they may be read on any thread.
void RegisterProcessMetrics(Registry& registry);

}  // namespace borealis::obs
