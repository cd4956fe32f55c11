#include "common/sql/datetime/settings.h"

#include <cmath>
#include <cstdlib>
#include <optional>

#include "common/sql/io.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql {
namespace {

constexpr std::string_view kIntervalStyleNames[] = {"postgres", "postgres_verbose", "sql_standard",
                                                    "iso_8601"};

SqlStatus InvalidSetting(std::string_view name, std::string_view text) {
  return SqlStatus("22023", "invalid value for parameter \"" + std::string(name) + "\": \"" +
                                std::string(text) + "\"");
}

SqlResult<TimeZone> ZoneOfSeconds(double seconds, std::string_view text) {
  if (std::fabs(seconds) < 168 * 3600) return TimeZone::Fixed(static_cast<int32_t>(seconds));
  return InvalidSetting("TimeZone", text).WithDetail("UTC timezone offset is out of range.");
}

SqlResult<TimeZone> ZoneOfInterval(std::string_view literal, std::string_view text) {
  if (literal.size() < 2 || literal.front() != '\'' || literal.back() != '\'') {
    return InvalidSetting("TimeZone", text);
  }
  SQL_ASSIGN_OR_RETURN(const Datum value,
                       TextInput({oid::kInterval, -1}, literal.substr(1, literal.size() - 2)));
  const Interval interval = ToInterval(value);
  if (interval.months != 0 || interval.days != 0) {
    return InvalidSetting("TimeZone", text)
        .WithDetail(interval.months != 0 ? "Cannot specify months in time zone interval."
                                         : "Cannot specify days in time zone interval.");
  }
  return ZoneOfSeconds(static_cast<double>(interval.micros) / 1e6, text);
}

std::optional<DateFormat> DateFormatNamed(std::string_view word) {
  if (word == "iso") return DateFormat::kIso;
  if (word == "sql") return DateFormat::kSql;
  if (word == "german") return DateFormat::kGerman;
  if (word.starts_with("postgres")) return DateFormat::kPostgres;
  return std::nullopt;
}

std::optional<DateOrder> DateOrderNamed(std::string_view word) {
  if (word == "ymd") return DateOrder::kYmd;
  if (word == "dmy" || word.starts_with("euro")) return DateOrder::kDmy;
  if (word == "mdy" || word == "us" || word.starts_with("noneuro")) return DateOrder::kMdy;
  return std::nullopt;
}

}  // namespace

const DateTimeSettings& DefaultDateTimeSettings() {
  static const DateTimeSettings kDefaults{};
  return kDefaults;
}

SqlResult<TimeZone> ParseTimeZoneSetting(std::string_view text) {
  if (ascii::EqualsIgnoringCase(text.substr(0, 8), "interval")) {
    return ZoneOfInterval(ascii::Trim(text.substr(8)), text);
  }
  const std::string terminated(text);
  char* end = nullptr;
  const double hours = std::strtod(terminated.c_str(), &end);
  if (!text.empty() && *end == '\0') return ZoneOfSeconds(hours * 3600, text);
  if (std::optional<TimeZone> zone = TimeZone::Find(text)) return std::move(*zone);
  return InvalidSetting("TimeZone", text);
}

SqlResult<DateStyle> ParseDateStyle(std::string_view text, DateStyle current, DateStyle reset) {
  std::optional<DateFormat> format;
  std::optional<DateOrder> order;
  bool conflict = false;
  if (ascii::Trim(text).empty()) return current;
  for (size_t at = 0; at <= text.size();) {
    const size_t end = std::min(text.find(',', at), text.size());
    std::string word = ascii::Lower(ascii::Trim(text.substr(at, end - at)));
    at = end + 1;
    if (word.size() > 2 && word.front() == '"' && word.back() == '"') {
      word = word.substr(1, word.size() - 2);
    }
    if (word.empty() || word.find(' ') != std::string::npos) {
      return InvalidSetting("DateStyle", text).WithDetail("List syntax is invalid.");
    }
    if (const std::optional<DateFormat> named_format = DateFormatNamed(word)) {
      conflict |= format && format != named_format;
      format = named_format;
      if (format == DateFormat::kGerman) current.order = DateOrder::kDmy;
    } else if (const std::optional<DateOrder> named_order = DateOrderNamed(word)) {
      conflict |= order && order != named_order;
      order = named_order;
    } else if (word == "default") {
      current = reset;
    } else {
      return InvalidSetting("DateStyle", text)
          .WithDetail("Unrecognized key word: \"" + word + "\".");
    }
  }
  if (conflict) {
    return InvalidSetting("DateStyle", text)
        .WithDetail("Conflicting \"datestyle\" specifications.");
  }
  return DateStyle{format.value_or(current.format), order.value_or(current.order)};
}

SqlResult<IntervalStyle> ParseIntervalStyle(std::string_view text) {
  for (size_t i = 0; i < std::size(kIntervalStyleNames); ++i) {
    if (ascii::EqualsIgnoringCase(text, kIntervalStyleNames[i])) {
      return static_cast<IntervalStyle>(i);
    }
  }
  return InvalidSetting("IntervalStyle", text)
      .WithHint("Available values: postgres, postgres_verbose, sql_standard, iso_8601.");
}

std::string DateStyleName(DateStyle style) {
  static constexpr const char* kFormats[] = {"ISO", "SQL", "Postgres", "German"};
  static constexpr const char* kOrders[] = {", MDY", ", DMY", ", YMD"};
  return std::string(kFormats[static_cast<size_t>(style.format)]) +
         kOrders[static_cast<size_t>(style.order)];
}

std::string_view IntervalStyleName(IntervalStyle style) {
  return kIntervalStyleNames[static_cast<size_t>(style)];
}

}  // namespace borealis::sql
