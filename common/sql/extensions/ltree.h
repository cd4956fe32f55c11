// The paths and patterns of the extension ltree. Values of all three types are held as their text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/sql/error.h"

namespace borealis::sql::ltree {

inline constexpr size_t kLevelsMax = 65535;

using Labels = std::vector<std::string_view>;
Labels LabelsOf(std::string_view path);
// Returns whether the path is the ancestor itself or lies below it.
bool IsWithin(std::string_view path, std::string_view ancestor);

// These check the text of an ltree, lquery or ltxtquery, and return it as it is printed.
SqlResult<std::string> NormalPath(std::string_view text);
SqlResult<std::string> NormalPattern(std::string_view text);
SqlResult<std::string> NormalSearch(std::string_view text);

SqlResult<bool> MatchesPattern(std::string_view path, std::string_view pattern);
SqlResult<bool> MatchesSearch(std::string_view path, std::string_view search);
// Returns a path that all matches of a normal pattern are within.
std::string_view FixedStartOf(std::string_view pattern);

}  // namespace borealis::sql::ltree
