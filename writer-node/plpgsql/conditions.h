// Names the SQLSTATEs, as RAISE and EXCEPTION do.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace borealis::plpgsql {

// Returns the SQLSTATEs of a name such as "unique_violation". A few names have two; an unknown one
// has none.
std::vector<std::string> SqlstatesNamed(std::string_view name);

// Returns whether the text is five digits or upper-case letters.
bool IsSqlstate(std::string_view text);

// Returns whether a handler for `condition` catches the error. A condition that ends with "000" is
// a whole class, and "" is OTHERS.
bool ConditionMatches(std::string_view condition, std::string_view sqlstate);

// Returns a key word as messages spell it.
std::string UpperCase(std::string_view word);

}  // namespace borealis::plpgsql
