// Accepts the links of proxies, and starts a session for each stream in them. Loop thread only.
// docs/design/pooler.md.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "common/env/fiber.h"
#include "common/env/net.h"
#include "common/pooling/link.h"
#include "common/rpc/channel.h"

namespace borealis::session {

class SessionManager;

class ProxyServer {
 public:
  struct Options {
    ClusterId cluster;
    std::string zone;
    bool read_only = false;  // all sessions are
    std::function<bool()> ready;
  };

  // The manager outlives it.
  ProxyServer(SessionManager* sessions, Options options);
  ~ProxyServer();  // requires that Stop() has returned, if Start() was called
  ProxyServer(const ProxyServer&) = delete;
  ProxyServer& operator=(const ProxyServer&) = delete;

  // `network` is that of the cluster's own channels, whose TLS proves who a proxy is.
  Status Start(env::Network& network, const std::string& address);
  // Tells all proxies the writer's state and load now, instead of with the next report.
  void ReportLoad();
  // Returns the number of open streams, logins under way included.
  size_t streams() const;
  // Closes all links. Blocks the fiber briefly.
  void Stop();

 private:
  class ProxyLink;

  void Accept(std::unique_ptr<rpc::Channel> channel);
  pooling::WriterState State() const;
  pooling::WriterLoad LoadFor(const ProxyLink& link) const;

  SessionManager* const sessions_;
  const Options options_;
  std::unique_ptr<rpc::ChannelServer> server_;
  std::list<std::shared_ptr<ProxyLink>> links_;  // a fiber that answers one holds it weakly
  env::FiberGroup fibers_;
};

}  // namespace borealis::session
