#include <cctz/time_zone.h>

#include "backup/object_store/object_store.h"

namespace borealis::backup {

Result<env::WallTime> ParseWallTime(const std::string& text) {
  for (const char* format : {"%Y-%m-%dT%H:%M:%E*S%Ez", "%Y-%m-%d %H:%M:%E*S%Ez"}) {
    cctz::time_point<cctz::seconds> seconds;
    cctz::time_point<env::Duration> time;
    // The first pass rejects years whose microseconds would overflow.
    if (!cctz::parse(format, text, cctz::utc_time_zone(), &seconds)) continue;
    const int64_t unix_seconds = seconds.time_since_epoch().count();
    if (unix_seconds <= 0 || unix_seconds > int64_t{1} << 40) break;
    if (cctz::parse(format, text, cctz::utc_time_zone(), &time)) {
      return env::WallTime(time.time_since_epoch());
    }
  }
  return InvalidArgument("\"" + text + "\" is not a time like 2026-05-01T12:30:00Z");
}

}  // namespace borealis::backup
