// Declares what a node needs to go on with the newest version of a row that changed before it was
// locked, as PostgreSQL does in read committed. Only plans with Plan::acts have it; the others run
// again instead.
#pragma once

#include <memory>
#include <vector>

#include "writer-node/planner/plan_node.h"

namespace borealis::binder {
struct Family;
}  // namespace borealis::binder

namespace borealis::planner {

// Where the node's input row holds the row of a table that it locks.
struct LockedRow {
  catalog::TablePtr table;
  std::vector<size_t> slots;  // of all columns of the table
  // Of a table that stands for those below it too: the last two columns of its FamilyScan.
  std::shared_ptr<const binder::Family> family;
  std::vector<size_t> family_slots;
};

// An expression over the input row, which is evaluated again if one of `slots` has changed.
struct DependentExpr {
  ExprPtr expr;
  std::vector<size_t> slots;
  bool is_volatile = false;  // then any change counts
};

struct Recheck {
  std::vector<LockedRow> rows;
  std::vector<DependentExpr> conditions;  // the input row stays if they all hold
  std::vector<DependentExpr> outputs;     // of LockRows: its first columns; null where constant
  // These decide which rows the other items of FROM yield. After a change the statement has to run
  // again.
  std::vector<size_t> opaque_slots;
  bool may_rescan = false;  // running the node's child again has no effect
};

}  // namespace borealis::planner
