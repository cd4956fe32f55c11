// Computes sums, differences and products of integer and decimal columns, a block at a time.
//
// The loops check nothing. Instead each step has bounds that follow from the minimum and maximum of
// its columns, and an expression is accepted only if no step can leave the range of its type.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "common/sql/expr.h"
#include "storage-node/columns/segment_view.h"

namespace borealis::columns {

// Serves one scan of one segment, and borrows the view. Equal subexpressions are computed once.
class Arithmetic {
 public:
  // A value is a whole number of 10^-scale. It is of no meaning in rows where a column is NULL.
  struct Step {
    char op = 0;  // '+', '-', '*', 'c' for the column in slot `left`, or 'k' for the constant `min`
    size_t left = 0;
    size_t right = 0;
    int scale = 0;
    int64_t min = 0;
    int64_t max = 0;
    friend bool operator==(const Step&, const Step&) = default;
  };

  explicit Arithmetic(const SegmentView* view) : view_(view) {}

  // Returns the step that computes the expression; none if it has other operations or may overflow.
  std::optional<size_t> Add(const sql::Expr& expr);
  // Converts two steps to the larger of their scales. Returns false if that may overflow.
  bool Align(size_t* left, size_t* right);
  const Step& step(size_t index) const { return steps_[index]; }

  // Computes all steps for the selected rows of a block. No step may be added afterwards.
  void Run(size_t first_row, Selection rows);
  // Returns the results of a step, one for each of those rows.
  const int64_t* values(size_t step) const { return registers_.get() + step * kBlockRows; }

 private:
  std::optional<size_t> AddColumn(const sql::Expr& expr);
  std::optional<size_t> AddConstant(const sql::Datum& value);
  std::optional<size_t> AddCall(const sql::Expr& expr);
  std::optional<size_t> AddOperation(char op, size_t left, size_t right, int scale);
  std::optional<size_t> Push(const Step& step);

  const SegmentView* view_;
  std::vector<Step> steps_;
  std::unique_ptr<int64_t[]> registers_;
};

inline bool IsIntegerType(sql::TypeOid type) {
  return type == sql::oid::kInt2 || type == sql::oid::kInt4 || type == sql::oid::kInt8;
}

}  // namespace borealis::columns
