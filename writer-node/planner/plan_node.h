// Declares the base types of plan nodes.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/sql/expr.h"
#include "common/sql/functions.h"
#include "common/sql/types.h"
#include "writer-node/catalog/descriptors.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/parser/ast.h"

namespace borealis::planner {

struct PlanNode;
using PlanPtr = std::unique_ptr<PlanNode>;
using sql::ExprPtr;

enum class NodeKind : uint8_t {
  kResult,
  kValues,
  kTableScan,
  kIndexScan,
  kPointGet,
  kVirtualScan,
  kFunctionScan,
  kFilter,
  kProject,
  kNestedLoop,
  kLookupJoin,
  kHashJoin,
  kMergeJoin,
  kAggregate,
  kDistinct,
  kSort,
  kLimit,
  kSetOp,
  kMaterialize,
  kLockRows,
  kInsert,
  kUpdate,
  kDelete,
  kMerge,
  kSequenceScan,
  kCteScan,
  kWorkTableScan,
  kProjectSet,
  kWindowAgg,
  kHashIndex,
  kRecursiveUnion,
  kFinishWith,
  kFamilyScan,
  kFallback,
};

// Where an output column comes from, for RowDescription; zeros: computed.
struct ColumnOrigin {
  uint32_t table_oid = 0;
  int16_t attnum = 0;
};

struct OutputColumn {
  std::string name;
  sql::Type type;
  ColumnOrigin origin = {};  // only of a plan's columns
};

struct PlanNode {
  explicit PlanNode(NodeKind k) : kind(k) {}
  virtual ~PlanNode() = default;
  const NodeKind kind;
  std::vector<OutputColumn> columns;  // of the rows it yields
  double rows = 1;                    // expected
  double cost = 0;                    // to the last row, in the units of costs.h
  double startup_cost = 0;            // the part of `cost` that precedes the first row
};

// internal parameter `number` := value of `expr` over the outer row
struct ParamBinding {
  int number = 0;
  ExprPtr expr;
};

// One row, computed from parameters alone. Nothing at all when `filter` is not true.
struct Result final : PlanNode {
  Result() : PlanNode(NodeKind::kResult) {}
  std::vector<ExprPtr> exprs;
  ExprPtr filter;  // may be null
};

struct Values final : PlanNode {
  Values() : PlanNode(NodeKind::kValues) {}
  std::vector<std::vector<ExprPtr>> rows_exprs;
};

struct UnaryNode : PlanNode {
  using PlanNode::PlanNode;
  PlanPtr child;
};

}  // namespace borealis::planner
