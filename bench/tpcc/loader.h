// Loads the initial population of clause 4.3.3.
#pragma once

#include <string>

#include "bench/tpcc/inputs.h"
#include "common/base/status.h"

namespace borealis::tpcc {

// Fills the empty tables of schema.sql by COPY. The same scale always gives the same rows.
Status Load(const std::string& uri, const Scale& scale);

}  // namespace borealis::tpcc
