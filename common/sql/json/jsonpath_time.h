// The dates and times that a JSON path's .datetime() method makes of strings.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/sql/json/jsonpath.h"

namespace borealis::sql {

struct PathDatetime {
  bool has_date = false, has_time = false, has_zone = false;
  int64_t date = 0;    // days since 2000-01-01
  int64_t time = 0;    // microseconds since midnight
  int32_t offset = 0;  // seconds east of UTC

  std::string_view TypeName() const;
  std::string ToIsoText() const;
};

// Reads `text` by a to_timestamp template, strictly; without one, as ISO 8601. 22007, 22008, 22031;
// 0A000 for a template with fields other than numbers.
SqlResult<PathDatetime> ParsePathDatetime(std::string_view text,
                                          std::optional<std::string_view> format);
// Returns the order of two values; none if only one has a date. 0A000 if the session's time zone
// is needed and `options` lacks it.
SqlResult<std::optional<int>> ComparePathDatetimes(PathDatetime a, PathDatetime b,
                                                   const JsonPathOptions& options);

}  // namespace borealis::sql
