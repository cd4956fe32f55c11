#include "common/env/cpu_limit.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "common/env/kernel_files.h"

namespace borealis::env {

// Without a quota, v2 has "max" in its place and v1 has -1.
std::optional<double> CgroupCpuLimit(const std::string& root) {
  std::optional<double> lowest;
  for (const CgroupDirectory& cgroup : CgroupDirectories(root, "cpu")) {
    const auto read = [&cgroup](const char* name) {
      return ReadKernelFile(JoinPath(cgroup.path, name));
    };
    std::istringstream text(cgroup.v2 ? read("cpu.max")
                                      : read("cpu.cfs_quota_us") + " " + read("cpu.cfs_period_us"));
    double quota = 0;
    double period = 0;
    if (!(text >> quota >> period) || quota <= 0 || period <= 0) continue;
    lowest = std::min(quota / period, lowest.value_or(quota / period));
  }
  return lowest;
}

size_t SchedulableCpus() {
  cpu_set_t set;
  CPU_ZERO(&set);
  if (sched_getaffinity(0, sizeof(set), &set) == 0) return static_cast<size_t>(CPU_COUNT(&set));
  return static_cast<size_t>(std::max(sysconf(_SC_NPROCESSORS_ONLN), 1L));
}

}  // namespace borealis::env
