#include "operator/reconcile/monitoring/rates.h"

namespace borealis::reconcile {
namespace {

constexpr int64_t kRatePeriodSecondsMin = 10;
// A longer one means that another operator led meanwhile, and its average would hide the peaks.
constexpr int64_t kRatePeriodSecondsMax = 300;

struct RateMemory {
  int64_t sampled_at = 0;
  std::map<std::string, nodes::Vitals> samples;
  ClusterRates rates;
};

}  // namespace

const ClusterRates& RatesOf(const Run& run) {
  auto& memory = run.State<RateMemory>();
  const int64_t now = run.context.now(), seconds = now - memory.sampled_at;
  if (seconds >= 0 && seconds < kRatePeriodSecondsMin) return memory.rates;
  const bool usable = seconds > 0 && seconds <= kRatePeriodSecondsMax;
  memory.rates = usable ? ClusterRates{now, seconds, {}} : ClusterRates();
  std::map<std::string, nodes::Vitals> samples;
  for (const auto& [name, pod] : run.pods) {
    const nodes::Beat beat = run.Beat(name);
    if (!IsHeard(beat) || beat.vitals.memory_bytes == 0) continue;  // release 0.1 sends none
    samples[name] = beat.vitals;
    const auto before = memory.samples.find(name);
    if (!usable || before == memory.samples.end()) continue;
    const auto rate = [&](double nodes::Vitals::*counter) {
      return (beat.vitals.*counter - before->second.*counter) / static_cast<double>(seconds);
    };
    const PodRates rates = {rate(&nodes::Vitals::cpu_seconds), rate(&nodes::Vitals::commits),
                            rate(&nodes::Vitals::conflicts),
                            rate(&nodes::Vitals::client_statements)};
    const bool restarted = rates.cpu_cores < 0 || rates.commits < 0 || rates.conflicts < 0 ||
                           rates.client_statements < 0;
    if (!restarted) memory.rates.pods[name] = rates;
  }
  memory.samples = std::move(samples);
  memory.sampled_at = now;
  return memory.rates;
}

}  // namespace borealis::reconcile
