// Checks and records storage parameters: WITH (...), SET (...) and RESET (...).
#pragma once

#include <string_view>
#include <vector>

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

// `target` is "table", "view", or the method of an index. The parameters of tables and indexes tune
// PostgreSQL's heap, pages and vacuum; they are recorded for pg_class and change no answer.
SqlStatus SetOptions(std::string_view target, const std::vector<parser::Option>& options,
                     std::vector<catalog::NamedValue>* stored);
SqlStatus ResetOptions(const std::vector<parser::Option>& options,
                       std::vector<catalog::NamedValue>* stored);

}  // namespace borealis::ddl
