#include "operator/specs/trial.h"

#include <algorithm>
#include <cmath>

namespace borealis::specs {
namespace {

constexpr uint64_t kTrialAttemptsMin = 20;
constexpr uint64_t kTrialErrorsMin = 5;
constexpr double kLatencyNoiseUs = 1000;

double ErrorPercent(const Traffic& traffic) {
  return 100.0 * static_cast<double>(traffic.errors) /
         static_cast<double>(std::max({traffic.statements, traffic.errors, uint64_t{1}}));
}

double MeanMicros(const Traffic& traffic) {
  return static_cast<double>(traffic.statement_us) /
         static_cast<double>(std::max<uint64_t>(traffic.statements, 1));
}

std::string Rounded(double number) {
  return std::to_string(std::llround(number));
}

}  // namespace

Traffic& Traffic::operator+=(const Traffic& more) {
  statements += more.statements;
  statement_us += more.statement_us;
  errors += more.errors;
  return *this;
}

Traffic TrafficSince(const Traffic& before, const Traffic& now) {
  if (now.statements < before.statements || now.statement_us < before.statement_us ||
      now.errors < before.errors) {
    return now;
  }
  return {now.statements - before.statements, now.statement_us - before.statement_us,
          now.errors - before.errors};
}

bool IsEnoughTraffic(const Traffic& traffic) {
  return std::max(traffic.statements, traffic.errors) >= kTrialAttemptsMin;
}

std::optional<std::string> FindHarm(const TrialLimits& limits, const Traffic& trial,
                                    const std::vector<Traffic>& baselines, bool over) {
  double usual_errors = 0, usual_us = 0;
  for (const Traffic& baseline : baselines) {
    if (!IsEnoughTraffic(baseline)) continue;
    usual_errors = std::max(usual_errors, ErrorPercent(baseline));
    usual_us = std::max(usual_us, MeanMicros(baseline));
  }
  if (trial.errors >= kTrialErrorsMin && (over || IsEnoughTraffic(trial)) &&
      ErrorPercent(trial) > usual_errors + limits.error_increase_percent) {
    return Rounded(ErrorPercent(trial)) + "% of its statements failed, against " +
           Rounded(usual_errors) + "% without the change";
  }
  const double allowed_us =
      usual_us * (1 + limits.latency_increase_percent / 100) + kLatencyNoiseUs;
  if (over && usual_us > 0 && IsEnoughTraffic(trial) && MeanMicros(trial) > allowed_us) {
    return "its statements took " + Rounded(MeanMicros(trial)) + " us, against " +
           Rounded(usual_us) + " us without the change";
  }
  return std::nullopt;
}

}  // namespace borealis::specs
