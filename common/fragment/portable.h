// Decides which expressions and aggregates members may run, for the planner, the executor and the
// members alike.
//
// A portable expression has only plain built-in types and immutable functions from a short list.
// Their results depend on nothing but their arguments, and their cost is bounded. The evaluator
// aborts on a value of the wrong type, so a member checks each node and each value that it is
// given.
#pragma once

#include <functional>
#include <optional>
#include <span>

#include "common/fragment/fragment.h"

namespace borealis::fragment {

// The type of a column that members can only pass on, count and test for NULL.
inline constexpr sql::TypeOid kOpaque = 0;
inline constexpr size_t kNodesMax = 4096;  // of all expressions of a fragment
inline constexpr int kDepthMax = 32;
inline constexpr size_t kConstantBytesMax = 8192;

// Returns the type that stands for `type` in a fragment; kOpaque if there is none.
sql::TypeOid PortableType(const sql::Type& type);
// Returns whether the value is one of a portable type, and of a size that members compute with.
bool IsPortableValue(sql::TypeOid type, const sql::Datum& value);
// These check one node, key or call, whose arguments have been checked. Columns are left to the
// caller.
bool IsPortableNode(const sql::Expr& node);
bool IsPortableKey(const sql::Expr& key);
bool IsPortableCall(const Call& call);
bool HasPortableKeys(const Join& join);
// Returns whether the aggregate adds floats, so that its result depends on how the rows are split.
bool AddsFloats(const sql::Aggregate& aggregate);
// Returns whether members that know only kOldestFragmentVersion can run the fragment.
bool FitsOldestVersion(const Fragment& fragment);
// Returns whether no later conjunct may be tested before this one. The planner wraps row-level
// security policies in IS TRUE, and the conditions of a security barrier are in no scan's filter.
inline bool IsBarrier(const sql::Expr& conjunct) {
  return conjunct.kind == sql::ExprKind::kBooleanTest && conjunct.test == sql::BooleanTest::kTrue &&
         !conjunct.negated;
}

// Translates the expressions of a plan.
class Translator {
 public:
  // Returns the value of an expression without columns; none if it fails.
  using Evaluate = std::function<std::optional<sql::Datum>(const sql::Expr&)>;

  // `slots` has the position in Fragment::columns for each slot of the table's row, or -1.
  // Parameters and stable calls become constants. An empty `evaluate` makes them NULL, which is
  // enough to learn what can be translated.
  Translator(std::vector<int> slots, Evaluate evaluate)
      : slots_(std::move(slots)), evaluate_(std::move(evaluate)) {}

  // Returns false if parameters and stable calls become NULL.
  bool evaluates() const { return evaluate_ != nullptr; }
  // Returns null if the expression is not portable.
  sql::ExprPtr Translate(const sql::Expr& expr) { return Node(expr, 1); }
  // Sets the fragment's filter to the portable conjuncts of the condition, up to the first barrier
  // that is not portable. Returns whether that is all of them.
  bool SetFilter(const sql::Expr* condition, Fragment* fragment);
  // Translates later expressions as ones over another row, in which slot i is slot slots[i] of the
  // present one, or is not available if that is -1.
  void MapSlots(std::span<const int> slots);
  // Makes the row longer by these slots, which are given as in the constructor.
  void AppendSlots(std::span<const int> slots) {
    slots_.insert(slots_.end(), slots.begin(), slots.end());
  }
  // These return false if the key or call is not portable.
  bool AddKey(const sql::Expr& key, Fragment* fragment);
  bool AddCall(const sql::Aggregate& aggregate, std::span<const sql::ExprPtr> args,
               const sql::Expr* filter, Fragment* fragment);

 private:
  sql::ExprPtr Node(const sql::Expr& expr, int depth);
  sql::ExprPtr Constant(const sql::Type& type, sql::Datum value);
  std::optional<sql::Datum> ValueOf(const sql::Expr& expr) const;
  bool AddItems(const sql::Expr& array, sql::Expr* list);
  // Returns false at a barrier that is not portable. Clears *whole if it leaves a conjunct out.
  bool AddConjuncts(const sql::Expr& condition, std::vector<sql::ExprPtr>* parts, bool* whole);

  std::vector<int> slots_;
  const Evaluate evaluate_;
  size_t nodes_ = 0;
  size_t regexes_ = 0;
};

}  // namespace borealis::fragment
