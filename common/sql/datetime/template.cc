// Parses date/time templates, and registers the functions that take one.
#include "common/sql/datetime/template.h"

#include "common/sql/datetime/bodies.h"
#include "common/sql/text/ascii.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql::datetime {
namespace {

// The first match wins. Each is also valid in lower case, and a name with a capital initial.
// clang-format off
constexpr TemplateItem kTemplatePatterns[] = {
    {Pattern::kEra, "A.D."}, {Pattern::kEra, "B.C."}, {Pattern::kEra, "AD"}, {Pattern::kEra, "BC"},
    {Pattern::kMeridiem, "A.M."}, {Pattern::kMeridiem, "P.M."},
    {Pattern::kMeridiem, "AM"}, {Pattern::kMeridiem, "PM"},
    {Pattern::kCentury, "CC", 2}, {Pattern::kDayName, "DAY"}, {Pattern::kDayName, "DY", 3},
    {Pattern::kDayOfYear, "DDD", 3}, {Pattern::kDayOfMonth, "DD", 2}, {Pattern::kDayOfWeek, "D", 1},
    {Pattern::kFraction, "FF1", 1}, {Pattern::kFraction, "FF2", 2}, {Pattern::kFraction, "FF3", 3},
    {Pattern::kFraction, "FF4", 4}, {Pattern::kFraction, "FF5", 5}, {Pattern::kFraction, "FF6", 6},
    {Pattern::kFixedFormat, "FX"},
    {Pattern::kHour24, "HH24", 2}, {Pattern::kHour12, "HH12", 2}, {Pattern::kHour12, "HH", 2},
    {Pattern::kDayOfYear, "IDDD", 3, true}, {Pattern::kDayOfWeek, "ID", 1, true},
    {Pattern::kWeekOfYear, "IW", 2, true}, {Pattern::kYear, "IYYY", 4, true},
    {Pattern::kYear, "IYY", 3, true}, {Pattern::kYear, "IY", 2, true},
    {Pattern::kYear, "I", 1, true},
    {Pattern::kJulianDay, "J", 1}, {Pattern::kMinute, "MI", 2}, {Pattern::kMonth, "MM", 2},
    {Pattern::kMonthName, "MONTH"}, {Pattern::kMonthName, "MON", 3},
    {Pattern::kMillisecond, "MS", 3}, {Pattern::kMicrosecond, "US", 6},
    {Pattern::kZoneOffset, "OF"}, {Pattern::kQuarter, "Q", 1}, {Pattern::kRomanMonth, "RM"},
    {Pattern::kSecondOfDay, "SSSSS", 5}, {Pattern::kSecondOfDay, "SSSS", 4},
    {Pattern::kSecond, "SS", 2},
    {Pattern::kZoneHour, "TZH", 2}, {Pattern::kZoneMinute, "TZM", 2}, {Pattern::kZoneName, "TZ"},
    {Pattern::kWeekOfYear, "WW", 2}, {Pattern::kWeekOfMonth, "W", 1},
    {Pattern::kYearWithComma, "Y,YYY", 4}, {Pattern::kYear, "YYYY", 4}, {Pattern::kYear, "YYY", 3},
    {Pattern::kYear, "YY", 2}, {Pattern::kYear, "Y", 1}};
// clang-format on

bool IsSpellingOf(const TemplateItem& pattern, std::string_view text) {
  if (!ascii::EqualsIgnoringCase(text, pattern.text)) return false;
  const bool name = pattern.pattern == Pattern::kDayName || pattern.pattern == Pattern::kMonthName;
  const size_t from = name ? 1 : 0;
  return text == pattern.text || text.substr(from) == ascii::Lower(pattern.text.substr(from));
}

bool TakeModifier(std::string_view upper, std::string_view* text) {
  if (!text->starts_with(upper) && !text->starts_with(ascii::Lower(upper))) return false;
  text->remove_prefix(upper.size());
  return true;
}

bool TakePattern(std::string_view* text, std::vector<TemplateItem>* items) {
  const bool fill = !TakeModifier("FM", text);
  const bool translate = fill && TakeModifier("TM", text);
  for (const TemplateItem& pattern : kTemplatePatterns) {
    const std::string_view spelling = text->substr(0, pattern.text.size());
    if (!IsSpellingOf(pattern, spelling)) continue;
    TemplateItem& item = items->emplace_back(pattern);
    item.text = spelling;
    item.fill = fill;
    item.translate = translate;
    text->remove_prefix(spelling.size());
    if (text->starts_with("TH") || text->starts_with("th")) item.ordinal = text->front();
    if (item.ordinal != '\0' || text->starts_with("SP")) text->remove_prefix(2);
    return true;
  }
  return false;
}

void TakeLiterals(std::string_view* text, std::vector<TemplateItem>* items) {
  const auto take = [&](Pattern pattern) {
    items->push_back({pattern, text->substr(0, utf8::SequenceLength(text->front()))});
    text->remove_prefix(items->back().text.size());
  };
  if (!TakeModifier("\"", text)) {
    if (text->starts_with("\\\"")) text->remove_prefix(1);
    return take(ascii::IsPunct(text->front())   ? Pattern::kSeparator
                : ascii::IsSpace(text->front()) ? Pattern::kSpace
                                                : Pattern::kLiteral);
  }
  while (!text->empty() && !TakeModifier("\"", text)) {
    if (text->size() > 1) TakeModifier("\\", text);
    take(Pattern::kLiteral);
  }
}

SqlStatus TemporalToChar(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const TypeOid type = call.function.args[0];
  const std::string_view format = a[1].string_value();
  if (format.empty() || (type != oid::kInterval && IsInfinite(a[0].int_value()))) return {};
  const TimeZone* zone = type == oid::kTimestamptz ? &SessionZone(call.context) : nullptr;
  SQL_ASSIGN_OR_RETURN(const std::string text,
                       type == oid::kInterval ? FormatByTemplate(ToInterval(a[0]), format)
                                              : FormatByTemplate(a[0].int_value(), zone, format));
  *out = Datum::String(text);
  return {};
}

SqlStatus TextToDate(CallInfo&, const Datum* a, size_t, Datum* out) {
  const std::string_view text = a[0].string_value();
  SQL_ASSIGN_OR_RETURN(const ScannedDateTime scanned, ScanByTemplate(text, a[1].string_value()));
  if (scanned.date >= kDateMin && scanned.date <= kDateMax) return Yield(scanned.date, out);
  return SqlStatus("22008", "date out of range: \"" + std::string(text) + "\"");
}

SqlStatus TextToTimestamp(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const ScannedDateTime scanned,
                       ScanByTemplate(a[0].string_value(), a[1].string_value()));
  const __int128 local = static_cast<__int128>(scanned.date) * kMicrosPerDay + scanned.time;
  const TimeZone zone =
      scanned.offset ? TimeZone::Fixed(*scanned.offset) : SessionZone(call.context);
  SQL_ASSIGN_OR_RETURN(const int64_t instant, ToInstant(local, zone));
  if (IsInfinite(instant)) return TimestampOutOfRange();
  return Yield(FiniteTimestamp(RoundToPrecision(instant, scanned.precision)), out);
}

}  // namespace

SqlResult<std::vector<TemplateItem>> ParseTemplate(std::string_view text) {
  // The limit bounds the time, as nothing here can be canceled.
  constexpr size_t kTemplateBytesMax = 256 << 10;
  if (text.size() > kTemplateBytesMax) {
    return SqlStatus("54000", "a date/time template may have at most 256 kB");
  }
  std::vector<TemplateItem> items;
  while (!text.empty()) {
    if (!TakePattern(&text, &items) && !text.empty()) TakeLiterals(&text, &items);
  }
  return items;
}

}  // namespace borealis::sql::datetime

namespace borealis::sql {

void RegisterDateTimeTemplates(RegistryBuilder* b) {
  for (TypeOid type : {oid::kTimestamp, oid::kTimestamptz, oid::kInterval}) {
    b->Stable("to_char", {type, oid::kText}, oid::kText, datetime::TemporalToChar);
  }
  b->Stable("to_date", {oid::kText, oid::kText}, oid::kDate, datetime::TextToDate);
  b->Stable("to_timestamp", {oid::kText, oid::kText}, oid::kTimestamptz, datetime::TextToTimestamp);
}

}  // namespace borealis::sql
