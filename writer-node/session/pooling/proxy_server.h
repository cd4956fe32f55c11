// Accepts the links of proxies, and starts a session for each stream in them. Loop thread only.
// docs/design/pooler.md.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "common/env/fiber.h"
#include "common/env/net.h"
#include "common/pooling/census.h"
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
    bool links_use_tls = false;  // all of them do, so a peer has proved that it is a proxy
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
  // A question to all proxies, on the stack of the fiber that waits for their answers.
  struct Census {
    std::set<uint64_t>* keys = nullptr;
    std::set<const ProxyLink*> awaited;
    env::FiberEvent answered;
  };

  void Accept(std::unique_ptr<rpc::Channel> channel);
  void TakeCensus(const pooling::CensusQuestion& question, std::set<uint64_t>* keys);
  pooling::WriterState State() const;
  pooling::WriterLoad LoadFor(const ProxyLink& link) const;

  SessionManager* const sessions_;
  const Options options_;
  std::unique_ptr<rpc::ChannelServer> server_;
  std::list<std::shared_ptr<ProxyLink>> links_;  // a fiber that answers one holds it weakly
  std::map<uint64_t, Census*> censuses_;         // by request id
  uint64_t last_census_ = 0;
  env::FiberGroup fibers_;
};

}  // namespace borealis::session
