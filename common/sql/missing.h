// The names of what PostgreSQL 15 has. They tell a feature that Borealis lacks (0A000) from a
// mistake in the statement (42883, 42704), so look a name up here only after it was not found.
#pragma once

#include <string_view>

namespace borealis::sql {

bool IsPostgresFunction(std::string_view name);
bool IsPostgresOperator(std::string_view op);
// For an overload of a function or operator that has other overloads here, given as "f(a, b)" or
// "a op b".
bool IsMissingOverload(std::string_view signature);
bool IsPostgresType(std::string_view name);

}  // namespace borealis::sql
