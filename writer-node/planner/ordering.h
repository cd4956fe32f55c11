// Declares the order of a plan's rows, and what the consumer of those rows asks for. Private to
// this module.
#pragma once

#include <set>
#include <vector>

#include "common/sql/expr.h"

namespace borealis::planner {

class Planner;

inline constexpr double kAllRows = 1e30;

struct OrderedColumn {
  int id = -1;  // a column's number, or what OrderIdOf() returns for an expression
  bool descending = false;
  bool nulls_first = false;
  bool not_null = false;
};

// What the consumer of a plan's rows would gain from. Only `distinct_columns` changes the rows: a
// plan may ignore a request, so the consumer checks the order that it gets.
struct SortRequest {
  std::vector<OrderedColumn> columns;  // may be empty
  // It stops after so many rows, if they come in that order.
  double wanted_rows = kAllRows;
  // It merges the rows into at most so many groups, and `wanted_rows` counts those.
  double groups = kAllRows;
  bool any_order = false;  // rows that agree in the columns only have to be adjacent
  bool hashes = false;     // without the order it uses a hash table, and does not sort
  // If not 0, it uses only the first of the rows that agree in so many first columns.
  size_t distinct_columns = 0;
  bool guarded = false;  // a Fallback can take over if the wanted rows do not come early

  bool limited() const { return wanted_rows < kAllRows; }
};

// Returns the number of a column, and for any other expression a negative number that is the same
// for all equal expressions of the statement. Returns -1 for one that no index can hold.
int OrderIdOf(Planner& planner, const sql::Expr& expr);
// Returns that number for the expression of an index, or -1 if no order has asked for it.
int FindOrderId(const Planner& planner, const sql::Expr& key, const sql::Type& key_type);

// Returns the columns of the expression that has this negative number.
std::set<int> ColumnsOfOrderId(const Planner& planner, int id);

// Returns by how many first columns of the request rows with this order and these constant columns
// are sorted. With `any_order` that is all or none.
size_t SortedColumns(const std::vector<OrderedColumn>& order, const std::set<int>& constant,
                     const SortRequest& request);

}  // namespace borealis::planner
