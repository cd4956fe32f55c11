#include "common/sql/datetime/time_zone.h"

#include <cctz/time_zone.h>
#include <unicode/ucal.h>
#include <unicode/uenum.h>

#include <algorithm>

#include "common/sql/datetime/calendar.h"
#include "common/sql/datetime/posix_zone.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql {

class TimeZone::Rules {
 public:
  std::string name;
  std::optional<datetime::PosixZone> posix;
  cctz::time_zone iana;  // unless `posix` is set
};

namespace {

using ZoneInstant = cctz::time_point<cctz::seconds>;

constexpr size_t kZoneNameBytesMax = 255;

ZoneInstant InstantOf(int64_t utc) {
  return ZoneInstant(cctz::seconds(utc + datetime::kUnixEpochSeconds));
}

ZoneOffset OffsetAt(const cctz::time_zone& zone, ZoneInstant instant) {
  const cctz::time_zone::absolute_lookup found = zone.lookup(instant);
  return {found.offset, found.is_dst, found.abbr};
}

// Returns the names that may be loaded, ordered without regard to case. cctz takes a name for a
// path and remembers each one for good, so it must never see one that a user made up. ICU supplies
// the spellings only; the rules come from the system's tzdata.
const std::vector<std::string>& IanaZoneNames() {
  static const std::vector<std::string> kNames = [] {
    std::vector<std::string> names = {"America/Ciudad_Juarez",
                                      "America/Coyhaique"};  // after ICU 72
    UErrorCode error = U_ZERO_ERROR;
    const icu::LocalUEnumerationPointer known(ucal_openTimeZones(&error));
    while (const char* name = uenum_next(known.getAlias(), nullptr, &error)) {
      names.emplace_back(name);
    }
    std::sort(names.begin(), names.end(), ascii::LessIgnoringCase);
    names.erase(std::unique(names.begin(), names.end()), names.end());
    return names;
  }();
  return kNames;
}

}  // namespace

std::optional<TimeZone> TimeZone::Find(std::string_view name) {
  if (ascii::EqualsIgnoringCase(name, "UTC")) return TimeZone();
  if (name.size() > kZoneNameBytesMax) return std::nullopt;
  auto rules = std::make_shared<Rules>();
  const std::vector<std::string>& names = IanaZoneNames();
  const auto known = std::lower_bound(names.begin(), names.end(), name, ascii::LessIgnoringCase);
  if (known != names.end() && ascii::EqualsIgnoringCase(*known, name) &&
      cctz::load_time_zone(*known, &rules->iana)) {
    rules->name = *known;
    return TimeZone(std::move(rules));
  }
  rules->name = ascii::Upper(name);
  rules->posix = datetime::PosixZone::Parse(rules->name == "GMT" ? "GMT0" : rules->name);
  if (!rules->posix) return std::nullopt;
  return TimeZone(std::move(rules));
}

TimeZone TimeZone::Fixed(int32_t offset) {
  datetime::PosixZone zone;
  zone.standard_offset = offset;
  datetime::AppendOffset(offset, &zone.standard_name);
  auto rules = std::make_shared<Rules>();
  rules->name =
      "<" + zone.standard_name + (offset < 0 ? ">+" : ">-") + zone.standard_name.substr(1);
  rules->posix = std::move(zone);
  return TimeZone(std::move(rules));
}

std::vector<TimeZone> TimeZone::All() {
  std::vector<TimeZone> zones;
  for (const std::string& name : IanaZoneNames()) {
    if (name.starts_with("SystemV/")) continue;  // ICU's own
    if (std::optional<TimeZone> zone = Find(name)) zones.push_back(std::move(*zone));
  }
  return zones;
}

std::string_view TimeZone::name() const {
  return rules_ == nullptr ? "UTC" : std::string_view(rules_->name);
}

ZoneOffset TimeZone::At(int64_t utc) const {
  if (rules_ == nullptr) return {0, false, "UTC"};
  const std::optional<datetime::PosixZone>& posix = rules_->posix;
  return posix ? posix->At(utc) : OffsetAt(rules_->iana, InstantOf(utc));
}

int32_t TimeZone::OffsetOfLocal(int64_t local) const {
  if (rules_ == nullptr) return 0;
  // Offsets are below a day and transitions more than two days apart, so these are the only
  // candidates. The later one fits both a time after the transition and a repeated time.
  const int32_t before = At(local - datetime::kSecondsPerDay).seconds;
  const int32_t after = At(local + datetime::kSecondsPerDay).seconds;
  return before == after || At(local - after).seconds == after ? after : before;
}

std::optional<int32_t> TimeZone::ConstantOffset() const {
  if (rules_ == nullptr) return 0;
  const std::optional<datetime::PosixZone>& posix = rules_->posix;
  cctz::time_zone::civil_transition transition;
  const bool changes = posix ? !posix->daylight_name.empty()
                             : rules_->iana.next_transition(ZoneInstant::min(), &transition);
  if (changes) return std::nullopt;
  return At(0).seconds;
}

ZoneOffset TimeZone::MeaningOf(std::string_view abbreviation, int64_t utc) const {
  const ZoneOffset current = At(utc);
  if (current.abbreviation == abbreviation || rules_ == nullptr || rules_->posix) return current;
  const cctz::time_zone& zone = rules_->iana;
  std::optional<ZoneOffset> found;
  cctz::time_zone::civil_transition transition;
  for (ZoneInstant at = ZoneInstant::min(); zone.next_transition(at, &transition);) {
    const ZoneInstant next = zone.lookup(transition.to).trans;
    if (next <= at || (found && next > InstantOf(utc))) break;
    at = next;
    const ZoneOffset offset = OffsetAt(zone, at);
    if (offset.abbreviation == abbreviation) found = offset;
  }
  return found.value_or(current);
}

ZoneOffset ResolveAbbreviation(const ZoneAbbreviation& abbreviation, int64_t utc) {
  ZoneOffset out{abbreviation.offset, abbreviation.is_dst, {}};
  if (!abbreviation.zone.empty()) {
    out = TimeZone::Find(abbreviation.zone).value_or(TimeZone()).MeaningOf(abbreviation.name, utc);
  }
  out.abbreviation = abbreviation.name;
  return out;
}

std::vector<TimeZoneRow> TimeZoneNameRows(int64_t timestamp) {
  std::vector<TimeZoneRow> rows;
  for (const TimeZone& zone : TimeZone::All()) {
    const ZoneOffset offset = zone.At(timestamp / kMicrosPerSecond);
    rows.push_back({std::string(zone.name()), std::string(offset.abbreviation), offset.seconds,
                    offset.is_dst});
  }
  return rows;
}

std::vector<TimeZoneRow> TimeZoneAbbreviationRows(int64_t timestamp) {
  std::vector<TimeZoneRow> rows;
  for (const ZoneAbbreviation& abbreviation : AllZoneAbbreviations()) {
    const ZoneOffset offset = ResolveAbbreviation(abbreviation, timestamp / kMicrosPerSecond);
    rows.push_back({"", std::string(abbreviation.name), offset.seconds, offset.is_dst});
  }
  return rows;
}

}  // namespace borealis::sql
