// The fault hooks of a member or writer: the Faults service of proto/fault.proto.
#pragma once

#include <mutex>
#include <string>

#include "common/base/ids.h"
#include "common/env/thread.h"
#include "common/fault/faulty_disk.h"
#include "common/fault/faulty_network.h"
#include "common/rpc/admin_server.h"

namespace borealis::v1 {
class InjectRequest;
}

namespace borealis::fault {

// Outlives the admin server and all users of its network and files.
class Injector {
 public:
  // Unless `enabled`, it refuses every fault and wraps nothing. `has_disk` is false for a writer.
  Injector(bool enabled, ClusterId cluster, env::Network& network, bool has_disk);
  ~Injector();

  // Returns the network for connections between members and writers.
  env::Network& network() { return enabled_ ? faulty_network_ : plain_network_; }
  env::FileSystem& files() { return enabled_ ? disk_ : env::PosixFileSystem(); }
  FaultyDisk& disk() { return disk_; }

  // Registers the service. Call it before the server starts.
  void Register(rpc::AdminServer& server);

 private:
  Status Inject(const v1::InjectRequest& request);
  Status InjectLinkFault(const v1::InjectRequest& request);
  void LosePower();

  const bool enabled_;
  const ClusterId cluster_;
  const bool has_disk_;
  env::Network& plain_network_;
  FaultyNetwork faulty_network_;
  FaultyDisk disk_{env::PosixFileSystem()};
  std::once_flag power_lost_;
  env::Thread last_moments_;  // Ends the process after a power loss.
};

}  // namespace borealis::fault
