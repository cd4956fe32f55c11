// Declares the plan nodes that change rows.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "writer-node/binder/bound_dml.h"
#include "writer-node/planner/plan_node.h"
#include "writer-node/planner/plan_recheck.h"

namespace borealis::binder {
struct TableRules;
struct Family;
}  // namespace borealis::binder

namespace borealis::planner {

// The new values of a row. `records` are computed over an input row and appended to it; `columns`
// (column position := value) are computed over the result.
struct Assignments {
  std::vector<ExprPtr> records;
  std::vector<std::pair<size_t, ExprPtr>> columns;
};

// What INSERT, UPDATE, DELETE and MERGE have in common. Yields `returning` for each changed row,
// computed over the table's row (new for INSERT and UPDATE, old for DELETE), the child's row,
// xmax and tableoid. The child is read to its end before the first change: a statement never meets
// its own changes.
struct DmlNode : UnaryNode {
  using UnaryNode::UnaryNode;
  catalog::TablePtr table;
  std::string alias;
  std::shared_ptr<const std::map<TableId, binder::TableRules>> rules;
  std::vector<size_t> old_slots;  // where the child's row has the target's columns
  // Where it has the last two columns of a FamilyScan of the target; empty without one.
  std::vector<size_t> family_slots;
  std::vector<ExprPtr> returning;  // empty: none (columns is empty then)
  // WITH CHECK OPTION: the name of a view, and its condition over the new row.
  std::vector<std::pair<std::string, ExprPtr>> view_checks;
  std::vector<binder::PolicyCheck> policy_checks;  // over a row of the table
  std::unique_ptr<const Recheck> recheck;  // with Plan::acts, unless it inserts or changes a view
  bool returns_xmax = false;
  // Sub-selects run between the writes, which must be held back for them not to be seen.
  bool reads_between_writes = false;
};

enum class ConflictAction : uint8_t { kError, kNothing, kUpdate };
struct Insert final : DmlNode {
  Insert() : DmlNode(NodeKind::kInsert) {}
  Assignments set;  // over the child's row, defaults included
  ExprPtr filter;   // COPY's WHERE, over the new row; may be null
  ConflictAction on_conflict = ConflictAction::kError;
  std::vector<IndexId> arbiters;  // the unique indexes whose conflicts ON CONFLICT handles
  binder::ArbiterInference infer_arbiters;  // if set, it takes the place of `arbiters`
  bool any_arbiter = false;                 // those of a partition's own indexes count too
  // kUpdate: over the existing row followed by the proposed one and tableoid.
  Assignments conflict_set;
  ExprPtr conflict_where;  // may be null
  // The views through which the existing row must be visible: a name, and a condition over it.
  std::vector<std::pair<std::string, ExprPtr>> conflict_view_checks;
};

// If the child yields a target row several times, it is updated once.
struct Update final : DmlNode {
  Update() : DmlNode(NodeKind::kUpdate) {}
  Assignments set;  // over the child's row
};

struct Delete final : DmlNode {
  Delete() : DmlNode(NodeKind::kDelete) {}
};

struct MergeWhen {
  bool matched = false;
  parser::MergeAction action = parser::MergeAction::kNothing;
  ExprPtr condition;  // over the child's row; may be null
  Assignments set;
};

// The child joins source and target; the target's columns are null where nothing matched. For each
// of its rows the first clause that applies is carried out.
struct Merge final : DmlNode {
  Merge() : DmlNode(NodeKind::kMerge) {}
  std::vector<MergeWhen> whens;
};

}  // namespace borealis::planner
