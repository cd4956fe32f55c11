// The arguments of `borealis-ctl fault`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "proto/fault.pb.h"

namespace borealis::ctl {

// Parses a type of proto/fault.proto, written as "cut-link", followed by any of duration-ms=N,
// delay-ms=N and peer=IP[:PORT]. Returns nothing for other words; the node checks the values.
std::optional<v1::InjectRequest> ParseFault(const std::vector<std::string>& words);

}  // namespace borealis::ctl
