#include "operator/reconcile/cluster/window.h"

#include <algorithm>
#include <cstdlib>
#include <string>

namespace borealis::reconcile {

int64_t NextWindow(const api::Cluster& cluster, int64_t now) {
  constexpr int64_t kDay = 86400;
  constexpr const char* kWeekdays[] = {"Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"};  // 1970
  const api::Json& windows = cluster.At("/maintenanceWindows");
  if (windows.empty()) return now;
  int64_t first = INT64_MAX;
  for (const api::Json& window : windows) {
    const std::string start = window["start"];
    const int64_t minute = std::strtoll(start.c_str(), nullptr, 10) * 60 +
                           std::strtoll(start.c_str() + start.find(':') + 1, nullptr, 10);
    const auto days = window.value("days", std::vector<std::string>());
    // Yesterday's window may still be open.
    for (int64_t day = std::max<int64_t>(0, now / kDay - 1); day <= now / kDay + 7; ++day) {
      if (!days.empty() && std::count(days.begin(), days.end(), kWeekdays[day % 7]) == 0) continue;
      const int64_t opens = day * kDay + minute * 60;
      if (now < opens + window["durationMinutes"].get<int64_t>() * 60) {
        first = std::min(first, std::max(now, opens));
      }
    }
  }
  return first;
}

}  // namespace borealis::reconcile
