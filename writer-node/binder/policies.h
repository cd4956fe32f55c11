// Applies the policies of row-level security to a statement: docs/design/routines.md.
#pragma once

#include <string>

#include "common/sql/session_context.h"
#include "writer-node/binder/binder.h"

namespace borealis::binder {

class Binder;

// Checks a condition over the table's rows, and returns its stored form.
sql::SqlResult<catalog::ViewDefinition> DefinePolicyCondition(const catalog::TableDescriptor& table,
                                                              const std::string& condition,
                                                              const BindOptions& options);

// Restricts a table in FROM to the rows that the policies for a command show. `command` is a letter
// of pg_policy.polcmd. With `reads`, those for SELECT apply as well. Throws BindFailure.
void RestrictRows(Binder& binder, From* from, char command, bool reads);
// Restricts the target of a statement that is otherwise bound, and adds the checks of its new rows.
// `role` is the view owner whose policies apply, or 0. `behind_barrier` says that ApplyBarriers()
// follows, whose conditions read the rows. Throws BindFailure.
void ApplyPolicies(Binder& binder, BoundModify* modify, catalog::Oid role, bool behind_barrier);
// Makes an UPDATE or DELETE test the conditions of security barriers in this order, after the
// policies and before its own.
void ApplyBarriers(std::vector<ExprPtr> conditions, BoundModify* modify);
// Returns whether any policies apply, and records that the statement depends on the answer.
bool IsRestricted(Binder& binder, const catalog::TableDescriptor& table, catalog::Oid role);

}  // namespace borealis::binder
