// Declares the bound form of the statements that change rows.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "writer-node/binder/bound_query.h"

namespace borealis::binder {

struct TableRules;  // table_rules.h
class ViewTarget;   // view_target.h

enum class ModifyKind : uint8_t { kInsert, kUpdate, kDelete, kMerge };
enum class ConflictAction : uint8_t { kError, kNothing, kUpdate };

// The new values of a row. Generated columns and the hidden row id are left to the executor.
struct BoundAssignments {
  // Column number := the record of a SET (a, b) = (SELECT ...). `columns` read its fields.
  std::vector<std::pair<int, ExprPtr>> records;
  std::vector<std::pair<size_t, ExprPtr>> columns;  // column position := value
};

struct BoundMergeWhen {
  bool matched = false;
  parser::MergeAction action = parser::MergeAction::kNothing;
  ExprPtr condition;  // may be null
  BoundAssignments set;
};

// A condition that row-level security puts on a row. A row that fails it is an error.
struct PolicyCheck {
  // The first two are about the new row, the others about the existing one.
  enum class Moment : uint8_t { kInsert, kUpdate, kConflict, kMergeUpdate, kMergeDelete };
  Moment moment = Moment::kInsert;
  std::string message;
  ExprPtr condition;
};

// Returns the arbiters of an ON CONFLICT whose target has parameters, for their values. 42P10.
using ArbiterInference =
    std::function<sql::SqlResult<std::vector<IndexId>>(const std::vector<sql::Datum>& params)>;

// INSERT, UPDATE, DELETE or MERGE, as a statement or as an item of WITH.
struct BoundModify {
  ModifyKind kind = ModifyKind::kInsert;
  catalog::TablePtr table;
  std::string alias;
  std::shared_ptr<ViewTarget> view;  // while it is bound, if the statement names a view
  std::shared_ptr<const std::map<TableId, TableRules>> rules;

  // INSERT. Without `source` there is one row of no columns, or COPY supplies the rows.
  QueryPtr source;
  std::vector<BoundColumn> source_columns;
  // UPDATE and DELETE: the first item is the target. MERGE: the join of source and target.
  std::vector<FromPtr> from;
  ExprPtr where;  // of COPY FROM: over new_columns

  std::vector<BoundColumn> old_columns;  // the target's row before the change
  std::vector<BoundColumn> new_columns;  // and after it
  BoundAssignments set;                  // INSERT and UPDATE
  std::vector<BoundMergeWhen> whens;
  // WITH CHECK OPTION: the name of a view, and its condition over new_columns.
  std::vector<std::pair<std::string, ExprPtr>> view_checks;
  // The same for the row that ON CONFLICT DO UPDATE finds, which every view must show.
  std::vector<std::pair<std::string, ExprPtr>> conflict_view_checks;
  std::vector<PolicyCheck> policy_checks;  // over policy_columns
  std::vector<BoundColumn> policy_columns;

  ConflictAction on_conflict = ConflictAction::kError;
  std::vector<IndexId> arbiters;
  ArbiterInference infer_arbiters;            // if set, it takes the place of `arbiters`
  bool any_arbiter = false;                   // ON CONFLICT has no target
  std::vector<BoundColumn> excluded_columns;  // the proposed row
  BoundAssignments conflict_set;              // over old_columns and excluded_columns
  ExprPtr conflict_where;

  // Over new_columns (DELETE: old_columns), the other FROM items, and the column number `xmax`.
  std::vector<OutputColumn> returning;
  int xmax = -1;
  int table_oid = -1;  // the column number of the new row's `tableoid`, if the table has a family
};

// Calls `fn` for each expression of the statement, as ForEachExpr() does for a query.
void ForEachExpr(BoundModify* modify, const std::function<void(ExprPtr*)>& fn);

}  // namespace borealis::binder
