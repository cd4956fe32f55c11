// Measures the throughput, latency and errors of a workload's transactions.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "chaos/sql/connection.h"
#include "common/env/clock.h"

namespace borealis::chaos {

struct LoadFigures {
  uint64_t transactions = 0;  // that succeeded; the latencies are theirs
  double per_second = 0;
  env::Duration mean{}, p50{}, p95{}, p99{};
  std::map<std::string, uint64_t> errors;  // by SQLSTATE, or "connection"
  std::string first_error;
};

// Thread-safe. Its memory does not grow with the number of transactions.
class LoadMeter {
 public:
  // Counts the transactions that end in [from, to). Until it is called none counts.
  void MeasureBetween(env::MonotonicTime from, env::MonotonicTime to);
  void Succeeded(env::MonotonicTime began, env::MonotonicTime ended);
  void Failed(const Answer& answer, env::MonotonicTime ended);
  // `end` is when the load stopped. Percentiles are rounded down to three digits.
  LoadFigures Figures(env::MonotonicTime end) const;

 private:
  mutable std::mutex mu_;
  env::MonotonicTime from_, to_;           // guarded by mu_, as are all that follow
  std::map<int64_t, uint64_t> latencies_;  // counts by microseconds
  env::Duration total_{};
  LoadFigures counted_;
};

}  // namespace borealis::chaos
