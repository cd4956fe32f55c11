// Decides which scans members may run (docs/design/parallel-query.md).
#pragma once

#include <string_view>

#include "writer-node/planner/plan.h"

namespace borealis::fragment {
struct Fragment;
}  // namespace borealis::fragment

namespace borealis::planner {

struct Consumer;  // parallel_fragment.h

// The setting that says how a session uses Parallel Query: "on", "off" or "force". Plans are shared
// between sessions, so they do not depend on it.
inline constexpr std::string_view kParallelQuerySetting = "borealis.parallel_query";
// The setting that says whether parallel scans read column segments, with the same three values.
inline constexpr std::string_view kColumnsSetting = "borealis.columns";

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

// Returns the number of rows or groups that members are expected to return for the scan.
double ReturnedRows(const PlanNode& node, const TableAccess& scan, const Consumer& consumer,
                    const fragment::Fragment& sent);

// What a table's owner has said about column segments: by the storage parameter `columnar`, or by
// creating a BRIN index.
enum class ColumnMark : uint8_t { kNone, kWanted, kUnwanted };
ColumnMark ColumnMarkOf(const catalog::TableDescriptor& table);

}  // namespace borealis::planner
