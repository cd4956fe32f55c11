// Cron schedules in the syntax of Kubernetes' CronJob, evaluated in UTC. Pure: it reads no clock.
//
// A schedule has five fields: minute, hour, day of month, month and day of week. A field is a list
// of `*`, `n` or `n-m`, each with an optional `/step`. Months and weekdays may be given by their
// first three letters, and both 0 and 7 are Sunday. If both day fields are restricted, a day
// matches when either does. @yearly, @annually, @monthly, @weekly, @daily, @midnight and @hourly
// are accepted too.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/base/status.h"

namespace borealis::cron {

// All times are seconds since 1970, and not negative.
class Schedule {
 public:
  // Returns kInvalidArgument, naming the field, for bad syntax and for a schedule that never fires
  // (such as 30 February).
  static Result<Schedule> Parse(std::string_view text);

  // Returns the first scheduled time after `time`.
  int64_t NextAfter(int64_t time) const;

  // Returns the latest scheduled time in (last, now], if there is one. Runs that were missed before
  // it are skipped, however many they are.
  std::optional<int64_t> LatestDue(int64_t last, int64_t now) const;

 private:
  Schedule() = default;
  bool MatchesDay(int64_t days_since_1970) const;
  bool MatchesMinute(int64_t minute_of_day) const;

  // Bit n is set if the value n matches.
  uint64_t minutes_ = 0;
  uint64_t hours_ = 0;
  uint64_t days_ = 0;
  uint64_t months_ = 0;
  uint64_t weekdays_ = 0;
  bool either_day_ = false;
};

}  // namespace borealis::cron
