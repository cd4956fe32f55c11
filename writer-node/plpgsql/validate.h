// Checks the body of a routine that is being created.
#pragma once

#include "common/sql/error.h"
#include "writer-node/binder/binder.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::plpgsql {

// Checks the syntax and the declared types. The statements of a function in SQL are bound as well,
// unless it is polymorphic. `options` has a catalog with the routine in it, as it may call itself.
sql::SqlStatus ValidateBody(const catalog::RoutinePtr& routine, const binder::BindOptions& options);

// Turns the body "RETURN ..." or "BEGIN ATOMIC ... END" into its stored form, and sets
// `references`.
sql::SqlStatus StoreStandardBody(catalog::RoutineDescriptor* routine,
                                 const binder::BindOptions& options);

}  // namespace borealis::plpgsql
