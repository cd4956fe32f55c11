#include "operator/cost/use.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

namespace borealis::cost {
namespace {

// Returns the figures of `use` with their names in the status.
template <typename MaybeConstUse>
auto FiguresOf(MaybeConstUse& use) {
  return std::array{std::pair("writerMillicores", &use.writer.cpu_millicores),
                    std::pair("writerMemoryMiB", &use.writer.memory_mib),
                    std::pair("memberMillicores", &use.member.cpu_millicores),
                    std::pair("memberMemoryMiB", &use.member.memory_mib),
                    std::pair("allWritersMillicores", &use.writers_cpu_millicores),
                    std::pair("allWritersSessionsPercent", &use.writers_sessions_percent)};
}

// Rounds up to one of 16, 24, 32, 48, 64, 96 and so on.
double NextStep(double value) {
  if (!(value > 16)) return 16;
  const double power = std::exp2(std::ceil(std::log2(value)));
  return value <= 0.75 * power ? 0.75 * power : power;
}

// Returns `combine` of each figure of `a` and `b`.
template <typename Combine>
Use CombineUse(Use a, const Use& b, const Combine& combine) {
  const auto into = FiguresOf(a);
  const auto from = FiguresOf(b);
  for (size_t i = 0; i < into.size(); ++i) {
    *into[i].second = combine(*into[i].second, *from[i].second);
  }
  return a;
}

Use HigherUse(const Use& a, const Use& b) {
  Use use = CombineUse(a, b, [](double x, double y) { return std::max(x, NextStep(y)); });
  use.idle = a.idle && b.idle;
  return use;
}

}  // namespace

api::Json UseToJson(const Use& use) {
  api::Json json = {{"idle", use.idle}};
  for (const auto& [name, figure] : FiguresOf(use)) json[name] = std::llround(*figure);
  return json;
}

std::optional<Use> UseFromJson(const api::Json& json) {
  if (!json.is_object()) return std::nullopt;
  Use use;
  use.idle = json.contains("idle") && json["idle"] == true;
  for (const auto& [name, figure] : FiguresOf(use)) {
    if (!json.contains(name) || !json[name].is_number()) return std::nullopt;
    *figure = json[name].get<double>();
  }
  return use;
}

void UseWindow::Observe(const Use& sample, int64_t seconds, int64_t window_seconds) {
  peak_ = HigherUse(peak_, sample);
  if (known_) known_ = HigherUse(*known_, sample);
  observed_seconds_ += seconds;
  if (observed_seconds_ < window_seconds) return;
  // A figure falls only by two steps or more, so that one near a step's edge does not alternate.
  known_ = CombineUse(peak_, known_.value_or(peak_),
                      [](double peak, double known) { return peak <= known / 2 ? peak : known; });
  peak_ = {};
  observed_seconds_ = 0;
}

}  // namespace borealis::cost
