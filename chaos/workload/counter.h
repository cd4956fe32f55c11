// The Counter workload: clients increment a few hot rows, and are told each new value.
//
// An update that was lost shows as a value that two clients were told, or as a final value that is
// too low. One that was applied twice shows as a final value that is too high.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/workload/client.h"

namespace borealis::chaos {

struct CounterHistory {
  std::vector<int64_t> acknowledged;  // The values that committed increments returned.
  int64_t in_doubt = 0;
};

// Adds what is wrong with the counter's final value to the run and the report.
void CheckCounter(WorkloadRun& run, const std::string& name, CounterHistory history, int64_t value,
                  WorkloadReport* report);

}  // namespace borealis::chaos
