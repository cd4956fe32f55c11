// Prepares users' text for the log and the statistics views. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace borealis::session {

// Returns whether the text may set a role's password, at any depth of quoting. It need not be valid
// SQL.
bool MaySetPassword(std::string_view text);
// Returns the text without comments, and with '?' for each constant and for what follows PASSWORD.
// All constants go, because code can put a statement together from any of them.
std::string WithoutSecrets(std::string_view text);
// Returns WithoutSecrets() if MaySetPassword(), and else the text.
std::string HidePasswords(std::string_view text);

// Cuts the text into at most `parts_max` values of log fields, and at least one. Each fits a line
// also after escaping. Bytes that are not UTF-8 become '?', and Unicode's line breaks are spelled
// out. The last part ends with "..." if text is left over.
std::vector<std::string> SplitForLog(std::string_view text, size_t parts_max);
// Returns the same for a name: one short value.
std::string NameForLog(std::string_view name);

}  // namespace borealis::session
