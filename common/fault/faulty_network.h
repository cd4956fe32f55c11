// A network whose links to chosen peers can be cut or slowed while the program runs.
//
// It needs no privileges and no help from the network plugin. As with TCP, a cut loses no bytes:
// they are held, and arrive in order when it ends. Connecting across a cut times out.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/env/net.h"

namespace borealis::fault {

struct LinkFault {
  std::vector<env::HostPort> peers;  // Numeric hosts. Port 0 matches every port.
  bool cut = false;
  env::Duration delay{};  // Added to everything that is sent.
  env::MonotonicTime until;
};

// Loop thread only; all its streams live on that loop. `below` is borrowed.
class FaultyNetwork : public env::Network {
 public:
  explicit FaultyNetwork(env::Network& below);

  // Applies the fault to open and future connections, in addition to those in force.
  void Add(LinkFault fault);

  Result<std::unique_ptr<env::Listener>> Listen(const std::string& address, OnAccept on_accept,
                                                env::ListenOptions options = {}) override;
  void Connect(const std::string& address, env::Duration timeout, OnConnect done) override;
  env::Loop& loop() override { return below_.loop(); }

 private:
  env::Network& below_;
  const std::shared_ptr<std::vector<LinkFault>> faults_;  // Shared with the streams.
};

}  // namespace borealis::fault
