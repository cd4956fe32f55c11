// A test of one column against constants, prepared once: an IN list of integers or of bytewise
// text, or LIKE with no wildcard but "%". It cannot fail.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "common/sql/batch/row_batch.h"
#include "common/sql/expr.h"

namespace borealis::sql {

struct Register;

// Borrows the expression.
class ColumnPredicate {
 public:
  // Returns null for any other expression.
  static std::unique_ptr<ColumnPredicate> Of(const Expr& expr);

  // Stores the result for each row. Returns false if the rows are to be left to EvalInto().
  bool Run(RowBatch rows, Register* out) const;

 private:
  enum class Kind : uint8_t { kIntegerIn, kTextIn, kLike };

  bool PrepareList(const Expr& expr);
  bool PrepareLike(const Expr& expr);
  bool HasText(std::string_view text) const;
  bool MatchesPattern(std::string_view text) const;

  Kind kind_ = Kind::kIntegerIn;
  size_t slot_ = 0;
  bool negated_ = false;
  bool padded_ = false;            // trailing blanks do not count
  std::vector<int64_t> integers_;  // ascending
  // The items, ordered by length and then by bytes; or what lies between the "%" of a pattern.
  std::vector<std::string_view> texts_;
};

}  // namespace borealis::sql
