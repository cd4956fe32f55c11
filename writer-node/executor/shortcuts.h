// Decides from its plan whether a statement is likely to need no round for its snapshot. The
// transaction checks what was really read (txn/shortcuts.cc), so a wrong guess costs only time.
#pragma once

#include <cstdint>

#include "writer-node/executor/executor.h"

namespace borealis::executor {

txn::Shortcut ShortcutFor(const planner::Plan& plan, const ExecContext& context);

// Returns the secondary index by which an UPDATE or DELETE has found its rows, if each of its keys
// has led to one. An entry cannot change while its row is locked.
IndexId FollowedIndex(const planner::Plan& plan, uint64_t rows_affected);

// Returns whether the plan updates one row by its key, and has no other effect.
bool MayShareCommit(const planner::Plan& plan);

}  // namespace borealis::executor
