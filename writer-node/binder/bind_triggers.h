// Binds the triggers of a table.
#pragma once

#include <vector>

#include "writer-node/binder/binder.h"
#include "writer-node/binder/table_rules.h"
#include "writer-node/parser/ast.h"

namespace borealis::binder {

class Binder;

// Returns the rules of the enabled triggers, which point into `table`.
std::vector<TriggerRule> BindTriggers(Binder& binder, const catalog::TablePtr& table);
sql::SqlResult<std::vector<TriggerRule>> BindTriggers(const catalog::TablePtr& table,
                                                      const BindOptions& options);

// Binds WHEN over the old row followed by the new one. Requires a binder that has numbered no
// column.
sql::ExprPtr BindTriggerCondition(Binder& binder, const catalog::TableDescriptor& table,
                                  const std::string& stored);
// Checks the WHEN condition of a new trigger whose pg_trigger.tgtype is `type`.
sql::SqlStatus CheckTriggerCondition(const parser::Expr& when,
                                     const catalog::TableDescriptor& table, uint32_t type,
                                     const BindOptions& options);

// Returns whether triggers take the place of that kind of change of a view.
bool HasInsteadTrigger(const catalog::TableDescriptor& view, ModifyKind kind);

}  // namespace borealis::binder
