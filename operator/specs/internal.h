// What the files of specs share.
#pragma once

#include "operator/specs/specs.h"

namespace borealis::specs {

constexpr size_t kHostNameMax = 63;  // a DNS label, and a Kubernetes label's value

// "shop-storage-zone-a-"
std::string MemberPodPrefix(const api::Cluster& cluster, const std::string& zone);

// Parts of every pod that the operator makes.
std::string Listen(int port);
Json HttpProbe(const char* path, int initial, int period, int failures);
Json ContainerSecurity();
// With `assigned_uids` the platform chooses user and group, as OpenShift does.
Json EmptyPodSpec(bool assigned_uids = false);

}  // namespace borealis::specs
