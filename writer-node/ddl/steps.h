// Runs online DDL as a series of short transactions beside the statement's own.
// docs/design/online-ddl.md.
#pragma once

#include <functional>

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

using Step = std::function<SqlStatus(Context&)>;

// Fails once the statement is cancelled, and lets other sessions run.
SqlStatus CheckStepCancel(Context& c);

// Runs `steps` while the statement's transaction holds SHARE UPDATE EXCLUSIVE, which keeps other
// DDL off the table and lets reads and writes go on.
SqlStatus WithTableHeld(Context& c, TableId table, const std::function<SqlStatus()>& steps);

// Releases the locks of a statement that is its whole transaction, and has worked in steps only. A
// commit with them would lose to the steps.
void ReleaseLocksForSteps(Context& c);

// Runs a step in a new transaction, and commits it. Fails with 40001 if it loses.
SqlStatus RunStep(Context& c, const Step& step);
// Runs a step in a new transaction that is rolled back, so nothing that it reads is certified.
SqlStatus RunReadingStep(Context& c, const Step& step);
// Runs a step that changes the table's descriptor, as often as it takes. It runs at a moment when
// no transaction is writing to the table, so that none fails on the change.
SqlStatus RunChangingStep(Context& c, TableId table, const Step& step);
// Does the same for a change that writers need not know of. Those that wait for locks do not notice
// it, so it runs at once where they are the rule.
SqlStatus RunQuietStep(Context& c, TableId table, const Step& step);
// Runs a step that gives the table a write-only index, or changes one, and returns when no
// transaction can commit any more that has written by the former definition. `then` commits only
// with that certainty. Where transactions wait for locks, nobody pauses: it waits for those whose
// lock conflicts with `awaited`.
SqlStatus RunFencedStep(Context& c, TableId table, LockKind awaited, const Step& step,
                        const Step& then);
// Runs a step that changes tables in `mode`, as often as it takes. The statement's transaction must
// hold the locks for it, since a cancel does not end a step's wait.
SqlStatus RunStepUnderLocks(Context& c, LockKind mode, const Step& step);
// Waits in the statement's own transaction until no other is writing to the table, and holds
// writers off until it ends.
SqlStatus HoldOffWriters(Context& c, TableId table);

}  // namespace borealis::ddl
