// Makes the names of objects that a statement leaves unnamed, as PostgreSQL does.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace borealis::ddl {

inline constexpr size_t kNameBytesMax = 63;

// Returns the name in double quotes, for a message.
std::string Quoted(std::string_view name);

// Returns "table_column1_column2_label", with the first two parts shortened to fit a name, and with
// a number after the label if `taken` says so.
std::string ChooseName(std::string_view table, const std::vector<std::string>& columns,
                       std::string_view label,
                       const std::function<bool(const std::string&)>& taken);

}  // namespace borealis::ddl
