// ClusterOperation: one long action on a cluster, as an object with progress.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "common/base/status.h"

namespace borealis::api {

enum class OperationType {
  kTransferLeadership,
  kReplaceMember,
  kScrub,
  kRestart,
  kDrainWriter,
  kForceBootstrap
};

struct ClusterOperation {
  std::string name, ns, uid, cluster;
  int64_t generation = 0;
  OperationType type = OperationType::kTransferLeadership;
  // Its pod's name. TransferLeadership: empty leaves the choice to the log; Scrub: empty means all;
  // ForceBootstrap: empty means the one with the newest log.
  std::string member;
  int timeout_seconds = 60;  // of TransferLeadership: a replacement takes as long as its data
  bool restart_members = true, restart_writers = true, update_images = false;  // of Restart
};

// Reads, defaults and checks. kInvalidArgument with a sentence that names the field.
Result<ClusterOperation> ParseClusterOperation(const nlohmann::json& object);

}  // namespace borealis::api
