// Time zones given by a POSIX TZ specification (appendix B.5 of PostgreSQL's manual).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/sql/datetime/time_zone.h"

namespace borealis::sql::datetime {

struct PosixZone {
  // When daylight saving time begins or ends in each year.
  struct Transition {
    enum class Form : uint8_t { kWeekOfMonth, kDayWithoutLeap, kDayFromZero };
    Form form = Form::kWeekOfMonth;
    int month = 0;
    int week = 0;  // 5 is the last
    int day = 0;
    int32_t time = 2 * 3600;

    int64_t LocalSeconds(int64_t year) const;
  };

  // Requires upper case. A specification with daylight saving time but no rules gets those of the
  // United States.
  static std::optional<PosixZone> Parse(std::string_view text);

  ZoneOffset At(int64_t utc) const;

  std::string standard_name;
  std::string daylight_name;  // empty if the offset is constant
  int32_t standard_offset = 0;
  int32_t daylight_offset = 0;
  Transition start;
  Transition end;
};

}  // namespace borealis::sql::datetime
