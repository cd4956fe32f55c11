// Enforces the privileges on built-in functions and on the system schemas. Private to this module.
//
// All of this does nothing in a database where they are the initial ones. A change of them alters
// CatalogSnapshot::routines_digest(), so no plan that was bound before it is used again.
#pragma once

#include <string>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

// Fails with 42501 unless the role may call the function or aggregate, if it is a built-in one.
void RequireSystemFunction(Binder& binder, catalog::Oid oid, int location);
// Does the same for the calls that stand for one node of the syntax tree, which are at the top of
// `expr`. In a stored expression, which may run as another role, the call checks for itself.
void RequireSystemCalls(Binder& binder, sql::Expr* expr);
// Fails with 42501 if a name is qualified by a system schema that the role may not use.
void RequireSystemSchema(Binder& binder, const std::string& name, int location);

}  // namespace borealis::binder
