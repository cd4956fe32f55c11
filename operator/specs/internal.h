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
// Returns the anti-affinity that spreads the pods of a role over nodes.
Json Apart(const api::Cluster& cluster, const std::string& role);
// Returns the tolerations of a pod that leaves a lost node after so many seconds.
Json Tolerations(int seconds);
// Makes the pod prefer the zone. With that zone gone it runs elsewhere.
void PreferZone(Json& spec, const Identity& identity, const std::string& zone);
// Returns the image of another program of the revision's release, such as "proxy".
std::string SiblingImage(const Revision& revision, const std::string& program);

}  // namespace borealis::specs
