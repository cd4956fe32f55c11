// Keeps the constraint checks that a transaction has deferred. Internal to the executor; deferred.h
// is the session's side.
#pragma once

#include "writer-node/executor/value_list.h"

namespace borealis::executor {

// Names its constraint by id, as the tables may be renamed before it runs.
struct PendingCheck {
  enum class Kind : uint8_t {
    kReferences,  // new values of a foreign key's columns
    kLostKeys,    // keys that the referenced table has lost
    kUnique,      // new values of a unique constraint's columns
  };
  Kind kind = Kind::kReferences;
  TableId changed;  // the table whose rows were changed
  TableId owner;    // the table that has the constraint
  catalog::Oid constraint = 0;
  friend bool operator==(const PendingCheck&, const PendingCheck&) = default;
};

// Returns whether the constraint is deferred now, by its definition or by SET CONSTRAINTS.
bool IsDeferred(txn::Txn& txn, const catalog::ConstraintDescriptor& constraint);
// Adds a check of these values. ROLLBACK TO an earlier savepoint removes it again.
SqlStatus Defer(ExecState* state, const PendingCheck& check, const ValueList& values);
// Runs and removes the pending checks: all, or those whose constraints are no longer deferred.
// Requires that the state's catalog is that of the transaction's snapshot.
SqlStatus RunPendingChecks(ExecState* state, bool all);

}  // namespace borealis::executor
