// Turns plain-text passwords into SCRAM verifiers.
#pragma once

#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/env/random.h"

namespace borealis::session {

// Both apply SASLprep first, as clients do. An empty password is kInvalidArgument.
Result<std::string> MakePasswordVerifier(std::string_view password, env::Random& random);
bool PasswordMatches(std::string_view verifier, std::string_view password);

}  // namespace borealis::session
