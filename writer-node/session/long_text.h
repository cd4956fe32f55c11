// Parses statements whose text is long enough to matter for the writer's memory and its loop.
#pragma once

#include <string_view>
#include <vector>

#include "writer-node/parser/parser.h"
#include "writer-node/spill/workspace.h"

namespace borealis::session {

// As parser::Parse(). The parser can neither yield nor stop, so a long text is parsed on another
// thread while the fiber waits, and is refused with 53200 if its tree would not fit in memory.
sql::SqlResult<std::vector<parser::ParsedStatement>> ParseWithinBudget(std::string_view text,
                                                                       spill::Workspace* workspace);

}  // namespace borealis::session
