// Parses the body of a routine.
#pragma once

#include <memory>

#include "common/sql/error.h"
#include "writer-node/catalog/code_descriptors.h"
#include "writer-node/plpgsql/program.h"

namespace borealis::plpgsql {

// Parses the source of a routine in PL/pgSQL or SQL. Does not look at the catalog.
sql::SqlResult<std::shared_ptr<const Program>> ParseRoutine(
    const catalog::RoutineDescriptor& routine);

}  // namespace borealis::plpgsql
