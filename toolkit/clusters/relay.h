// Copies bytes between a SQL client and a tunnel.
//
// A tunnel opens even if the pod's process is dead; the error only follows. So the relay keeps what
// the client sends until the pod's first byte, and can replay it on another tunnel. That is safe
// because a writer executes nothing before it has answered the startup message.
#pragma once

#include <string>

#include "common/env/polled_socket.h"
#include "operator/kube/api.h"
#include "toolkit/client/tunnel.h"

namespace borealis::plugin {

// Not thread-safe. Holds a bounded amount of data: a slow side stops the reading of the other.
class Relay {
 public:
  Relay(env::PolledSocket& client, const kube::Stopper& stopper)
      : client_(client), stopper_(stopper) {}

  // Runs until one side has closed or the stopper stops (OK), or until the tunnel fails.
  Status Run(Tunnel& tunnel);
  // Returns whether the connection can no longer move to another tunnel.
  bool pinned() const { return pinned_; }
  // Returns false if the client has closed its connection. For use between runs.
  bool ClientIsThere();

 private:
  // Returns the client's new bytes, and notes when it has closed.
  std::string ReadClient();
  // These return whether they moved anything.
  Result<bool> Download(Tunnel& tunnel);
  Result<bool> Upload(Tunnel& tunnel);

  env::PolledSocket& client_;
  const kube::Stopper& stopper_;
  std::string opening_;  // all that the client has sent, until the connection is pinned
  std::string for_client_;
  bool pinned_ = false;
  bool client_closed_ = false;
};

}  // namespace borealis::plugin
