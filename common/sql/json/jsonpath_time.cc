#include "common/sql/json/jsonpath_time.h"

#include <algorithm>
#include <cstdio>

#include "common/sql/io.h"

namespace borealis::sql {
namespace {

enum class PathField : uint8_t {
  kYear,
  kMonth,
  kDay,
  kHour,
  kMinute,
  kSecond,
  kFraction,
  kZoneHour,
  kZoneMinute
};

struct PathFieldPattern {
  std::string_view name;
  PathField field;
  size_t digits;
  int64_t max;
};

constexpr PathFieldPattern kPathFieldPatterns[] = {
    {"YYYY", PathField::kYear, 4, 5874897}, {"MM", PathField::kMonth, 2, 12},
    {"DD", PathField::kDay, 2, 31},         {"HH24", PathField::kHour, 2, 23},
    {"MI", PathField::kMinute, 2, 59},      {"SS", PathField::kSecond, 2, 59},
    {"MS", PathField::kFraction, 3, 999},   {"US", PathField::kFraction, 6, 999999},
    {"TZH", PathField::kZoneHour, 2, 15},   {"TZM", PathField::kZoneMinute, 2, 59},
};

const PathFieldPattern* PatternAt(std::string_view format) {
  for (const PathFieldPattern& pattern : kPathFieldPatterns) {
    const std::string_view start = format.substr(0, pattern.name.size());
    const auto same = [](char a, char b) { return (a >= 'a' && a <= 'z' ? a - 32 : a) == b; };
    if (std::equal(start.begin(), start.end(), pattern.name.begin(), pattern.name.end(), same)) {
      return &pattern;
    }
  }
  return nullptr;
}

class PathDatetimeReader {
 public:
  explicit PathDatetimeReader(std::string_view text) : text_(text), rest_(text) {}

  SqlResult<PathDatetime> Read(std::string_view format) {
    for (bool quoted = false; !format.empty();) {
      const PathFieldPattern* pattern = quoted ? nullptr : PatternAt(format);
      const char c = format[0];
      format.remove_prefix(pattern != nullptr ? pattern->name.size() : 1);
      if (pattern != nullptr) {
        SQL_RETURN_IF_ERROR(ReadField(*pattern, PatternAt(format) != nullptr));
      } else if (c == '"') {
        quoted = !quoted;
      } else {
        SQL_RETURN_IF_ERROR(ReadLiteral(c, quoted));
      }
    }
    if (rest_.find_first_not_of(' ') != std::string_view::npos) {
      return BadFormat("trailing characters remain in input string after datetime format");
    }
    return Finish();
  }

 private:
  static SqlStatus BadFormat(std::string message) { return {"22007", std::move(message)}; }
  static SqlStatus TooShort() { return BadFormat("input string is too short for datetime format"); }
  SqlStatus OutOfRange() const {
    return {"22008", "date/time field value out of range: \"" + std::string(text_) + "\""};
  }
  int64_t& Field(PathField field) { return fields_[static_cast<size_t>(field)]; }

  SqlStatus ReadLiteral(char c, bool quoted) {
    const std::string shown = "\"" + (c > 0 ? std::string(1, c) : "?") + "\"";
    if (!quoted && std::string_view("-./,':; ").find(c) == std::string_view::npos) {
      if (std::string_view("ABCDFHIJMOPQRSTWYbcdfhijmopqrstwy").find(c) != std::string_view::npos) {
        return FeatureNotSupported("the template pattern at " + shown + " in .datetime()");
      }
      return BadFormat("invalid datetime format separator: " + shown);
    }
    if (rest_.empty()) return TooShort();
    if (rest_[0] != c) {
      return BadFormat((quoted ? "unmatched format character " : "unmatched format separator ") +
                       shown);
    }
    rest_.remove_prefix(1);
    return {};
  }

  // A field that touches the next one has a fixed width.
  SqlStatus ReadField(const PathFieldPattern& pattern, bool fixed_width) {
    while (rest_.starts_with(' ')) rest_.remove_prefix(1);
    if (rest_.empty()) return TooShort();
    if (pattern.field == PathField::kZoneHour && (rest_[0] == '+' || rest_[0] == '-')) {
      west_ = rest_[0] == '-';
      rest_.remove_prefix(1);
    }
    size_t length = std::min(rest_.find_first_not_of("0123456789"), rest_.size());
    if (fixed_width) length = std::min(length, pattern.digits);
    if (length == 0) {
      return BadFormat("invalid value \"" + std::string(ClipUtf8(rest_, pattern.digits)) +
                       "\" for \"" + std::string(pattern.name) + "\"")
          .WithDetail("Value must be an integer.");
    }
    int64_t value = 0;
    for (const char digit : rest_.substr(0, length)) {
      value = value * 10 + (digit - '0');
      if (value > pattern.max) return OutOfRange();
    }
    rest_.remove_prefix(length);
    if (pattern.field == PathField::kFraction) {
      if (length > pattern.digits) return OutOfRange();
      for (; length < 6; ++length) value *= 10;
    }
    Field(pattern.field) = value;
    (pattern.field <= PathField::kDay        ? result_.has_date
     : pattern.field <= PathField::kFraction ? result_.has_time
                                             : result_.has_zone) = true;
    return {};
  }

