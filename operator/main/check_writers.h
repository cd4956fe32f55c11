// borealis-operator --check-writers, which `helm test` runs.
#pragma once

#include <string>

#include "operator/kube/client.h"

namespace borealis::operator_main {

// Queries each writer of each running cluster in `ns` (empty: all namespaces) through its own
// Service, and prints a line for each. Returns the exit code: 0 if all of them answered.
int CheckWriters(const kube::Config& config, const std::string& ns);

}  // namespace borealis::operator_main
