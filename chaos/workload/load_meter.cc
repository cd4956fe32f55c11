#include "chaos/workload/load_meter.h"

#include <algorithm>
#include <chrono>

namespace borealis::chaos {

void LoadMeter::MeasureBetween(env::MonotonicTime from, env::MonotonicTime to) {
  const std::lock_guard lock(mu_);
  from_ = from;
  to_ = to;
}

void LoadMeter::Succeeded(env::MonotonicTime began, env::MonotonicTime ended) {
  const env::Duration took = ended - began;
  int64_t unit = 1;
  while (took.count() / unit >= 1000) unit *= 10;
  const std::lock_guard lock(mu_);
  if (ended < from_ || ended >= to_) return;
  ++latencies_[took.count() / unit * unit];
  ++counted_.transactions;
  total_ += took;
}

void LoadMeter::Failed(const Answer& answer, env::MonotonicTime ended) {
  constexpr size_t kMessageBytesMax = 300;
  const std::lock_guard lock(mu_);
  if (ended < from_ || ended >= to_) return;
  const std::string code = answer.sqlstate.empty() ? "connection" : answer.sqlstate;
  if (counted_.errors.empty()) {
    counted_.first_error = code + " " + answer.message.substr(0, kMessageBytesMax);
  }
  ++counted_.errors[code];
}

LoadFigures LoadMeter::Figures(env::MonotonicTime end) const {
  const std::lock_guard lock(mu_);
  LoadFigures figures = counted_;
  const std::chrono::duration<double> measured = std::min(end, to_) - from_;
  if (figures.transactions == 0 || measured.count() <= 0) return figures;
  figures.per_second = static_cast<double>(figures.transactions) / measured.count();
  figures.mean = total_ / static_cast<int64_t>(figures.transactions);
  const auto percentile = [&](uint64_t percent) {
    uint64_t seen = 0;
    for (const auto& [micros, count] : latencies_) {
      seen += count;
      if (100 * seen >= percent * figures.transactions) return env::Duration(micros);
    }
    return env::Duration();
  };
  figures.p50 = percentile(50);
  figures.p95 = percentile(95);
  figures.p99 = percentile(99);
  return figures;
}

}  // namespace borealis::chaos
