// What the files of the evaluator share. Internal to this module.
#pragma once

#include <memory>
#include <unordered_map>

#include "common/sql/expr.h"

namespace borealis::sql {

// What a node computed from its last input.
struct CachedResult {
  // The node's kind and type count too, because a context can outlive a node, and another node can
  // take its address. Holding the input keeps an array's address from being reused.
  bool IsFor(const Expr& node, const Datum& value) const {
    if (kind != node.kind || !(type == node.type) || input.kind() != value.kind()) return false;
    if (value.kind() == DatumKind::kArray) return &input.array_value() == &value.array_value();
    return Identical(input, value);
  }
  void Set(const Expr& node, const Datum& value, const Datum& result) {
    *this = {node.kind, node.type, value, result};
  }

  ExprKind kind = ExprKind::kConst;
  Type type;
  Datum input, output;
};

struct EvalCache {
  std::unordered_map<const Expr*, CachedResult> results;
};

inline CachedResult& CachedResultOf(const Expr& node, EvalContext& context) {
  if (context.cache == nullptr) context.cache = std::make_shared<EvalCache>();
  return context.cache->results[&node];
}

// Evaluates `expr` with `value` as its kCaseValue.
SqlStatus EvalWithValue(const Expr& expr, const Datum& value, EvalContext& context,
                        const Datum* row, Datum* out);
// Evaluates the nodes that build, select from and assign to arrays and records, and domain checks.
SqlStatus EvalStructured(const Expr& expr, EvalContext& context, const Datum* row, Datum* out);

}  // namespace borealis::sql
