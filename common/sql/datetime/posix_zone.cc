#include "common/sql/datetime/posix_zone.h"

#include "common/sql/datetime/calendar.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql::datetime {
namespace {

// Each method consumes its part of the specification, and returns false if it is malformed.
class PosixReader {
 public:
  explicit PosixReader(std::string_view text) : rest_(text) {}

  bool done() const { return rest_.empty(); }
  bool Peek(char c) const { return rest_.starts_with(c); }
  bool Take(char c) {
    if (!Peek(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  bool Name(std::string* out) {
    const bool quoted = Take('<');
    const size_t end = rest_.find_first_of(quoted ? ">" : "0123456789,+-");
    *out = rest_.substr(0, end);
    rest_.remove_prefix(out->size());
    return !quoted || Take('>');
  }

  bool Time(int32_t* out) {
    const bool negative = Take('-');
    if (!negative) Take('+');
    int hours = 0, minutes = 0, seconds = 0;
    if (!Number(0, 167, &hours)) return false;
    if (Take(':') && (!Number(0, 59, &minutes) || (Take(':') && !Number(0, 60, &seconds)))) {
      return false;
    }
    *out = (hours * 3600 + minutes * 60 + seconds) * (negative ? -1 : 1);
    return true;
  }

  // POSIX counts offsets westward.
  bool Offset(int32_t* out) {
    if (!Time(out)) return false;
    *out = -*out;
    return true;
  }

  bool Rule(PosixZone::Transition* out) {
    using Form = PosixZone::Transition::Form;
    if (!Take(',')) return false;
    bool valid = false;
    if (Take('M')) {
      valid = Number(1, 12, &out->month) && Take('.') && Number(1, 5, &out->week) && Take('.') &&
              Number(0, 6, &out->day);
    } else if (Take('J')) {
      out->form = Form::kDayWithoutLeap;
      valid = Number(1, 365, &out->day);
    } else {
      out->form = Form::kDayFromZero;
      valid = Number(0, 365, &out->day);
    }
    return valid && (!Take('/') || Time(&out->time));
  }

 private:
  bool Number(int min, int max, int* out) {
    if (done() || !ascii::IsDigit(rest_[0])) return false;
    for (*out = 0; !done() && ascii::IsDigit(rest_[0]); rest_.remove_prefix(1)) {
      *out = *out * 10 + (rest_[0] - '0');
      if (*out > max) return false;
    }
    return *out >= min;
  }

  std::string_view rest_;
};

}  // namespace

int64_t PosixZone::Transition::LocalSeconds(int64_t year) const {
  int64_t date = DaysFromCivil(year, 1, 1) + day;
  if (form == Form::kDayWithoutLeap) {
    if (day < 60 || !IsLeapYear(year)) --date;
  } else if (form == Form::kWeekOfMonth) {
    const int64_t first = DaysFromCivil(year, month, 1);
    date = first + FloorMod(day - Weekday(first), 7) + int64_t{7} * (week - 1);
    if (date >= first + MonthLength(year, month)) date -= 7;
  }
  return date * kSecondsPerDay + time;
}

std::optional<PosixZone> PosixZone::Parse(std::string_view text) {
  PosixReader in(text);
  PosixZone zone;
  if (!in.Name(&zone.standard_name) || !in.Offset(&zone.standard_offset)) return std::nullopt;
  if (in.done()) return zone;
  if (!in.Name(&zone.daylight_name) || zone.daylight_name.empty()) return std::nullopt;
  zone.daylight_offset = zone.standard_offset + 3600;
  if (!in.done() && !in.Peek(',') && !in.Offset(&zone.daylight_offset)) return std::nullopt;
  if (in.done()) in = PosixReader(",M3.2.0,M11.1.0");
  if (!in.Rule(&zone.start) || !in.Rule(&zone.end) || !in.done()) return std::nullopt;
  return zone;
}

ZoneOffset PosixZone::At(int64_t utc) const {
  if (!daylight_name.empty()) {
    const int64_t year = CivilOfDate(FloorDiv(utc + standard_offset, kSecondsPerDay)).year;
    const int64_t from = start.LocalSeconds(year) - standard_offset;
    const int64_t to = end.LocalSeconds(year) - daylight_offset;
    // In the southern hemisphere, summer spans the turn of the year.
    if (from <= to ? utc >= from && utc < to : utc >= from || utc < to) {
      return {daylight_offset, true, daylight_name};
    }
  }
  return {standard_offset, false, standard_name};
}

}  // namespace borealis::sql::datetime
