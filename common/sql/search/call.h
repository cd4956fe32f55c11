// Shared by the text search functions that take an optional configuration as their first argument.
#pragma once

#include "common/sql/functions_internal.h"
#include "common/sql/search/configuration.h"

namespace borealis::sql {

// Returns the configuration of the call, and advances *args past it if it is an argument. Else it
// is default_text_search_config.
SqlResult<const TsConfiguration*> TakeTsConfiguration(CallInfo& call, const Datum** args);

// Adds an immutable function with a regconfig before `args`, and a stable one without.
void AddWithTsConfiguration(RegistryBuilder* b, std::string_view name, std::vector<TypeOid> args,
                            TypeOid result, FunctionBody body);

}  // namespace borealis::sql
