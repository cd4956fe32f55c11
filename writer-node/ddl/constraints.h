// Adds and changes the constraints of a table.
#pragma once

#include <string>
#include <vector>

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

// A constraint of a statement, with the columns that it names or is written after.
struct ConstraintClause {
  const parser::ConstraintDef* definition = nullptr;
  std::vector<std::string> columns;
};

// Adds the constraints to `table`, which the caller stores: checks, then keys, then foreign keys.
// Unless `is_new`, validates the rows and builds indexes. A new table gets its primary index here,
// be it the hidden row id.
SqlStatus AddConstraints(Context& c, TableDescriptor* table, std::vector<ConstraintClause> clauses,
                         bool is_new);

// Adds a primary key or unique constraint over `index`, which has no id yet.
SqlStatus AddKeyConstraint(Context& c, TableDescriptor* table, IndexDescriptor index,
                           bool initially_deferred, bool is_new);

// Adds an index with the definition of one of `source`, and its constraint if it has one.
SqlResult<IndexId> AddIndexLike(Context& c, const TableDescriptor& source, IndexDescriptor index,
                                TableDescriptor* table, bool is_new);
// Adds a check constraint, or merges it with an equal one if one of the two is inherited.
SqlStatus AddOrMergeCheck(Context& c, TableDescriptor* table, ConstraintDescriptor check,
                          bool is_new);

// Returns the constraint of that name; 42704 if there is none.
SqlResult<ConstraintDescriptor*> RequireConstraint(TableDescriptor* table, const std::string& name);
// Fails with 42710 if the table has a constraint of that name.
SqlStatus CheckConstraintNameIsFree(const TableDescriptor& table, const std::string& name);
// Checks the rows against a check constraint or foreign key.
SqlStatus ValidateConstraint(Context& c, const TableDescriptor& table,
                             const ConstraintDescriptor& constraint);
SqlStatus AddExclusion(Context& c, TableDescriptor* table, const parser::ConstraintDef& definition,
                       bool is_new);  // exclusion.cc

}  // namespace borealis::ddl
