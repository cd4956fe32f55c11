// Recognizes conditions that compare a key, a column or an indexed expression, with values that are
// the same for all rows of the table. Private to this module.
#pragma once

#include <optional>
#include <vector>

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

enum class KeyOperator : uint8_t {
  kEqual,
  kNotEqual,
  kBelow,
  kAbove,
  kIsNull,
  kIsNotNull,
  kInList,   // any of the values
  kInArray,  // any element of the one value
  kLike,
};

// Borrows from the condition.
struct KeyCondition {
  const sql::Expr* condition = nullptr;
  const sql::Expr* key = nullptr;  // without conversions that keep the order
  KeyOperator op = KeyOperator::kEqual;
  bool inclusive = false;  // of kBelow and kAbove
  std::vector<const sql::Expr*> values = {};
};

// Returns none unless the condition has such a form, with a key that reads the columns of `from`
// and values that do not. The key may be on either side.
std::optional<KeyCondition> AsKeyCondition(const Planner& planner, const binder::From& from,
                                           const sql::Expr& condition);

// Returns `expr` without conversions that keep equality and order: varchar as text, a domain as its
// base type, and COLLATE, which shows in the comparison instead.
const sql::Expr& WithoutRelabel(const sql::Expr& expr);

// Returns whether keys of this type are ordered, or at least equal, as the condition compares them.
bool ComparesAsKey(const KeyCondition& condition, const sql::Type& key);

// Returns a value of the condition with its constants folded, in a form that can be encoded as a
// key of that type; null if there is none. An integer may be wider than the key.
ExprPtr ValueForKey(const KeyCondition& condition, size_t value, const sql::Type& key);

// Returns whether `expr` depends on the row of `from`.
bool ReadsTable(const Planner& planner, const binder::From& from, const sql::Expr& expr);

bool IsIntegerType(const sql::Type& type);

}  // namespace borealis::planner
