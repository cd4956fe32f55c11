// Declares the bound forms of the statements that change rows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "writer-node/binder/bound_query.h"

namespace borealis::binder {

enum class ConflictAction : uint8_t { kError, kNothing, kUpdate };

struct BoundCheck {
  std::string name;
  ExprPtr condition;  // over the ids of `new_columns`
};

struct BoundInsert {
  catalog::TablePtr table;
  std::string alias;
  QueryPtr source;                          // null: one row of no columns
  std::vector<BoundColumn> source_columns;  // ids of the source's visible outputs
  std::vector<ExprPtr>
      values;  // for each column of the table, over source_columns; null: hidden row id
  std::vector<BoundColumn> new_columns;  // ids of the inserted (or updated) row
  std::vector<BoundCheck> checks;
  ConflictAction on_conflict = ConflictAction::kError;
  std::optional<IndexId> conflict_index;
  std::vector<BoundColumn> old_columns;       // the existing row
  std::vector<BoundColumn> excluded_columns;  // the proposed row
  std::vector<std::pair<int, ExprPtr>> conflict_set;
  ExprPtr conflict_where;
  std::vector<OutputColumn> returning;  // over new_columns
};

struct BoundUpdate {
  std::string alias;
  std::vector<FromPtr> from;  // the first is the target table
  ExprPtr where;
  std::vector<std::pair<int, ExprPtr>> set;  // column position := expression over the FROM columns
  std::vector<BoundColumn> new_columns;
  std::vector<BoundCheck> checks;
  std::vector<OutputColumn> returning;  // over new_columns and the columns of the other FROM items
};

struct BoundDelete {
  std::string alias;
  std::vector<FromPtr> from;  // the first is the target table
  ExprPtr where;
  std::vector<OutputColumn> returning;  // over the FROM columns
};

}  // namespace borealis::binder
