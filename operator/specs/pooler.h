// PURE: the pods of spec.pooler, and the Services by which they find the writers.
#pragma once

#include <string>
#include <vector>

#include "operator/specs/pods.h"

namespace borealis::specs {

constexpr char kPoolerRole[] = "pooler";
constexpr int kProxyLinkPort = 7003;  // of writers and readers

// Returns 0 without spec.pooler.
int PoolerReplicas(const api::Cluster& cluster);
std::string PoolerName(const api::Cluster& cluster, int ordinal);
std::string PoolerImage(const api::Cluster& cluster, const Revision& revision);

// The pod's hash leaves out the image of the release: replacing a pod closes its clients, and an
// upgrade of the database must not. Fails with kInvalidArgument if the template has the wrong form.
Result<Json> PoolerPod(const api::Cluster& cluster, const Identity& identity, int ordinal,
                       const PodInputs& inputs);

// Returns what makes a writer or reader accept links.
PodExtras ProxyLinkExtras();
bool AcceptsProxyLinks(const Json& container);
// Returns a headless Service that lists all writers and readers, and one that leads to any of them.
std::vector<Json> ProxyLinkServices(const api::Cluster& cluster);

}  // namespace borealis::specs
