// The SQL/JSON path language: syntax tree, parser, canonical text and evaluation.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/json/jsonb.h"

namespace borealis::sql {

enum class PathOp : uint8_t {
  // Predicates.
  kOr,
  kAnd,
  kNot,
  kIsUnknown,
  kExists,
  kLikeRegex,  // text: the pattern
  kEqual,
  kNotEqual,
  kLess,
  kLessOrEqual,
  kGreater,
  kGreaterOrEqual,
  kStartsWith,
  // Arithmetic.
  kAdd,
  kSubtract,
  kMultiply,
  kDivide,
  kModulo,
  kPlus,
  kMinus,
  // Primaries.
  kLiteral,   // text: a jsonb scalar
  kVariable,  // text: the name
  kRoot,
  kCurrent,
  kLast,
  // Steps.
  kMember,  // text: the key
  kAnyMember,
  kAnyElement,
  kElements,  // args: kRange nodes
  kRange,     // args: from, [to]
  kDescendants,
  kFilter,
  kType,
  kSize,
  kDouble,
  kAbs,
  kFloor,
  kCeiling,
  kKeyValue,
  kDatetime,  // args: [the template, a literal]
};

struct PathNode {
  static constexpr uint32_t kLastLevel = UINT32_MAX;

  bool is_condition() const { return op <= PathOp::kStartsWith; }

  PathOp op = PathOp::kRoot;
  std::vector<PathNode> args;
  std::vector<PathNode> steps;  // accessors and methods, applied in turn to each result
  std::string text;
  std::string flags;                                  // of kLikeRegex, in the order "ismxq"
  uint32_t first_level = 0, last_level = kLastLevel;  // of kDescendants
  int height = 1;                                     // of the tree, which the parser bounds
};

struct JsonPath {
  bool strict = false;
  PathNode root;
};

// 42601, 22P02, 2201B for a bad regular expression, 54001.
SqlResult<JsonPath> ParseJsonPath(std::string_view text);
std::string JsonPathToText(const JsonPath& path);
// Returns the spelling of an operator ("&&") or method ("size"); empty for other nodes.
std::string_view PathOpName(PathOp op);
// Returns whether a kLikeRegex node's pattern matches somewhere in `text`.
SqlResult<bool> MatchPathRegex(const PathNode& node, std::string_view text);

struct JsonPathOptions {
  Jsonb variables;          // an object, or JSON null for none
  bool silent = false;      // errors that depend on the data end the evaluation quietly
  bool first_only = false;  // in lax mode, stops at the first item
  // Returns the session time zone's offset east of UTC, in seconds, at a local timestamp or
  // (without one) now. Empty: comparisons that need the zone are refused.
  std::function<int32_t(std::optional<int64_t>)> zone_offset;
  std::function<SqlStatus()> check_cancel;  // may be empty
};

struct JsonPathResult {
  std::vector<Bytes> items;  // jsonb values
  bool failed = false;       // `silent` suppressed an error, after these items
};

SqlResult<JsonPathResult> EvalJsonPath(const JsonPath& path, Jsonb target,
                                       const JsonPathOptions& options);

}  // namespace borealis::sql
