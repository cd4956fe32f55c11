// Server-wide defaults of session settings, which play the part of postgresql.conf.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"

namespace borealis::session {

using ServerDefaults = std::vector<std::pair<std::string, std::string>>;  // names and values

// Returns kInvalidArgument with the error that SET would give a superuser, or for a setting that
// belongs to a single transaction.
Status CheckServerDefaults(const ServerDefaults& defaults);

}  // namespace borealis::session
