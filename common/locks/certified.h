// How the log checks table locks, which the leader keeps in memory and may lose.
//
// A holder of a mode that DML does not take modifies a marker key for that mode when it commits.
// Every holder reads the markers of the conflicting modes, as of its grant; a holder of SHARE or
// more also reads all rows of the table. So of two transactions that held conflicting locks at the
// same time, and of which the weaker one changed rows, the second to commit fails.
#pragma once

#include "common/wire/lock_messages.h"
#include "common/wire/request.h"

namespace borealis::locks {

struct TableLock {
  TableId table;
  wire::LockKind kind = wire::LockKind::kAccessShare;
  IndexId rows;     // the table's primary index; none if it has no rows, or for a weak mode
  Version granted;  // Client::leader_version() at the grant
};

// Adds the accesses that stand for the lock to its holder's commit request.
void AddTableLock(const TableLock& lock, wire::RequestBuilder* request);

// Two more markers stand for changes of a table's definition that concern its rows: one for all of
// them, and one for those that were made without a lock. GRANT or COMMENT touches neither.
Bytes DefinitionMarker(TableId table, bool unlocked);
void AddDefinitionChange(TableId table, bool unlocked, Version base, wire::RequestBuilder* request);

// Returns whether the key is a marker.
bool IsLockMarker(ByteView key);

}  // namespace borealis::locks
