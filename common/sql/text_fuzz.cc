// Text that users write for dates, times, zones, templates, patterns and encodings.
#include "common/base/check.h"
#include "common/sql/datetime/settings.h"
#include "common/sql/datetime/template.h"
#include "common/sql/io.h"
#include "common/sql/regex/regex.h"
#include "common/sql/session_context.h"
#include "common/sql/text/encoding.h"
#include "common/testing/fuzz/fuzz.h"

namespace borealis::testing {
namespace {

enum Target : uint8_t { kValue, kZone, kTemplate, kPattern, kEncoding, kTargetCount };

constexpr sql::TypeOid kTemporalTypes[] = {sql::oid::kDate,        sql::oid::kTime,
                                           sql::oid::kTimetz,      sql::oid::kTimestamp,
                                           sql::oid::kTimestamptz, sql::oid::kInterval};

// Cancels a search after a fixed amount of work, as back references may need a great deal.
class FuzzSession : public sql::SessionContext {
 public:
  const sql::DateTimeSettings* DateTime() override { return &settings; }
  sql::SqlStatus CheckCancel() override {
    return ++checks_ < 4 ? sql::SqlStatus() : sql::SqlStatus("57014", "canceled");
  }

  sql::DateTimeSettings settings;

 private:
  int checks_ = 0;
};

// Whatever is accepted reads back from its ISO output as the same value.
void FuzzValue(uint8_t variant, std::string_view text) {
  FuzzSession session;
  session.settings.zone = sql::TimeZone::Find("America/St_Johns").value_or(sql::TimeZone());
  session.settings.date_style.order = static_cast<sql::DateOrder>(variant % 3);
  sql::IoContext io;
  io.session = &session;
  for (sql::TypeOid oid : kTemporalTypes) {
    const sql::SqlResult<sql::Datum> value = sql::TextInput({oid, -1}, text, io);
    if (!value.ok()) continue;
    const auto again = sql::TextInput({oid, -1}, sql::ToText({oid, -1}, *value, io), io);
    // A POSIX zone may give a timetz an offset that input refuses, and the smallest interval has no
    // positive counterpart to be read through.
    if (!again.ok() && (oid == sql::oid::kTimetz || oid == sql::oid::kInterval)) continue;
    BOREALIS_CHECK(again.ok() && sql::Identical(*value, *again));
  }
}

void FuzzZone(std::string_view text) {
  const sql::SqlResult<sql::TimeZone> zone = sql::ParseTimeZoneSetting(text);
  if (!zone.ok()) return;
  for (int64_t at : {sql::kTimestampMin, int64_t{0}, sql::kTimestampMax}) {
    zone->OffsetOfLocal(at / sql::kMicrosPerSecond);
    BOREALIS_CHECK(sql::datetime::FormatByTemplate(at, &*zone, "YYYY TZ OF").ok());
  }
}

void FuzzTemplate(std::string_view format, std::string_view text) {
  (void)sql::datetime::ScanByTemplate(text, format);
  (void)sql::datetime::FormatByTemplate(sql::kTimestampMin, nullptr, format);
  (void)sql::datetime::FormatByTemplate(sql::Interval{INT64_MIN, INT32_MIN, INT32_MIN}, format);
}

// The forward and the backward automaton agree, and captures lie within the match.
void FuzzPattern(uint8_t variant, std::string_view pattern, std::string_view text) {
  FuzzSession session;
  sql::regex::Options options;
  options.Set("cibenx"[variant % 6]);
  auto searcher = sql::regex::Searcher::Open(pattern, options, text, &session);
  if (!searcher.ok()) return;
  std::vector<sql::regex::Capture> captures;
  const sql::SqlResult<bool> tested = searcher->Test();
  const sql::SqlResult<bool> found = searcher->Find(0, true, &captures);
  if (!tested.ok() || !found.ok()) return;
  BOREALIS_CHECK(*tested == *found);
  for (const sql::regex::Capture& group : captures) {
    BOREALIS_CHECK(!group.matched() || (captures[0].begin <= group.begin &&
                                        group.begin <= group.end && group.end <= captures[0].end));
  }
}

void FuzzEncoding(uint8_t variant, std::string_view bytes) {
  const sql::Encoding* encoding = sql::FindEncodingById(variant % 42);
  std::string text, back;
  if (!sql::ConvertToUtf8(*encoding, bytes, &text).ok()) return;
  BOREALIS_CHECK(sql::IsValidText(text));
  (void)sql::ConvertFromUtf8(*encoding, text, &back);
}

}  // namespace

// The input is a target, a variant, and one or two lines of text.
void FuzzOne(ByteView input) {
  if (input.size() < 2) return;
  const uint8_t target = static_cast<uint8_t>(input[0]) % kTargetCount;
  const uint8_t variant = static_cast<uint8_t>(input[1]);
  const std::string_view text = input.substr(2);
  if (target == kEncoding) return FuzzEncoding(variant, text);
  if (!sql::IsValidText(text)) return;
  const std::string_view first = text.substr(0, text.find('\n'));
  const std::string_view second = text.substr(std::min(first.size() + 1, text.size()));
  if (target == kValue) FuzzValue(variant, text);
  if (target == kZone) FuzzZone(text);
  if (target == kTemplate) FuzzTemplate(first, second);
  if (target == kPattern) FuzzPattern(variant, first, second);
}

std::vector<Bytes> FuzzSeeds() {
  const std::pair<Target, const char*> samples[] = {
      {kValue, "2024-02-29T12:34:56.789+02:30"},
      {kValue, "Sunday March 4 11:05 PM 44 BC Europe/Lisbon"},
      {kValue, "J2447955.25 MSK"},
      {kValue, "19900304 040506-08"},
      {kValue, "@ 1.5 years -2 mons 3 04:05:06.7 ago"},
      {kValue, "P1Y2M3.5DT04:05:06"},
      {kZone, "<+10>-10<+11>,M10.1.0,J100/3"},
      {kZone, "interval '-08:00'"},
      {kTemplate,
       "FMDay DDth Mon Y,YYY BC HH:MI:SS.FF3 PM TZH\nMonday 4th Mar 2,021 AD 1:02:03.4 am -5"},
      {kTemplate, "FXIYYYIWID \"at\" SSSS J CC\n2020537 at 100 2447955 21"},
      {kPattern, "^(a|ab)(c|bcd){1,3}?([[:alpha:]é-ü]*)$\nabcdé"},
      {kPattern, "\\m(\\w+)(?: \\1)*(?=,)(?<!x)\nab ab ab,"},
      {kEncoding, "a\x95\x5c\xb1\x81\x30\x81\x30"}};
  std::vector<Bytes> seeds;
  for (const auto& [target, text] : samples) {
    for (char variant : {0, 2, 35, 39})
      seeds.push_back(FuzzInput(target, Bytes(1, variant) + text));
  }
  return seeds;
}

}  // namespace borealis::testing