  SqlResult<PathDatetime> Finish() {
    if (result_.has_zone && !result_.has_time) {
      return BadFormat("datetime format is zoned but not timed");
    }
    if (!result_.has_date && !result_.has_time) {
      return BadFormat("datetime format is not dated and not timed");
    }
    const int64_t minutes = Field(PathField::kHour) * 60 + Field(PathField::kMinute);
    result_.time =
        (minutes * 60 + Field(PathField::kSecond)) * kMicrosPerSecond + Field(PathField::kFraction);
    const int64_t zone = Field(PathField::kZoneHour) * 60 + Field(PathField::kZoneMinute);
    result_.offset = static_cast<int32_t>(west_ ? -60 * zone : 60 * zone);
    if (!result_.has_date) return result_;
    const int month = std::max(1, static_cast<int>(Field(PathField::kMonth)));
    const int day = std::max(1, static_cast<int>(Field(PathField::kDay)));
    result_.date = DaysFromCivil(Field(PathField::kYear), month, day);
    if (CivilOfDate(result_.date).day != day) return OutOfRange();
    if (result_.has_time && result_.date > kTimestampMax / kMicrosPerDay) return OutOfRange();
    return result_;
  }

  std::string_view text_, rest_;
  int64_t fields_[9] = {};
  bool west_ = false;
  PathDatetime result_;
};

}  // namespace

std::string_view PathDatetime::TypeName() const {
  if (!has_time) return "date";
  if (has_date) return has_zone ? "timestamp with time zone" : "timestamp without time zone";
  return has_zone ? "time with time zone" : "time without time zone";
}

std::string PathDatetime::ToIsoText() const {
  const CivilTime t = has_time ? ToCivil(date * kMicrosPerDay + time) : CivilOfDate(date);
  char buffer[96];
  std::string text;
  if (has_date) {
    std::snprintf(buffer, sizeof(buffer), "%04d-%02d-%02d%s",
                  static_cast<int>(t.year > 0 ? t.year : 1 - t.year), t.month, t.day,
                  has_time ? "T" : "");
    text += buffer;
  }
  if (has_time) {
    std::snprintf(buffer, sizeof(buffer), "%02d:%02d:%02d.%06d", t.hour, t.minute, t.second,
                  t.micros);
    text += buffer;
    text.erase(text.find_last_not_of('0') + 1);
    if (text.back() == '.') text.pop_back();
  }
  if (has_zone) {
    const int minutes = std::abs(offset) / 60;
    std::snprintf(buffer, sizeof(buffer), "%c%02d:%02d", offset < 0 ? '-' : '+', minutes / 60,
                  minutes % 60);
    text += buffer;
  }
  return has_date && t.year <= 0 ? text + " BC" : text;
}

SqlResult<PathDatetime> ParsePathDatetime(std::string_view text,
                                          std::optional<std::string_view> format) {
  if (format) return PathDatetimeReader(text).Read(*format);
  if (auto date = PathDatetimeReader(text).Read("YYYY-MM-DD"); date.ok()) return date;
  for (const char* day : {"", "YYYY-MM-DD ", "YYYY-MM-DD\"T\""}) {
    for (const char* time : {"HH24:MI:SS", "HH24:MI:SS.US"}) {
      for (const char* zone : {"", "TZH", "TZH:TZM"}) {
        auto value = PathDatetimeReader(text).Read(std::string(day) + time + zone);
        if (value.ok()) return value;
      }
    }
  }
  return SqlStatus("22031", "datetime format is not recognized: \"" + std::string(text) + "\"")
      .WithHint("Use a datetime template argument to specify the input data format.");
}

SqlResult<std::optional<int>> ComparePathDatetimes(PathDatetime a, PathDatetime b,
                                                   const JsonPathOptions& options) {
  if (a.has_date != b.has_date) return std::optional<int>();
  if (a.has_zone != b.has_zone) {
    PathDatetime& bare = a.has_zone ? b : a;
    if (!options.zone_offset) {
      const char* cast = !bare.has_date  ? "time to timetz"
                         : bare.has_time ? "timestamp to timestamptz"
                                         : "date to timestamptz";
      return SqlStatus("0A000", std::string("cannot convert value from ") + cast +
                                    " without time zone usage")
          .WithHint("Use *_tz() function for time zone support.");
    }
    // A date beyond all timestamps is greater than any, whatever its offset.
    const int64_t local =
        std::min(bare.date, kTimestampMax / kMicrosPerDay) * kMicrosPerDay + bare.time;
    bare.offset = options.zone_offset(bare.has_date ? std::optional(local) : std::nullopt);
  }
  // Times of day that are the same instant are told apart by their zones; timestamps are not.
  const auto key = [](const PathDatetime& v) {
    return std::pair(__int128{v.date} * kMicrosPerDay + v.time - v.offset * kMicrosPerSecond,
                     v.has_date ? 0 : -v.offset);
  };
  return std::optional<int>(key(a) < key(b) ? -1 : key(b) < key(a) ? 1 : 0);
}

}  // namespace borealis::sql
