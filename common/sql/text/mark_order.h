// Spares ICU the ordering of long runs of combining marks, which takes it quadratic time and cannot
// be interrupted.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace borealis::sql {

// Returns the text in NFD, or with `compatibility` in NFKD, if it has such a run. Else returns
// none.
std::optional<std::string> DecomposeIfManyMarks(std::string_view text, bool compatibility);
// Returns whether the text has more marks than any real one would have in one run.
bool HasManyMarks(std::string_view text);

}  // namespace borealis::sql
