// PURE: the NetworkPolicies of a cluster. They deny all ingress that is not listed here.
//
//   to                 port         from
//   members            frames       members, writers, readers and backup pods of this cluster
//   members            admin        the operator, backup pods
//   writers, readers   admin        the operator
//   writers, readers   SQL          spec.networkPolicy.clients, the operator, chaos and backup pods
//   all                metrics      spec.networkPolicy.monitors
//
// An omitted list of the spec means everybody.
#pragma once

#include <map>
#include <string>

#include "operator/specs/specs.h"

namespace borealis::specs {

// The writers' and readers' second SQL port, whose sessions are read-only.
constexpr int kReadOnlySqlPort = 5433;

// Returns the policies by name.
std::map<std::string, Json> NetworkPolicies(const api::Cluster& cluster,
                                            const std::string& operator_namespace);

}  // namespace borealis::specs
