// Declares the plan nodes that read tables.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/sql/row.h"
#include "writer-node/planner/plan_node.h"

namespace borealis::planner {

// Whether members may run a scan (parallel.h), and whether that is expected to pay.
enum class ParallelScan : uint8_t { kNever, kPossible, kCheaper };

// What every access to a stored table has.
struct TableAccess {
  catalog::TablePtr table;
  std::string alias;         // for EXPLAIN
  std::vector<bool> needed;  // by column position; false: may be left NULL
  ExprPtr filter;            // over the table's row; may be null
  double scanned_rows = 0;   // of a scan: the expected number of rows in its ranges
  double read_factor = 1;    // by which reads are expected to cost more than in the buffer pool
  bool hides_rows = false;   // by a policy or a security barrier, so EXPLAIN must not count them
  // SELECT ... FOR UPDATE and the target of UPDATE and DELETE: the rows that pass are locked (their
  // accesses recorded) by the node above that changes or locks them; nothing for the scan to do.

  // These are set when the plan is finished.
  std::optional<sql::RowDecoder> decoder;  // of the needed columns
  ParallelScan parallel = ParallelScan::kNever;
  bool partial_aggregation = false;  // members can do that of the Aggregate above
};

// Asks inverted indexes for the rows that may satisfy `column op argument`, or without an argument
// for those in all parts, or in any.
struct IndexSearch {
  IndexId index = {};
  size_t column = 0;
  std::string_view op = {};
  ExprPtr argument = {};  // over parameters
  bool any_of = false;
  std::vector<IndexSearch> parts = {};
};

// All rows of the table in the primary key's order.
struct TableScan final : PlanNode, TableAccess {
  TableScan() : PlanNode(NodeKind::kTableScan) {}
  bool backward = false;
  size_t distinct_columns = 0;  // as that of an IndexScan
  // Only the rows that it finds can pass the filter. Requires a forward scan.
  std::optional<IndexSearch> search;
};

// Rows whose whole key of a unique index is given. A key with a NULL finds nothing. Duplicates
// among the keys yield their row once. Order of the output: that of the keys when `keys.size() ==
// 1` and there is no array; else unspecified.
struct PointGet final : PlanNode, TableAccess {
  PointGet() : PlanNode(NodeKind::kPointGet) {}
  IndexId index;
  // Each: one expression over parameters for each column of the index, of the column's type or,
  // for an integer, of any width.
  std::vector<std::vector<ExprPtr>> keys;
  // key column position, when >= 0, is an array whose elements are the values (id = ANY($1)); then
  // there is exactly one element in `keys`, holding the array expression there.
  int array_column = -1;
};

// A bound of the first index column behind the equality prefix.
struct RangeBound {
  ExprPtr value;  // NULL: the range is empty
  bool inclusive = true;
};

// Conditions on the keys of an index. `equal` fixes the first columns; the bounds, or else the
// pattern, restrict the next one (in terms of its values, whatever its direction in the index).
// NULLs never satisfy a bound. All expressions are over parameters, and have the column's type or,
// for an integer, any width.
struct IndexRange {
  IndexId index;
  std::vector<ExprPtr> equal;
  std::vector<bool> is_null;  // parallel to `equal`: the condition is IS NULL
  // The column at this position of `equal`, which is null there, has one of the values in `any`,
  // whatever their order and number; or `any` has a single array of them. -1: there is none.
  int any_position = -1;
  std::vector<ExprPtr> any;
  bool any_is_array = false;
  std::optional<RangeBound> lower;
  std::optional<RangeBound> upper;
  ExprPtr like_pattern;   // its literal prefix counts; the filter checks the rest
  bool not_null = false;  // leaves out the NULLs of that column, as a bound does
};

// The rows in its own range or in any of the alternatives, each once. They come in the index's
// order if all ranges are of one index; otherwise the primary key's columns must be needed.
struct IndexScan final : PlanNode, TableAccess, IndexRange {
  IndexScan() : PlanNode(NodeKind::kIndexScan) {}
  std::vector<IndexRange> alternatives;
  bool backward = false;
  // Only columns of the index and of the primary key are needed, of types whose values stand in a
  // key as they are, or included ones of a covering index: the rows need not be read.
  bool index_only = false;
  // Of a skip scan: no condition restricts so many first columns of the index, and `equal` and the
  // bounds apply to those that follow, under each of their values. Requires no alternatives.
  size_t skipped_columns = 0;
  // If not 0: of the rows that pass the filter and agree in so many first columns of the index, the
  // parent needs only the first, so the scan may jump over the others. Requires one index.
  size_t distinct_columns = 0;
};

// A table of pg_catalog or information_schema.
struct VirtualScan final : PlanNode, TableAccess {
  VirtualScan() : PlanNode(NodeKind::kVirtualScan) {}
  // Only rows whose column at this position equals `key` (over parameters) can pass the filter.
  int key_column = -1;
  ExprPtr key;
};

}  // namespace borealis::planner
