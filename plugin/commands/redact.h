// Removes secrets from what goes into a support bundle.
#pragma once

#include <string>
#include <string_view>

#include "operator/kube/api.h"

namespace borealis::plugin {

// Replaces the user information of URIs, and the rest of each line after a word such as "password"
// that a value follows.
std::string RedactText(std::string_view text);

// Also replaces the places where users put literal secrets: values of environment variables and of
// HTTP headers, the command lines of sidecars, postInitSQL, and the values of keys that are named
// like a secret. It looks into strings that hold JSON, such as kubectl's last applied
// configuration.
kube::Json RedactObject(kube::Json object);

}  // namespace borealis::plugin
