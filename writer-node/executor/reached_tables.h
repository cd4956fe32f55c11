// Locks the tables that a statement reaches only while it runs: partitions that get a row, and the
// other sides of foreign keys. Internal to the executor.
#pragma once

#include "writer-node/executor/state.h"

namespace borealis::executor {

// Takes the lock, and makes the commit fail if the table's definition changes in a way that
// concerns a statement which reads its rows, or `may_change` them. If the plan's definition is
// outdated by then, it sets ExecState::plan_outdated and fails.
SqlStatus ReachTable(ExecState* state, const catalog::TableDescriptor& table, wire::LockKind mode,
                     bool may_change);

// Does the same for a caller that can go on by a newer definition. Returns null if `table` is
// current, and else the present catalog, which lives as long as the state.
SqlResult<const catalog::CatalogSnapshot*> ReachTableOrRenew(ExecState* state,
                                                             const catalog::TableDescriptor& table,
                                                             wire::LockKind mode, bool may_change);

// Sets ExecState::plan_outdated, and returns the error for a statement that cannot run again.
SqlStatus DefinitionHasChanged(ExecState* state, const catalog::TableDescriptor& table);

}  // namespace borealis::executor
