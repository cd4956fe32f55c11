// Declares bound queries. bound.h explains how columns are numbered.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/sql/expr.h"
#include "common/sql/functions.h"
#include "common/sql/types.h"
#include "writer-node/binder/calls.h"
#include "writer-node/catalog/descriptors.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/parser/ast.h"

namespace borealis::binder {

using sql::ExprPtr;

struct BoundColumn {
  int id = -1;
  std::string name;
  sql::Type type;
};

struct Query;
using QueryPtr = std::unique_ptr<Query>;

struct BoundModify;
struct Family;  // family.h

// A WITH query that is evaluated once. One that was inlined has neither member.
struct CommonTable {
  std::string name;
  QueryPtr query;
  std::shared_ptr<BoundModify> modify;
};

enum class FromKind : uint8_t { kTable, kSubquery, kFunction, kJoin, kCte, kWorkTable, kSequence };

struct From;
using FromPtr = std::unique_ptr<From>;

// An item of FROM. Its columns have ids; a join shows those of its sides as well. It is LATERAL if
// it reads columns of other items.
struct From {
  FromKind kind = FromKind::kTable;
  std::string alias;
  std::vector<BoundColumn> columns;  // kTable: of all columns of the descriptor, in its order
  ExprPtr filter;                    // the WHERE of a sub-select that the planner replaced by it
  // Of a table: what row-level security requires, and a security barrier through which the table is
  // changed. It is tested before anything else.
  ExprPtr policy;

  catalog::TablePtr table;        // kTable
  catalog::SequencePtr sequence;  // kSequence
  catalog::Oid check_as = 0;      // whose privileges on the table or view count
  // Of a table that stands for those below it too. The columns are `tableoid`, and a record that
  // is the whole row as its own table has it.
  std::shared_ptr<const Family> family;
  std::vector<BoundColumn> system_columns;

  QueryPtr query;          // kSubquery: columns[i] is its i-th visible output
  catalog::TablePtr view;  // kSubquery: the view that it stands for, if any

  std::vector<SetCall> calls;  // kFunction: they advance together
  bool ordinality = false;

  const CommonTable* cte = nullptr;  // kCte
  int work_table = -1;               // kWorkTable: Query::work_table of its recursive union
  std::vector<ExprPtr> depends_on;   // both: the outer values that decide its rows

  parser::JoinType join = parser::JoinType::kInner;  // kJoin
  FromPtr left;
  FromPtr right;
  ExprPtr on;                   // may be null
  std::vector<ExprPtr> merged;  // the values of `columns`, for FULL JOIN ... USING
};

struct OutputColumn {
  ExprPtr expr;
  std::string name;
  sql::Type type;
  // Where it comes from, for RowDescription; 0: computed.
  uint32_t table_oid = 0;
  int16_t attnum = 0;
};

struct SortSpec {
  int output = 0;  // position in Query::outputs
  bool descending = false;
  bool nulls_first = false;
  friend bool operator==(const SortSpec&, const SortSpec&) = default;
};

struct AggregateSpec {
  int id = -1;  // the column that holds its result
  const sql::Aggregate* aggregate = nullptr;
  std::vector<ExprPtr> direct_args;    // of an ordered-set aggregate; they read group keys
  std::vector<SortSpec> within_group;  // of an ordered-set aggregate: the order of `args`
  std::vector<ExprPtr> args;
  bool distinct = false;
  ExprPtr filter;
  std::vector<std::pair<ExprPtr, SortSpec>> order_by;
  sql::Type type;
};

struct GroupKey {
  int id = -1;  // the column that holds it above the aggregation
  ExprPtr expr;
  bool dependent = false;  // it follows from the other keys, and so is not compared
};

// GROUPING(...).
struct GroupingCall {
  int id = -1;
  std::vector<int> keys;      // positions in Query::group_by
  std::vector<ExprPtr> args;  // until GROUP BY has been bound
};

struct WindowCall {
  WindowFunction function = WindowFunction::kAggregate;
  std::string name;
  AggregateSpec spec;  // id, args and type are those of any function
};

struct Window {
  std::vector<ExprPtr> partition_by;
  std::vector<std::pair<ExprPtr, SortSpec>> order_by;
  WindowFrame frame;
  std::vector<WindowCall> calls;
};

// When a set-returning call runs: before the first step that reads its value.
enum class SetStage : uint8_t { kBeforeGroups, kBeforeWindows, kBeforeSort, kAfterSort };

// A set-returning call in an expression. Calls of one stage and level advance together.
struct SetColumn {
  int id = -1;
  SetCall call;
  sql::Type type;
  SetStage stage = SetStage::kAfterSort;
  int level = 0;  // how deep such calls nest in its arguments
};

struct LockSpec {
  int relation_first_column = -1;  // id of the first column of the locked FROM item
  parser::LockStrength strength = parser::LockStrength::kUpdate;
  parser::LockWait wait = parser::LockWait::kBlock;
};

// A SELECT, VALUES or set operation.
struct Query {
  std::vector<CommonTable*> with;  // owned by the statement
  bool barrier = false;     // the conditions of outer queries must not see the rows that it drops
  bool simplified = false;  // by the planner

  // Plain SELECT: the items of FROM are joined as a product.
  std::vector<FromPtr> from;
  ExprPtr where;
  bool aggregated = false;
  std::vector<GroupKey> group_by;
  // Positions in group_by, without dependent keys. Empty: there is one set, of all keys.
  std::vector<std::vector<int>> grouping_sets;
  std::vector<GroupingCall> groupings;
  std::vector<AggregateSpec> aggregates;
  ExprPtr having;
  std::vector<Window> windows;
  std::vector<SetColumn> set_columns;
  std::vector<LockSpec> locks;
  bool locking = false;            // a FOR UPDATE or the like applies to it
  bool locking_by_itself = false;  // and that is its own clause, not an outer query's

  // VALUES, when not empty: outputs[i].expr is null then.
  std::vector<std::vector<ExprPtr>> values;

  // Set operation: both sides have as many visible outputs, cast to this query's output types.
  parser::SetOp op = parser::SetOp::kNone;
  bool all = false;
  QueryPtr left;
  QueryPtr right;
  // Of a recursive UNION: a column number that stands for the current iteration. Else -1.
  int work_table = -1;

  // Of any: the first `visible` are the answer, the others are for ORDER BY.
  std::vector<OutputColumn> outputs;
  size_t visible = 0;
  bool distinct = false;
  std::vector<int> distinct_on;  // positions in outputs
  std::vector<SortSpec> order_by;
  ExprPtr limit;
  ExprPtr offset;
  bool with_ties = false;
};

// A sub-select inside an expression.
struct Subquery {
  QueryPtr query;
  bool of_policy = false;
};

}  // namespace borealis::binder
