// Time zones: those of the IANA database, POSIX specifications and fixed offsets, and the
// abbreviations that date/time input accepts. Times are seconds since 2000-01-01 00:00; offsets are
// seconds east of Greenwich.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace borealis::sql {

// What the clocks of a zone show at one instant. `abbreviation` lives as long as the zone.
struct ZoneOffset {
  int32_t seconds = 0;
  bool is_dst = false;
  std::string_view abbreviation;
};

// An immutable value that is cheap to copy and safe to share between threads.
class TimeZone {
 public:
  class Rules;

  TimeZone() = default;  // UTC

  // Looks up an IANA name in any case ("europe/berlin"), else parses a POSIX specification
  // ("CET-1CEST,M3.5.0,M10.5.0/3", "UTC+3"). Only names from a closed list reach the file system.
  static std::optional<TimeZone> Find(std::string_view name);
  // Returns the zone with a constant offset, named as PostgreSQL names it: "<+05:30>-05:30".
  static TimeZone Fixed(int32_t offset);
  // Returns every IANA zone that is installed, ordered by name.
  static std::vector<TimeZone> All();

  // Returns the canonical spelling.
  std::string_view name() const;
  ZoneOffset At(int64_t utc) const;
  // Returns the offset that turns a local time into UTC. A skipped time takes the offset from
  // before the transition, and a repeated time the one from after it.
  int32_t OffsetOfLocal(int64_t local) const;
  // Returns the offset of a zone that has never had another one.
  std::optional<int32_t> ConstantOffset() const;
  // Returns what `abbreviation` last meant in this zone at or before `utc`, else what it first
  // meant later, else the zone's own offset at that instant.
  ZoneOffset MeaningOf(std::string_view abbreviation, int64_t utc) const;

 private:
  explicit TimeZone(std::shared_ptr<const Rules> rules) : rules_(std::move(rules)) {}

  std::shared_ptr<const Rules> rules_;  // shared by the copies; null for UTC
};

// An entry of PostgreSQL's default set of abbreviations.
struct ZoneAbbreviation {
  std::string_view name;  // upper case
  int32_t offset = 0;
  bool is_dst = false;
  // If not empty, the meaning has changed over time and comes from this zone's history.
  std::string_view zone = {};
};

// Returns all abbreviations, ordered by name.
std::span<const ZoneAbbreviation> AllZoneAbbreviations();
// Looks up an abbreviation in any case; returns null if there is none.
const ZoneAbbreviation* FindZoneAbbreviation(std::string_view name);
// Returns what an abbreviation means at an instant.
ZoneOffset ResolveAbbreviation(const ZoneAbbreviation& abbreviation, int64_t utc);

// A row of pg_timezone_names or pg_timezone_abbrevs (where `name` is empty).
struct TimeZoneRow {
  std::string name;
  std::string abbreviation;
  int32_t offset = 0;
  bool is_dst = false;
};
// Both describe the instant `timestamp`, in microseconds.
std::vector<TimeZoneRow> TimeZoneNameRows(int64_t timestamp);
std::vector<TimeZoneRow> TimeZoneAbbreviationRows(int64_t timestamp);

}  // namespace borealis::sql
