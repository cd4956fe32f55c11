// Keeps the firings of constraint triggers that a transaction has deferred. They follow its
// savepoints.
#pragma once

#include <memory>
#include <optional>

#include "common/sql/error.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/executor/executor.h"
#include "writer-node/executor/row_store.h"

namespace borealis::executor {

// One firing as a row of a queue: the trigger, the event, and the old and new row where the event
// has them.
struct TriggerEvent {
  TableId table;
  catalog::Oid trigger = 0;
  uint32_t event = 0;
  sql::Row old_row = {};
  sql::Row new_row = {};
  // Set if confined code has deferred it, to that code's author. It stays confined when it fires.
  std::optional<catalog::Oid> confined_by = {};

  sql::Row ToRow() const;
  static TriggerEvent FromRow(const sql::Row& row);
};

// Appends the events of one statement.
void DeferTriggers(const ExecContext& context, std::shared_ptr<const RowStore> events);

// Fires all of them, or those whose constraints are no longer deferred, and those that they cause.
// Runs as a statement of its own. The transaction must be rolled back if it fails.
sql::SqlStatus FireDeferredTriggers(const ExecContext& context, bool all);

// Returns whether the trigger waits for the end of the transaction, as things are now.
bool IsDeferredTrigger(txn::Txn& txn, const catalog::TableDescriptor& table,
                       const catalog::TriggerDescriptor& trigger);

}  // namespace borealis::executor
