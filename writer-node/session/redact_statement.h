// Removes the values from a statement's text, for the report of a crash.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

namespace borealis::session {

// Writes the text to `out` with '?' for each constant and without comments, as far as it fits, and
// returns the length. The text may be cut off anywhere. It does not allocate, so a signal handler
// may call it. Defined in normalize_query.cc.
size_t RedactStatement(std::string_view text, std::span<char> out);

}  // namespace borealis::session
