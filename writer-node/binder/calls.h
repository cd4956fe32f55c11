// Declares calls that bound queries and plans describe alike: those of set-returning functions and
// of window functions.
#pragma once

#include <cstdint>
#include <vector>

#include "common/sql/expr.h"
#include "common/sql/functions.h"
#include "writer-node/parser/ast_expr.h"

namespace borealis::binder {

// A source of rows: a set-returning function, or an expression that gives one row.
struct SetCall {
  const sql::Function* function = nullptr;  // null: args[0] is the expression
  std::vector<sql::ExprPtr> args;
  std::vector<sql::TableFunctionColumn> columns;  // what it yields
  bool spread = false;                            // the expression is a record of `columns`
  sql::TypeDefinitionPtr packed;  // if set, each row is turned into one record of this type
};

enum class WindowFunction : uint8_t {
  kAggregate,
  kRowNumber,
  kRank,
  kDenseRank,
  kPercentRank,
  kCumeDist,
  kNtile,
  kLag,
  kLead,
  kFirstValue,
  kLastValue,
  kNthValue,
};

struct FrameEdge {
  parser::FrameBoundKind kind = parser::FrameBoundKind::kCurrentRow;
  sql::ExprPtr offset = {};  // reads no column of its query
  // Of RANGE with an offset, over a row of the sort key (slot 0) and the offset (slot 1): the value
  // of the key at the edge, and whether the offset is negative or NaN.
  sql::ExprPtr bound = {};
  sql::ExprPtr invalid = {};
};

struct WindowFrame {
  parser::FrameMode mode = parser::FrameMode::kRange;
  FrameEdge start = {parser::FrameBoundKind::kUnboundedPreceding};
  FrameEdge end;
  parser::FrameExclusion exclusion = parser::FrameExclusion::kNoOthers;
  sql::ExprPtr range_key;  // the sort key as the type of the edges' bounds, if there are any
};

WindowFrame CloneFrame(const WindowFrame& frame);

}  // namespace borealis::binder
