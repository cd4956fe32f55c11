// PURE: the pods of members, writers and readers.
//
// A pod's hash covers its inputs, not its rendering, so a later operator that renders the same
// inputs differently restarts nothing. Inputs that are empty do not count, so new ones can be
// added.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "operator/specs/specs.h"

namespace borealis::specs {

// What features add to a pod. Only labels and annotations reach pods of release 0.1.
struct PodExtras {
  // A change of these restarts the pod, in a maintenance window if the cluster has any.
  std::vector<std::string> flags = {};
  Json env = Json::array(), volumes = Json::array(), mounts = Json::array(), ports = Json::array(),
       init_containers = Json::array();
  std::map<std::string, std::string> restart_inputs = {};
  // A change of these restarts the pod without waiting for a window.
  std::map<std::string, std::string> urgent_inputs = {};
  bool urgent = false;  // if the pod is outdated for any reason, it does not wait for a window
  // A change of these restarts nothing. Labels and annotations are patched in place.
  std::vector<std::string> unhashed_flags = {};
  std::map<std::string, std::string> labels = {}, annotations = {};

  void Add(const PodExtras& more);
};

struct PodInputs {
  Revision revision;
  PodExtras extras = {};
  bool assigned_uids = false;  // the platform chooses user and group, as OpenShift does
};

// Returns "storage", "writer" or "reader" for a pod of the cluster.
std::string RoleOf(const api::Cluster& cluster, const std::string& pod);
// Returns the annotations that say which inputs a pod of that role was made from.
Json RevisionAnnotations(const api::Cluster& cluster, const Identity& identity,
                         const std::string& role, const PodInputs& inputs);
// Returns the part of a pod's metadata that is kept up to date while it runs.
Json PodMetadata(const api::Cluster& cluster, const std::string& name, const PodInputs& inputs);

Json MemberPod(const api::Cluster& cluster, const Identity& identity, const Member& member,
               const PodInputs& inputs);
// Returns the pod of a writer or reader. `rank` is above that of every earlier pod of this name
// (docs/design/exactly-once.md, "Ids").
Json WriterPod(const api::Cluster& cluster, const Identity& identity, const std::string& name,
               const PodInputs& inputs, int64_t rank = 0);

// Returns a pod that starts both programs of a revision and ends, which proves that the images can
// be pulled and run. Its containers are named after the roles.
Json PreflightPod(const api::Cluster& cluster, const PodInputs& inputs);
std::string PreflightName(const api::Cluster& cluster);

}  // namespace borealis::specs
