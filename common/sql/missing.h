// The names of what PostgreSQL 15 has. They tell a feature that Borealis lacks (0A000) from a
// mistake in the statement (42883, 42704), so look a name up here only after it was not found.
#pragma once

#include <string_view>

namespace borealis::sql {

bool IsPostgresFunction(std::string_view name);
bool IsPostgresOperator(std::string_view op);
bool IsPostgresType(std::string_view name);

}  // namespace borealis::sql
