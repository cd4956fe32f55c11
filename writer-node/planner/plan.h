// The physical plan of one statement: what the executor runs.
//
// A Plan is immutable once made and holds no state of an execution: the plan cache shares it
// between sessions and threads. It borrows nothing; table descriptors are shared with the catalog.
//
// Rows and slots. Each node yields rows of `columns.size()` values. An expression of a node reads
// its input row by sql::Expr column slots: slot i is the i-th value of
//   - a scan:              its own output row (all columns of the table, in the descriptor's order;
//                          those not in `needed` may be left NULL)
//   - a node with a child: the child's row
//   - a join:              the left child's row followed by the right child's
// A node computes its output row as its comment says.
//
// Parameters. kParam's slot n - 1 is parameter n. $1..$user_params come from the client. Numbers
// from user_params + 1 to total_params are internal: a nested loop or a subplan sets them from its
// current row before its inner side is opened (again), and expressions inside read them as
// parameters. They never hold a value across executions. kOuterColumn does not occur in a plan.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "writer-node/binder/code_use.h"
#include "writer-node/binder/cursor_key.h"
#include "writer-node/binder/privileges.h"
#include "writer-node/binder/relation_locks.h"
#include "writer-node/catalog/row_keys.h"
#include "writer-node/planner/plan_dml.h"
#include "writer-node/planner/plan_node.h"
#include "writer-node/planner/plan_scan.h"

namespace borealis::planner {

// The child's rows for which it is true.
struct Filter final : UnaryNode {
  Filter() : UnaryNode(NodeKind::kFilter) {}
  ExprPtr condition;
  bool once = false;  // it is over parameters, and tested before the child is opened
};

// One row of `exprs` for each of the child's.
struct Project final : UnaryNode {
  Project() : UnaryNode(NodeKind::kProject) {}
  std::vector<ExprPtr> exprs;
};

struct SortKey {
  int slot = 0;  // of the child's row
  bool descending = false;
  bool nulls_first = false;
};

// The child's rows in order (stable not promised); with `limit` only the first limit + offset of
// them need be kept (the Limit above still cuts).
struct Sort final : UnaryNode {
  Sort() : UnaryNode(NodeKind::kSort) {}
  std::vector<SortKey> keys;
  size_t presorted = 0;  // the child's rows are in the order of so many first keys already
  ExprPtr limit;         // over parameters; null: all
  ExprPtr offset;        // over parameters; null: 0
};

// A NULL limit is none; a negative one is 2201W, a negative offset 2201X.
struct Limit final : UnaryNode {
  Limit() : UnaryNode(NodeKind::kLimit) {}
  ExprPtr limit;
  ExprPtr offset;
  std::vector<SortKey> ties;  // WITH TIES: rows equal to the last one in these follow it
};

struct AggregateCall {
  const sql::Aggregate* aggregate = nullptr;
  std::vector<ExprPtr> direct_args;  // of an ordered-set aggregate, over the group's keys
  std::vector<ExprPtr> args;         // over the child's row; none for count(*)
  bool distinct = false;
  ExprPtr filter;                   // may be null
  std::vector<ExprPtr> order_by;    // over the child's row
  std::vector<SortKey> order_keys;  // over the values of order_by followed by those of args
  sql::Type type;                   // of the result
};

// Groups the rows by each set of keys. Yields the keys (NULL where not in the set), the calls'
// results, then the GROUPING masks. An empty set has exactly one group, also of no input. NULLs are
// one group. Order unspecified, unless `sorted` is set.
struct Aggregate final : UnaryNode {
  Aggregate() : UnaryNode(NodeKind::kAggregate) {}
  std::vector<ExprPtr> keys;
  std::vector<std::vector<int>> sets;  // positions in keys
  std::vector<int> dependent_keys;     // in no set: they have one value in each group
  std::vector<AggregateCall> calls;
  std::vector<std::vector<int>> groupings;
  bool plain = false;
  // There is one set, and the rows of each group are adjacent. Groups then keep their order, and
  // the input is read only a little ahead of the group that is asked for.
  bool sorted = false;
};

// The first row of each group of equal values in `slots` (empty: all columns).
struct Distinct final : UnaryNode {
  Distinct() : UnaryNode(NodeKind::kDistinct) {}
  std::vector<int> slots;
  bool sorted = false;  // equal rows are adjacent; only then is the order kept
};

// The child's rows, kept for later openings.
struct Materialize final : UnaryNode {
  Materialize() : UnaryNode(NodeKind::kMaterialize) {}
  std::vector<int> params;  // the internal parameters that the child reads
};

// SELECT ... FOR UPDATE and its like: locks the rows of these tables, found by their primary key at
// the given slots; passes the child's rows on.
struct LockTarget {
  catalog::TablePtr table;
  std::vector<int> key_slots;  // of the primary index's columns, in its order

