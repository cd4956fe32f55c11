// Makes the heartbeats' gRPC calls, over one small connection for each pod.
//
// The operator stays connected to every pod, and channels of gRPC's library would take most of its
// memory. A heartbeat needs little of the protocol (gRPC's doc/PROTOCOL-HTTP2.md, RFC 9113): a
// unary call with an empty request, of which only success matters. A server sends the message only
// with the status OK, so the headers of an answer are never decoded, and need no HPACK table.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "common/env/net.h"
#include "common/tls/credentials.h"

namespace borealis::nodes {

// Thread-safe. Has a thread of its own.
class Poller {
 public:
  using Done = std::function<void(std::optional<Bytes> response)>;

  Poller();
  ~Poller();  // calls that are under way are dropped, without their `done`

  // Calls `method` ("/borealis.v1.StorageAdmin/Status") with an empty request. `done` runs once on
  // the poller's thread, with nothing after a failure or the timeout. With `material` the
  // connection is TLS, and the other end must be a member or writer of its cluster.
  void Call(std::string address, std::shared_ptr<const tls::Material> material, std::string method,
            env::Duration timeout, Done done);

 private:
  class Connection;
  void DropUnused();

  env::AsioLoop loop_{"poller"};
  const std::unique_ptr<env::Network> network_;
  // By address; loop thread only. Shared, because callbacks find out that one is gone.
  std::map<std::string, std::shared_ptr<Connection>> connections_;
};

}  // namespace borealis::nodes
