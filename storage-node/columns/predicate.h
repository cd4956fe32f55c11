// Tests the rows of a segment by their codes, without decoding them.
//
// A predicate holds exactly where its condition is true, and never fails. What it knows about a
// type or an operator it mostly learns from the ordinary evaluator: by running the condition on
// each entry of a dictionary, or by bisection between a column's minimum and maximum. If the
// evaluator fails on any such value, there is no predicate, and the scan evaluates the rows
// themselves.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "common/sql/expr.h"
#include "storage-node/columns/arithmetic.h"
#include "storage-node/columns/segment_view.h"

namespace borealis::columns {

// Serves one scan of one segment, and borrows its columns.
class Predicate {
 public:
  static Predicate Always() { return Predicate(Kind::kAll); }
  static Predicate Never() { return Predicate(Kind::kAny); }
  // Holds for the codes of [low, high]. Requires low <= high <= column.code_max().
  static Predicate Range(const Column& column, uint64_t low, uint64_t high);
  // Holds for the codes that have a 1. Requires one element for each code.
  static Predicate Listed(const Column& column, std::vector<uint8_t> codes);
  // Holds where the column is NULL, or where it is not.
  static Predicate Nulls(const Column& column, bool null);
  // Holds where the order of two steps is among `orders`: 1 less, 2 equal, 4 greater.
  static Predicate Ordered(Arithmetic arithmetic, size_t left, size_t right, int orders);
  // Holds for the rows that `test` accepts. It is asked only for rows that are still in question.
  static Predicate ByRow(std::function<bool(size_t row)> test);
  // Holds where the other does not.
  static Predicate Except(Predicate other);
  static Predicate All(std::vector<Predicate> parts);
  static Predicate Any(std::vector<Predicate> parts);

  bool is_always() const { return kind_ == Kind::kAll && parts_.empty(); }
  bool is_never() const { return kind_ == Kind::kAny && parts_.empty(); }
  // Clears the mask of each row of the block for which it does not hold.
  void Apply(size_t first_row, std::span<uint8_t> mask);

 private:
  enum class Kind : uint8_t { kRange, kListed, kOrdered, kAll, kAny, kExcept, kByRow };

  explicit Predicate(Kind kind) : kind_(kind) {}
  void ApplyAny(size_t first_row, std::span<uint8_t> mask);
  void ApplyExcept(size_t first_row, std::span<uint8_t> mask);
  void ApplyOrdered(size_t first_row, std::span<uint8_t> mask);
  void ApplyByRow(size_t first_row, std::span<uint8_t> mask) const;

  Kind kind_;
  const Column* column_ = nullptr;
  uint64_t low_ = 0;   // in kOrdered, the left step
  uint64_t high_ = 0;  // in kOrdered, the right step
  int orders_ = 0;
  std::vector<uint8_t> listed_;
  std::unique_ptr<Arithmetic> arithmetic_;
  std::function<bool(size_t row)> test_;
  std::vector<Predicate> parts_;
};

// Returns none if the condition has to be evaluated on decoded rows. The context's session is asked
// whether to go on. compile_predicate.cc
std::optional<Predicate> CompilePredicate(const sql::Expr& condition, const SegmentView& view,
                                          sql::EvalContext* context);
// Returns a predicate that holds where no column of the expression is NULL.
Predicate WithoutNulls(const sql::Expr& expr, const SegmentView& view);

}  // namespace borealis::columns
