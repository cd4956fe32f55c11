// Decides which scans members may run (docs/design/parallel-query.md), and builds what they run.
#pragma once

#include <optional>
#include <string_view>

#include "common/fragment/portable.h"
#include "writer-node/planner/plan.h"

namespace borealis::planner {

// The setting that says how a session uses Parallel Query: "on", "off" or "force". Plans are shared
// between sessions, so they do not depend on it.
inline constexpr std::string_view kParallelQuerySetting = "borealis.parallel_query";

// Returns whether the scan is a parallel one under that value of the setting.
inline bool IsParallel(const TableAccess& scan, std::string_view setting) {
  return scan.parallel == ParallelScan::kCheaper
             ? setting == "on" || setting == "force"
             : scan.parallel == ParallelScan::kPossible && setting == "force";
}

// Completes the table accesses of a finished plan: their decoders, and whether they are parallel.
void FinishAccesses(Plan* plan);

// Returns a decoder of the needed columns into their places in the table's row.
sql::RowDecoder MakeRowDecoder(const TableAccess& access);

// Returns the fragment of a scan, with as much of its filter as is portable. If `aggregate` is not
// null, the fragment has its partial aggregation, or there is none.
std::optional<fragment::Fragment> MakeFragment(const TableAccess& scan, const Aggregate* aggregate,
                                               fragment::Translator::Evaluate evaluate);

}  // namespace borealis::planner