  parser::LockStrength strength = parser::LockStrength::kUpdate;
  parser::LockWait wait = parser::LockWait::kBlock;
  // If it is set, `key_slots` are instead those of the last two columns of a FamilyScan.
  std::shared_ptr<const binder::Family> family = {};
};
struct LockRows final : UnaryNode {
  LockRows() : UnaryNode(NodeKind::kLockRows) {}
  std::vector<LockTarget> targets;
  std::unique_ptr<const Recheck> recheck;  // with Plan::acts; its rows are parallel to the targets
};

enum class JoinKind : uint8_t { kInner, kLeft, kRight, kFull, kSemi, kAnti };

// Semi and anti joins yield the left row; the others left and right (NULLs for the absent side).
// With `output`, a join yields only those slots of that row.
struct JoinNode : PlanNode {
  using PlanNode::PlanNode;
  JoinKind join = JoinKind::kInner;
  PlanPtr left;
  ExprPtr condition;                       // beside the keys, over left and right; null: true
  std::optional<std::vector<int>> output;  // ascending; may be empty
};

// For each left row: sets `bindings`, opens the right side again. kInner, kLeft, kSemi, kAnti.
struct NestedLoop final : JoinNode {
  NestedLoop() : JoinNode(NodeKind::kNestedLoop) {}
  PlanPtr right;
  std::vector<ParamBinding> bindings;  // over the left row
};

// For each left row: the rows of `table` whose first columns of `index` equal `keys` (over the left
// row, of the columns' types; a NULL finds nothing), that pass `filter` (over the table's row). The
// executor looks up many left rows at a time; the left order is kept. kInner, kLeft, kSemi, kAnti.
struct LookupJoin final : JoinNode, TableAccess {
  LookupJoin() : JoinNode(NodeKind::kLookupJoin) {}
  IndexId index;
  std::vector<ExprPtr> keys;
  bool unique = false;      // at most one row for each key
  bool index_only = false;  // as that of an IndexScan
  // After so many left rows, reading the whole table into a hash table costs less than going on
  // with look-ups. The left order is kept then too. 0: never.
  double hash_after_rows = 0;
};

// Builds a hash table of the right side. Keys are equal by the types' equality; NULLs match
// nothing. All join kinds. Without keys (FULL only) every pair meets.
struct HashJoin final : JoinNode {
  HashJoin() : JoinNode(NodeKind::kHashJoin) {}
  PlanPtr right;
  std::vector<ExprPtr> left_keys;    // over the left row
  std::vector<ExprPtr> right_keys;   // over the right row
  std::vector<sql::Type> key_types;  // to hash and compare both sides by
  // The internal parameters that the right side reads. The table is kept until one changes.
  std::vector<int> right_params;
  bool keeps_order = false;  // of the left side; it then cannot spill
};

// Both sides come in the order of their keys, and the left order is kept. NULLs match nothing.
// kInner, kLeft, kSemi, kAnti.
struct MergeJoin final : JoinNode {
  MergeJoin() : JoinNode(NodeKind::kMergeJoin) {}
  PlanPtr right;
  std::vector<SortKey> left_keys;    // of the left row
  std::vector<SortKey> right_keys;   // of the right row, with the same directions
  std::vector<sql::Type> key_types;  // to compare both sides by
};

// UNION ALL appends; the others compare whole rows, NULLs being equal.
struct SetOp final : PlanNode {
  SetOp() : PlanNode(NodeKind::kSetOp) {}
  parser::SetOp op = parser::SetOp::kUnion;
  bool all = false;
  PlanPtr left;
  PlanPtr right;
  std::vector<SortKey> order;  // of UNION ALL, if not empty: both sides have it, and it is kept
};

// ----------------------------------------------------------------------------------- the plan

// A sub-select inside an expression: sql::ExprKind::kSubplan, whose slot is the position in
// Plan::subplans and whose subplan_kind says what it makes of the rows. It has one column (kExists:
// any number), of which ANY and ALL compare each value with args[0] by `function`.
struct Subplan {
  PlanPtr plan;
  std::vector<ParamBinding>
      bindings;            // over the row of the expression; empty: run once, keep the answer
  bool of_policy = false;  // it reads today's rows, also where the statement reads the past
};

// A WITH query that is evaluated once.
struct PlannedCte {
  std::string name;
  PlanPtr plan;
};

// A constant like 'users'::regclass: the name, and what it was looked up to be.
struct NameDependency {
  sql::TypeOid type = 0;
  std::string text;
  uint32_t oid = 0;
};

enum class CommandKind : uint8_t { kSelect, kInsert, kUpdate, kDelete, kMerge };
// Returns "SELECT", "INSERT" and so on.
inline const char* CommandName(CommandKind command) {
  constexpr const char* kNames[] = {"SELECT", "INSERT", "UPDATE", "DELETE", "MERGE"};
  return kNames[static_cast<size_t>(command)];
}

struct Plan {
  CommandKind command = CommandKind::kSelect;
  PlanPtr root;
  std::vector<Subplan> subplans;
  std::vector<PlannedCte> ctes;
  // The columns for the client: those of the root, of which the first `visible` are sent.
  std::vector<OutputColumn> columns;
  size_t visible = 0;
  std::vector<binder::CursorKey> cursor_keys;
  std::vector<sql::Type> param_types;  // $1..
  int user_params = 0;
  int total_params = 0;
  bool read_only = true;  // changes and locks nothing
  // Each stored table is read by whole keys of unique indexes only, and by no more than a few: the
  // statement has no range to certify. With one DML node above: the fast auto-commit path.
  bool point_access_only = false;
  bool calls_volatile = false;
  // It changes or locks rows, and has effects that would show if it ran twice. So it locks each row
  // before it acts on it (executor/row_follower.h).
  bool acts = false;
  binder::CodeUse code;
  bool reads_virtual_tables = false;
  // Stored tables it was made for: if any is now defined otherwise, or gone, plan again. (The same
  // schema version is not enough: DDL that was rolled back had taken it as well.)
  std::vector<catalog::TablePtr> dependencies;
  // Those of them that have rows which it reads, locks or changes. The others are there for their
  // foreign keys.
  std::vector<catalog::TablePtr> accessed;
  // Of the first few of its tables. An execution makes those of the others when it needs them.
  std::vector<catalog::TableCodec> codecs;
  std::vector<binder::RequiredPrivilege> privileges;  // to check at each execution
  binder::RelationLocks locks;                        // to take before each execution
  // User-defined types that it names or that its columns have: plan again when one changes.
  std::vector<sql::TypeOid> types;
  catalog::SnapshotPtr types_catalog;  // where they were looked up; null if there are none
  bool modifying_ctes = false;         // WITH has an INSERT, UPDATE or DELETE
  std::vector<NameDependency> names;   // plan again when one is something else
  // The foreign keys to the changed table. Their tables are among the dependencies, but one more or
  // less shows nowhere else: the definition of the changed table says nothing of them.
  TableId changed;
  size_t inbound = 0;
  // It read names that another schema object could take (search path): plan again when the path
  // differs.
  std::vector<std::string> search_path;
};
using PlanRef = std::shared_ptr<const Plan>;

// PostgreSQL's EXPLAIN as lines: "Index Scan using t_pkey on t  (cost=0.00..1.00 rows=1)".
std::vector<std::string> ExplainPlan(const Plan& plan, bool costs = true, bool verbose = false);

}  // namespace borealis::planner
