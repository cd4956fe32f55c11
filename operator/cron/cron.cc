#include "operator/cron/cron.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace borealis::cron {
namespace {

constexpr int64_t kMinutesPerDay = 1440;
// Every date occurs in the four years from 1970 on.
constexpr int64_t kDaysOfLeapCycle = 1461;

struct Field {
  const char* name;
  int min;
  int max;
  std::string_view words = {};  // Three letters for each value, from `min` on.
};

constexpr std::array<Field, 5> kFields = {{{"minute", 0, 59},
                                           {"hour", 0, 23},
                                           {"day of month", 1, 31},
                                           {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                                           {"day of week", 0, 7, "sunmontuewedthufrisat"}}};

constexpr std::array<std::pair<std::string_view, std::string_view>, 7> kMacros = {
    {{"@yearly", "0 0 1 1 *"},
     {"@annually", "0 0 1 1 *"},
     {"@monthly", "0 0 1 * *"},
     {"@weekly", "0 0 * * 0"},
     {"@daily", "0 0 * * *"},
     {"@midnight", "0 0 * * *"},
     {"@hourly", "0 * * * *"}}};

bool HasBit(uint64_t bits, int64_t n) {
  return ((bits >> n) & 1) != 0;
}

std::vector<std::string_view> Split(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  for (size_t from = 0; from <= text.size();) {
    const size_t to = std::min(text.find_first_of(separators, from), text.size());
    parts.push_back(text.substr(from, to - from));
    from = to + 1;
  }
  return parts;
}

Result<int> ParseValue(const Field& field, std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  for (size_t at = 0; at < field.words.size(); at += 3) {
    if (field.words.substr(at, 3) == lower) return field.min + static_cast<int>(at / 3);
  }
  int value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || value < field.min ||
      value > field.max) {
    return InvalidArgument(std::string(field.name) + " \"" + std::string(text) + "\" is not from " +
                           std::to_string(field.min) + " to " + std::to_string(field.max));
  }
  return value;
}

// Parses one element of a list.
Result<uint64_t> ParseRange(const Field& field, std::string_view text) {
  const size_t slash = text.find('/');
  const bool stepped = slash != std::string_view::npos;
  int step = 1;
  if (stepped) {
    const std::string name = std::string("step of the ") + field.name;
    ASSIGN_OR_RETURN(step, ParseValue({name.c_str(), 1, field.max + 1}, text.substr(slash + 1)));
  }
  const std::string_view range = text.substr(0, slash);
  int first = field.min;
  int last = field.max;
  if (range != "*" && range != "?") {
    const size_t dash = range.find('-');
    ASSIGN_OR_RETURN(first, ParseValue(field, range.substr(0, dash)));
    if (dash != std::string_view::npos) {
      ASSIGN_OR_RETURN(last, ParseValue(field, range.substr(dash + 1)));
    } else if (!stepped) {
      last = first;
    } else if (&field == &kFields.back()) {
      last = std::max(first, 6);  // "1/2" must not reach the second name of Sunday.
    }
  }
  if (first > last) {
    return InvalidArgument(std::string(field.name) + " \"" + std::string(range) +
                           "\" ends before it starts");
  }
  uint64_t bits = 0;
  for (int value = first; value <= last; value += step) bits |= uint64_t{1} << value;
  return bits;
}

}  // namespace

Result<Schedule> Schedule::Parse(std::string_view text) {
  for (const auto& [macro, expansion] : kMacros) {
    if (text == macro) text = expansion;
  }
  std::vector<std::string_view> words = Split(text, " \t");
  std::erase(words, std::string_view());
  if (words.size() != kFields.size()) {
    return InvalidArgument(
        "a cron schedule has five fields (minute, hour, day of month, month, day of week), such as "
        "\"30 2 * * *\", or is @hourly, @daily, @weekly, @monthly or @yearly");
  }
  std::array<uint64_t, kFields.size()> bits = {};
  for (size_t i = 0; i < kFields.size(); ++i) {
    for (const std::string_view range : Split(words[i], ",")) {
      ASSIGN_OR_RETURN(const uint64_t more, ParseRange(kFields[i], range));
      bits[i] |= more;
    }
  }
  const auto restricted = [](std::string_view word) {
    return word != "*" && word != "?" && word != "*/1";
  };
  Schedule schedule;
  schedule.minutes_ = bits[0];
  schedule.hours_ = bits[1];
  schedule.days_ = bits[2];
  schedule.months_ = bits[3];
  schedule.weekdays_ = bits[4] | (bits[4] >> 7);
  schedule.either_day_ = restricted(words[2]) && restricted(words[4]);
  for (int64_t day = 0; day < kDaysOfLeapCycle; ++day) {
    if (schedule.MatchesDay(day)) return schedule;
  }
  return InvalidArgument("the schedule never fires: none of its months has that day");
}

bool Schedule::MatchesDay(int64_t days_since_1970) const {
  const std::chrono::sys_days day{std::chrono::days(days_since_1970)};
  const std::chrono::year_month_day date(day);
  if (!HasBit(months_, static_cast<unsigned>(date.month()))) return false;
  const bool by_date = HasBit(days_, static_cast<unsigned>(date.day()));
  const bool by_weekday = HasBit(weekdays_, std::chrono::weekday(day).c_encoding());
  return either_day_ ? by_date || by_weekday : by_date && by_weekday;
}

bool Schedule::MatchesMinute(int64_t minute_of_day) const {
  return HasBit(hours_, minute_of_day / 60) && HasBit(minutes_, minute_of_day % 60);
}

// Parse has shown that some day matches, so both searches end within eight years.
int64_t Schedule::NextAfter(int64_t time) const {
  for (int64_t minute = time / 60 + 1;; ++minute) {
    if (!MatchesDay(minute / kMinutesPerDay)) {
      minute += kMinutesPerDay - 1 - minute % kMinutesPerDay;
    } else if (MatchesMinute(minute % kMinutesPerDay)) {
      return minute * 60;
    }
  }
}

std::optional<int64_t> Schedule::LatestDue(int64_t last, int64_t now) const {
  for (int64_t minute = now / 60; minute >= 0 && minute * 60 > last; --minute) {
    if (!MatchesDay(minute / kMinutesPerDay)) {
      minute -= minute % kMinutesPerDay;
    } else if (MatchesMinute(minute % kMinutesPerDay)) {
      return minute * 60;
    }
  }
  return std::nullopt;
}

}  // namespace borealis::cron
