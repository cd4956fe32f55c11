// Deferred constraints, as the session and DDL see them. Their state lives in the transaction and
// follows its savepoints. The functions need only `txn`, `catalog` and `session` of the context,
// and `snapshot` for the name of the database.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "writer-node/executor/executor.h"

namespace borealis::executor {

bool HasDeferredChecks(txn::Txn* txn);

// Runs all deferred checks as a statement of their own. It must be called before Txn::Commit(), and
// the transaction must be rolled back if it fails.
sql::SqlStatus CheckDeferredConstraints(const ExecContext& context);

// Runs SET CONSTRAINTS; no names mean ALL. Checks that are no longer deferred run at once.
sql::SqlStatus SetConstraints(const ExecContext& context,
                              const std::vector<parser::RelationName>& names,
                              const std::vector<std::string>& search_path, bool deferred);

// Fails with 55006 if changes of the table have checks pending. `command` is, for example,
// "ALTER TABLE". Unique and exclusion constraints are checked now, and count only if violated.
sql::SqlStatus CheckNoPendingChecks(const ExecContext& context,
                                    const catalog::TableDescriptor& table,
                                    std::string_view command);

}  // namespace borealis::executor
