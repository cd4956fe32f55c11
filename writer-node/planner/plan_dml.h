// Declares the plan nodes that change rows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "writer-node/planner/plan_node.h"

namespace borealis::planner {

struct CheckConstraint {
  std::string name;
  ExprPtr condition;  // over the table's row; false (not NULL) is 23514
};

// What INSERT, UPDATE and DELETE have in common. Yields `returning` for each changed row, computed
// over the table's row (new for INSERT and UPDATE, old for DELETE) followed by the child's row. The
// child is read to its end before the first change: a statement never meets its own changes.
struct DmlNode : UnaryNode {
  using UnaryNode::UnaryNode;
  catalog::TablePtr table;
  std::string alias;
  std::vector<CheckConstraint> checks;
  std::vector<ExprPtr> returning;  // empty: none (columns is empty then)
  // Foreign keys to look at: this table's own constraints whose columns change (positions in
  // table->constraints, and the table they point at), and those of others that point at columns
  // that change.
  struct OutboundKey {
    size_t constraint = 0;
    catalog::TablePtr parent;
  };
  std::vector<OutboundKey> outbound;
  std::vector<catalog::InboundForeignKey> inbound;
};

enum class ConflictAction : uint8_t { kError, kNothing, kUpdate };
struct Insert final : DmlNode {
  Insert() : DmlNode(NodeKind::kInsert) {}
  // For each column of the table, in order, its value over the child's row (defaults included; the
  // executor fills a hidden row id, whose expression is null).
  std::vector<ExprPtr> values;
  ConflictAction on_conflict = ConflictAction::kError;
  // The unique index that decides (kUpdate always has one; kNothing without: any unique index).
  std::optional<IndexId> conflict_index;
  // kUpdate: column position := expression over (existing row, the row proposed for insertion).
  std::vector<std::pair<int, ExprPtr>> conflict_set;
  ExprPtr conflict_where;  // over the same; may be null
};

// The child yields the old row (all columns of the table), followed by columns of FROM.
struct Update final : DmlNode {
  Update() : DmlNode(NodeKind::kUpdate) {}
  std::vector<std::pair<int, ExprPtr>> set;  // column position := expression over the child's row
  // The indexes whose columns `set` changes; others need no new entry.
  std::vector<IndexId> changed_indexes;
  bool changes_primary_key = false;
};

// The child yields the old row, followed by columns of USING.
struct Delete final : DmlNode {
  Delete() : DmlNode(NodeKind::kDelete) {}
};

}  // namespace borealis::planner
