#include "common/obs/process_metrics.h"

#include <chrono>

#include "common/env/cpu_time.h"
#include "common/env/memory.h"

namespace borealis::obs {

void RegisterProcessMetrics(Registry& registry) {
  registry.AddCallback(kProcessCpuSeconds, "User and system time since the start.", {},
                       [] { return std::chrono::duration<double>(env::ProcessCpuTime()).count(); });
  registry.AddCallback(kProcessMemoryBytes, "Resident memory without the pages of files.", {}, [] {
    return static_cast<double>(env::ResidentMemory(env::SystemClock()).Bytes());
  });
  registry.AddGauge(kProcessMemoryLimitBytes, "The container's memory limit; 0 if it has none.")
      .Set(static_cast<double>(env::CgroupMemoryLimit().value_or(0)));
}

}  // namespace borealis::obs
