// Converts between YAML and JSON.
#pragma once

#include <string>

#include "operator/kube/api.h"

namespace borealis::plugin {

// Parses the first document. Unquoted numbers and booleans get their JSON types.
Result<kube::Json> ParseYaml(const std::string& text);

// Returns block-style YAML that ends in a newline. Strings that a parser could take for another
// type are quoted.
std::string ToYaml(const kube::Json& value);

}  // namespace borealis::plugin
