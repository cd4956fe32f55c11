// Reads the names of catalog objects from text, as the reg* types do.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/sql/types.h"

namespace borealis::sql {

// Splits a."B".c into its identifiers, folded unless quoted. 42602.
SqlResult<std::vector<std::string>> SplitQualifiedName(std::string_view text);

}  // namespace borealis::sql
