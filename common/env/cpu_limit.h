// Finds out how much of the machine's processors the process may use.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace borealis::env {

// Returns the lowest CPU quota of the process's cgroup and its ancestors in cores, for cgroup v1
// and v2; none if there is no quota. Tests put /proc and /sys under another `root`.
std::optional<double> CgroupCpuLimit(const std::string& root = "");

// Returns the number of processors that the process may be scheduled on.
size_t SchedulableCpus();

}  // namespace borealis::env
