// Binds the expressions that the catalog stores with a table.
#pragma once

#include "writer-node/binder/binder.h"
#include "writer-node/binder/table_rules.h"

namespace borealis::binder {

class Binder;

// Binds the keys and the predicate of an index. The table need not be in the catalog.
sql::SqlResult<catalog::IndexExpressions> BindIndexExpressions(
    const catalog::TableDescriptor& table, const catalog::IndexDescriptor& index,
    const BindOptions& options);
// Does the same within a statement. Throws BindFailure.
catalog::IndexExpressions BindIndexExpressions(Binder& binder, const catalog::TablePtr& table,
                                               const catalog::IndexDescriptor& index);

// Binds what each stored row of the table must obey, and the checks of its columns' domains.
sql::SqlResult<RuleSetPtr> BindRowRules(const catalog::TablePtr& table, const BindOptions& options);

// Binds the rules for a statement that inserts rows and may update or delete some, and makes the
// statement depend on all tables involved. Throws BindFailure.
RuleSetPtr BindRules(Binder& binder, const catalog::TablePtr& table, bool updates, bool deletes);

}  // namespace borealis::binder
