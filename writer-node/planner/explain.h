// EXPLAIN's output, in the style of PostgreSQL's.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "common/base/io_counts.h"
#include "writer-node/planner/plan.h"

namespace borealis::planner {

struct NodeProfile {
  uint64_t loops = 0;
  uint64_t rows = 0;       // of all loops, as are the times
  int64_t startup_us = 0;  // until the first row
  int64_t total_us = 0;
  uint64_t rows_read = 0;      // rows and index entries that storage has handed to the node
  uint64_t hashed_loops = 0;   // of a lookup join: those in which it switched to a hash table
  uint64_t member_pieces = 0;  // of a parallel scan
  uint64_t local_pieces = 0;
  uint64_t helper_pieces = 0;     // of a scan, that other threads of the writer have done
  uint64_t member_rows = 0;       // that members have read for it
  uint64_t column_rows = 0;       // those of them that were in column segments
  uint64_t skipped_segments = 0;  // that members did not have to read
};

// What EXPLAIN ANALYZE measures. An execution fills `nodes` (ExecContext::profile), and its caller
// the rest.
struct Profile {
  std::function<int64_t()> now_us;  // null: nodes are not timed
  std::map<const PlanNode*, NodeProfile> nodes;
  int64_t planning_us = 0;
  int64_t execution_us = 0;
  IoCounts io_before, io_after;
  std::string parallel_query;  // the session's setting (parallel.h), also without ANALYZE
  std::string query_text;      // if not empty, it is shown before the plan
};

// Returns the rows of EXPLAIN's answer: the lines of the text format, or one document in any other.
std::vector<std::string> ExplainPlan(const Plan& plan, const parser::ExplainStmt& options,
                                     const Profile& profile);

}  // namespace borealis::planner
