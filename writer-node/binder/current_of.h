// Binds WHERE CURRENT OF. Rows have no physical address, so it compares the table's primary key
// with that of the cursor's row, which the cursor's query returns in hidden outputs.
#pragma once

#include <string>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

// Adds the hidden outputs, if each row of the query comes from one row of each of its tables.
void AddCursorKeys(Statement* statement);
// Returns the condition for the target of an UPDATE or DELETE.
ExprPtr BindCurrentOf(Binder& binder, const std::string& cursor, const BoundModify& modify);

}  // namespace borealis::binder
