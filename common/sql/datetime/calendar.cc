// Defines the calendar and interval primitives that io.h declares.
#include "common/sql/datetime/calendar.h"

#include <cstring>

#include "common/sql/datetime/values.h"

namespace borealis::sql {
namespace {

constexpr int64_t kDaysTo2000 = 10957;  // from 1970-01-01

}  // namespace

int64_t DaysFromCivil(int64_t year, int month, int day) {
  // Howard Hinnant, "chrono-Compatible Low-Level Date Algorithms".
  year -= month <= 2;
  const int64_t era = datetime::FloorDiv(year, 400);
  const int64_t yoe = year - era * 400;
  const int64_t doy = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1;
  const int64_t doe = yoe * 365 + yoe / 4 - yoe / 100 + doy;
  return era * 146097 + doe - 719468 - kDaysTo2000;
}

CivilTime CivilOfDate(int64_t date) {
  CivilTime out;
  const int64_t z = date + kDaysTo2000 + 719468;
  const int64_t era = datetime::FloorDiv(z, 146097);
  const int64_t doe = z - era * 146097;
  const int64_t yoe = (doe - doe / 1460 + doe / 36524 - doe / 146096) / 365;
  const int64_t doy = doe - (365 * yoe + yoe / 4 - yoe / 100);
  const int64_t mp = (5 * doy + 2) / 153;
  out.day = static_cast<int>(doy - (153 * mp + 2) / 5 + 1);
  out.month = static_cast<int>(mp < 10 ? mp + 3 : mp - 9);
  out.year = yoe + era * 400 + (out.month <= 2 ? 1 : 0);
  return out;
}

CivilTime ToCivil(int64_t timestamp) {
  const int64_t days = datetime::FloorDiv(timestamp, kMicrosPerDay);
  CivilTime out = CivilOfDate(days);
  int64_t rest = timestamp - days * kMicrosPerDay;
  out.micros = static_cast<int>(rest % kMicrosPerSecond);
  rest /= kMicrosPerSecond;
  out.second = static_cast<int>(rest % 60);
  out.minute = static_cast<int>(rest / 60 % 60);
  out.hour = static_cast<int>(rest / 3600);
  return out;
}

int64_t FromCivil(const CivilTime& c) {
  return DaysFromCivil(c.year, c.month, c.day) * kMicrosPerDay +
         ((c.hour * 60LL + c.minute) * 60 + c.second) * kMicrosPerSecond + c.micros;
}

SqlResult<int64_t> CheckDate(int64_t date) {
  if (IsInfiniteDate(date) || (date >= kDateMin && date <= kDateMax)) return date;
  return SqlStatus("22008", "date out of range");
}

SqlResult<int64_t> CheckTimestamp(int64_t t) {
  if (IsInfinite(t) || (t >= kTimestampMin && t <= kTimestampMax)) return t;
  return SqlStatus("22008", "timestamp out of range");
}

SqlResult<int64_t> DateToTimestamp(int64_t date) {
  if (IsInfiniteDate(date)) return date > 0 ? kTimestampInfinity : kTimestampMinusInfinity;
  if (date < kDateMin || date > kTimestampMax / kMicrosPerDay) {
    return SqlStatus("22008", "date out of range for timestamp");
  }
  return date * kMicrosPerDay;
}

Datum IntervalDatum(const Interval& v) {
  char raw[16];
  std::memcpy(raw, &v.micros, 8);
  std::memcpy(raw + 8, &v.days, 4);
  std::memcpy(raw + 12, &v.months, 4);
  return Datum::EncodedInterval({raw, 16});
}

Interval ToInterval(const Datum& d) {
  Interval v;
  const std::string_view raw = d.encoded_interval();
  BOREALIS_CHECK(raw.size() == 16);
  std::memcpy(&v.micros, raw.data(), 8);
  std::memcpy(&v.days, raw.data() + 8, 4);
  std::memcpy(&v.months, raw.data() + 12, 4);
  return v;
}

bool Negate(Interval* v) {
  if (v->micros == INT64_MIN || v->days == INT32_MIN || v->months == INT32_MIN) return false;
  *v = {-v->micros, -v->days, -v->months};
  return true;
}

SqlResult<int64_t> AddInterval(int64_t timestamp, const Interval& v) {
  return datetime::AddIntervalInZone(timestamp, v, TimeZone());
}

}  // namespace borealis::sql
