// Declares what every change of a table's rows must obey and maintain, in bound form.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/sql/expr.h"
#include "writer-node/binder/family.h"
#include "writer-node/catalog/index_entries.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {
class TableFeed;
}  // namespace borealis::catalog

namespace borealis::binder {

struct IndexRule {
  catalog::IndexExpressions expressions;
  std::vector<size_t> positions;  // of the table's columns that the entry depends on
};

// Both ends of a foreign key.
struct ForeignKeyRule {
  catalog::TablePtr child;
  catalog::TablePtr parent;
  const catalog::ConstraintDescriptor* constraint = nullptr;  // one of the child's
  // Of an inbound key: the referenced columns in the changed table, which may be a partition of
  // `parent`.
  std::vector<ColumnId> referenced = {};
  // For each referencing column, where an action can need them: its default, and the new value of
  // the referenced column (slot 0) as a value of the referencing one.
  std::vector<sql::ExprPtr> defaults = {};
  std::vector<sql::ExprPtr> cascades = {};
  std::vector<sql::ExprPtr> nulls = {};  // a null, checked against the column's domain
};

struct TriggerRule {
  const catalog::TriggerDescriptor* trigger = nullptr;  // one of the table's
  sql::ExprPtr when = {};  // over the old row followed by the new one; may be null
};

// The column slots of all expressions are positions in the table's row. None has a parameter or a
// sub-select, so the planner passes them on as they are.
struct TableRules {
  catalog::TablePtr table;
  std::vector<std::pair<size_t, sql::ExprPtr>> generated;    // by column position
  std::vector<std::pair<std::string, sql::ExprPtr>> checks;  // in the order of their names
  std::vector<IndexRule> indexes;                            // parallel to table->secondary
  std::vector<ForeignKeyRule> outbound;
  std::vector<ForeignKeyRule> inbound;  // empty if the statement only inserts
  std::vector<TriggerRule> triggers;    // those that are enabled, in the order in which they fire
  std::shared_ptr<const catalog::TableFeed> feed;  // null unless the table is published
  // Of a table that the statement or an action names. The set has the rules of all members of the
  // family that can hold rows.
  std::vector<PartitionCheck> bounds;
  FamilyPtr family;
};

// The rules of a statement's target and of every table that its referential actions can reach.
using RuleSet = std::map<TableId, TableRules>;
using RuleSetPtr = std::shared_ptr<const RuleSet>;

}  // namespace borealis::binder
