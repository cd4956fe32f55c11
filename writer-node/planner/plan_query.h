// Declares the plan nodes for set-returning functions, windows, WITH and repeated look-ups.
#pragma once

#include <string>
#include <vector>

#include "writer-node/binder/calls.h"
#include "writer-node/planner/plan.h"

namespace borealis::planner {

using binder::FrameEdge;
using binder::SetCall;
using binder::WindowFrame;
using binder::WindowFunction;

// Functions in FROM, whose arguments are over parameters. Yields their columns side by side, with
// NULLs for those that have ended, then the ordinal (int8) if asked for.
struct FunctionScan final : PlanNode {
  FunctionScan() : PlanNode(NodeKind::kFunctionScan) {}
  std::vector<SetCall> calls;
  bool ordinality = false;
  std::string alias;
};

// For each of the child's rows: that row, followed by what a FunctionScan of the calls over it
// yields.
struct ProjectSet final : UnaryNode {
  ProjectSet() : UnaryNode(NodeKind::kProjectSet) {}
  std::vector<SetCall> calls;
};

// One row: last_value, log_cnt, is_called.
struct SequenceScan final : PlanNode {
  SequenceScan() : PlanNode(NodeKind::kSequenceScan) {}
  catalog::SequencePtr sequence;
};

struct WindowCall {
  WindowFunction function = WindowFunction::kAggregate;
  std::string name;
  AggregateCall call;  // args and type are those of any function
};

// Yields each of the child's rows, followed by the calls' results. Requires that the rows of a
// partition are adjacent and in order.
struct WindowAgg final : UnaryNode {
  WindowAgg() : UnaryNode(NodeKind::kWindowAgg) {}
  std::vector<int> partition_slots;
  std::vector<SortKey> order;
  WindowFrame frame;  // the offsets are over parameters
  std::vector<WindowCall> calls;
};

// Reads Plan::ctes[cte]. All scans share its rows, which are computed as far as one asks for them,
// and again only when `bindings` (over parameters) have other values.
struct CteScan final : PlanNode {
  CteScan() : PlanNode(NodeKind::kCteScan) {}
  size_t cte = 0;
  std::string alias;
  std::vector<ParamBinding> bindings;
};

// Yields the child's rows, then runs the WITH queries that change rows to their end.
struct FinishWith final : UnaryNode {
  FinishWith() : UnaryNode(NodeKind::kFinishWith) {}
  std::vector<size_t> ctes;
};

// Yields the left side's rows, then those of the right side over the rows of the last iteration,
// until one has none. Rows are yielded as they are found.
struct RecursiveUnion final : PlanNode {
  RecursiveUnion() : PlanNode(NodeKind::kRecursiveUnion) {}
  int work_table = 0;
  bool all = false;
  PlanPtr left;
  PlanPtr right;
  // For the right side, over a row of one value that differs in each iteration.
  std::vector<ParamBinding> bindings;
};

struct WorkTableScan final : PlanNode {
  WorkTableScan() : PlanNode(NodeKind::kWorkTableScan) {}
  int work_table = 0;
  std::string alias;
};

// Two plans of the same few rows. `first` is quick if it finds them early, and slow otherwise. If
// its reads come to cost more than `budget` before it has ended or found `wanted_rows`, the rows
// are those of `second`.
struct Fallback final : PlanNode {
  Fallback() : PlanNode(NodeKind::kFallback) {}
  PlanPtr first;
  PlanPtr second;
  double budget = 0;
  size_t wanted_rows = 1;
};

// The child's rows whose `keys` equal `probes`; a NULL equals nothing. The child reads no internal
// parameter, so from the second opening on its rows can come from a hash table.
struct HashIndex final : UnaryNode {
  HashIndex() : UnaryNode(NodeKind::kHashIndex) {}
  std::vector<ExprPtr> keys;    // over the child's row
  std::vector<ExprPtr> probes;  // over parameters
  std::vector<sql::Type> key_types;
};

}  // namespace borealis::planner
