// Finds the classes of columns that conditions make equal to each other, or to a value. Private to
// this module.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// Only built-in equalities within one family of types and under one deterministic collation count.
// Those are transitive, and reveal nothing of a row but their result.
struct EqualClass {
  std::vector<const sql::Expr*> columns;  // as the conditions have them
  const sql::Expr* value = nullptr;       // reads none of the local columns; may be null
  std::set<int> given_value;              // the columns that a condition equates with a value
  // The columns that all have the same bounds, and the share of the values within those.
  std::set<int> bounded;
  double bounded_share = 1;
};

// Borrows the conditions.
class EqualColumns {
 public:
  // All other columns count as values.
  explicit EqualColumns(const std::set<int>& local) : local_(local) {}

  // Notes a condition that holds. Returns whether it equates two local columns.
  bool Add(const sql::Expr& condition);
  // Returns null for a column that is equal to nothing.
  const EqualClass* ClassOf(int id) const;
  // Returns the classes of two or more columns.
  std::vector<EqualClass> Classes() const;
  // Returns the pairs of values that one class was given. No row passes unless they are equal.
  const auto& value_pairs() const { return value_pairs_; }
  // Returns the column that the condition compares with values, by <, <=, >, >= or IN, in a way
  // that holds for any column equal to it; else null.
  const sql::Expr* BoundedColumn(const sql::Expr& condition) const;

 private:
  void AddValue(const sql::Expr* value, EqualClass* to);
  size_t Enter(const sql::Expr& column);
  bool IsLocalColumn(const sql::Expr& expr) const;
  bool IsValue(const sql::Expr& expr) const;

  const std::set<int>& local_;
  std::vector<EqualClass> classes_;  // one that was merged into another is empty
  std::map<int, size_t> class_of_;
  std::vector<std::pair<const sql::Expr*, const sql::Expr*>> value_pairs_;
};

// Returns the number of the column that the expression is, apart from relabeling; else -1.
int ColumnIdOf(const sql::Expr& expr);
// Returns whether it is an equality that classes are made of, whatever its two sides are.
bool IsPlainEquality(const sql::Expr& condition);
// Returns `column = other`, for a column of a class and its value or another of its columns.
ExprPtr MakeEquality(const sql::Expr& column, const sql::Expr& other);
// Returns a condition of EqualColumns::BoundedColumn() with `other` in the place of that column.
ExprPtr WithColumnReplaced(const sql::Expr& condition, const sql::Expr& column,
                           const sql::Expr& other);

}  // namespace borealis::planner
