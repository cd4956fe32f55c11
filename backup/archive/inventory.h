// What an archive holds, what can be restored from it, and how. Pure.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "backup/archive/formats.h"

namespace borealis::backup {

struct Inventory {
  std::vector<Base> bases;            // by log index
  std::vector<SegmentName> segments;  // sorted; they may overlap, and may have gaps
  std::vector<Status> unreadable;     // why each manifest that is not among `bases` is not
};

// Every time and version from a base to the end of the log that follows it without a gap.
struct RestorableRange {
  wire::LogMark from;
  wire::LogMark to;  // without a verdict hash
};
std::vector<RestorableRange> RestorableRanges(const Inventory& inventory);

// Returns whether some archived log cannot be reached from any base, or there is no base at all.
bool NeedsBase(const Inventory& inventory);

struct Latest {};
struct NamedBackup {
  std::string name;
};
using Target = std::variant<Latest, wire::LogTime, Version, NamedBackup>;

struct RestorePlan {
  Base base;
  std::vector<SegmentName> segments;  // to replay, in order; the target is within the last
};
// Returns kInvalidArgument, with the ranges, for a target outside them. The latest state is refused
// with kCorruption if the archive shows a later one that cannot be reached.
Result<RestorePlan> PlanRestore(const Inventory& inventory, const Target& target);

}  // namespace borealis::backup
