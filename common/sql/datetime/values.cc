#include "common/sql/datetime/values.h"

#include "common/sql/datetime/calendar.h"
#include "common/sql/session_context.h"

namespace borealis::sql::datetime {
namespace {

// These keep both parts of a ZonedTime positive, so that its bytes sort as the numbers do.
constexpr int64_t kZonedTimeBias = int64_t{1} << 48;
constexpr int32_t kZonedOffsetBias = 1 << 30;

SqlResult<int64_t> ShiftLocalDate(int64_t instant, int32_t months, int32_t days,
                                  const TimeZone& zone) {
  if (months == 0 && days == 0) return instant;
  CivilTime civil = ToCivil(instant + OffsetMicros(zone, instant));
  const int64_t month = civil.year * 12 + civil.month - 1 + months;
  civil.year = FloorDiv(month, 12);
  civil.month = static_cast<int>(FloorMod(month, 12)) + 1;
  civil.day = std::min(civil.day, MonthLength(civil.year, civil.month));
  return ToInstant(static_cast<__int128>(DateOf(civil) + days) * kMicrosPerDay + TimeOf(civil),
                   zone);
}

}  // namespace

const DateTimeSettings& SettingsOf(SessionContext* session) {
  const DateTimeSettings* settings = session != nullptr ? session->DateTime() : nullptr;
  return settings != nullptr ? *settings : DefaultDateTimeSettings();
}

SqlStatus TimestampOutOfRange() {
  return SqlStatus("22008", "timestamp out of range");
}

SqlStatus IntervalOutOfRange() {
  return SqlStatus("22008", "interval out of range");
}

SqlStatus UnknownZone(std::string_view name) {
  return SqlStatus("22023", "time zone \"" + std::string(name) + "\" not recognized");
}

SqlResult<int64_t> FiniteTimestamp(__int128 micros) {
  if (micros < kTimestampMin || micros > kTimestampMax) return TimestampOutOfRange();
  return static_cast<int64_t>(micros);
}

int64_t RoundToPrecision(int64_t micros, int32_t precision) {
  if (precision < 0) return micros;
  int64_t unit = 1;
  for (int i = precision; i < 6; ++i) unit *= 10;
  return (micros + (micros < 0 ? -unit / 2 : unit / 2)) / unit * unit;
}

int64_t OffsetMicros(const TimeZone& zone, int64_t instant) {
  return zone.At(FloorDiv(instant, kMicrosPerSecond)).seconds * kMicrosPerSecond;
}

SqlResult<int64_t> ToLocal(int64_t instant, const TimeZone& zone) {
  if (IsInfinite(instant)) return instant;
  return FiniteTimestamp(instant + OffsetMicros(zone, instant));
}

SqlResult<int64_t> ToInstant(__int128 local, const TimeZone& zone) {
  if (local < INT64_MIN || local > INT64_MAX) return TimestampOutOfRange();
  const int64_t micros = static_cast<int64_t>(local);
  if (IsInfinite(micros)) return micros;
  const int64_t offset = zone.OffsetOfLocal(FloorDiv(micros, kMicrosPerSecond)) * kMicrosPerSecond;
  return FiniteTimestamp(local - offset);
}

SqlResult<int64_t> DateToInstant(int64_t date, const TimeZone& zone) {
  SQL_ASSIGN_OR_RETURN(const int64_t midnight, DateToTimestamp(date));
  SqlResult<int64_t> instant = ToInstant(midnight, zone);
  if (!instant.ok()) return SqlStatus("22008", "date out of range for timestamp");
  return instant;
}

SqlResult<int64_t> AddIntervalInZone(int64_t instant, const Interval& interval,
                                     const TimeZone& zone) {
  if (IsInfinite(instant)) return instant;
  SQL_ASSIGN_OR_RETURN(instant, ShiftLocalDate(instant, interval.months, 0, zone));
  SQL_ASSIGN_OR_RETURN(instant, ShiftLocalDate(instant, 0, interval.days, zone));
  return FiniteTimestamp(static_cast<__int128>(instant) + interval.micros);
}

NamedZone::NamedZone(const ZoneAbbreviation& abbreviation) {
  if (!abbreviation.zone.empty()) {
    zone_ = TimeZone::Find(abbreviation.zone).value_or(TimeZone());
    abbreviation_ = abbreviation.name;
  } else if (abbreviation.offset != 0) {
    zone_ = TimeZone::Fixed(abbreviation.offset);
  }
}

SqlResult<NamedZone> NamedZone::Find(std::string_view name) {
  if (const ZoneAbbreviation* abbreviation = FindZoneAbbreviation(name)) {
    return NamedZone(*abbreviation);
  }
  std::optional<TimeZone> zone = TimeZone::Find(name);
  if (!zone) return UnknownZone(name);
  NamedZone out;
  out.zone_ = std::move(*zone);
  return out;
}

int32_t NamedZone::OffsetAt(int64_t utc) const {
  return (abbreviation_.empty() ? zone_.At(utc) : zone_.MeaningOf(abbreviation_, utc)).seconds;
}

int32_t NamedZone::OffsetOfLocal(int64_t local) const {
  const int32_t offset = zone_.OffsetOfLocal(local);
  if (abbreviation_.empty()) return offset;
  const ZoneOffset meaning = zone_.MeaningOf(abbreviation_, local - offset);
  return meaning.abbreviation == abbreviation_ ? meaning.seconds : offset;
}

Datum ZonedTimeDatum(ZonedTime value) {
  std::string bytes;
  AppendBigEndian(value.utc() + kZonedTimeBias, 8, &bytes);
  AppendBigEndian(kZonedOffsetBias - value.offset, 4, &bytes);
  return Datum::String(bytes);
}

ZonedTime ToZonedTime(const Datum& value) {
  const std::string_view bytes = value.string_value();
  BOREALIS_CHECK(bytes.size() == 12);
  const int32_t offset = static_cast<int32_t>(kZonedOffsetBias - ReadBigEndian(bytes.substr(8)));
  return {ReadBigEndian(bytes.substr(0, 8)) - kZonedTimeBias + offset * kMicrosPerSecond, offset};
}

void AppendBigEndian(int64_t value, int bytes, std::string* out) {
  for (int i = bytes - 1; i >= 0; --i) *out += static_cast<char>(value >> (8 * i));
}

int64_t ReadBigEndian(std::string_view bytes) {
  uint64_t bits = !bytes.empty() && (bytes[0] & 0x80) != 0 ? UINT64_MAX : 0;
  for (char byte : bytes) bits = bits << 8 | static_cast<unsigned char>(byte);
  return static_cast<int64_t>(bits);
}

}  // namespace borealis::sql::datetime
