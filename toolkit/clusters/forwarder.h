// A local port that leads to a cluster's SQL endpoint and outlives its pods.
//
// Every connection gets its own tunnel to a pod that is serving at that moment. A session ends with
// its pod, as it would behind a Service; the port stays open, and the next connection reaches
// another pod.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "toolkit/client/kube_client.h"

namespace borealis::plugin {

struct ForwardOptions {
  std::string ns;
  std::string cluster;
  std::string pod = {};    // only this writer or reader
  bool read_only = false;  // like the Service <cluster>-ro
  std::string address = "127.0.0.1";
  uint16_t port = 0;  // 0 picks a free one
  // How long a new connection waits while no pod serves.
  env::Duration patience = std::chrono::seconds(30);
  // Told why a connection failed or broke. Called on any thread.
  std::function<void(const Status&)> on_error = {};
};

// Thread-safe. `client` must outlive it.
class Forwarder {
 public:
  static Result<std::unique_ptr<Forwarder>> Start(KubeClient& client, ForwardOptions options);
  ~Forwarder();  // closes the port and all connections

  uint16_t port() const;
  // Returns why the latest failed connection failed, or OK. A SQL client only sees it closed.
  Status last_error() const;

 private:
  struct Impl;
  explicit Forwarder(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace borealis::plugin
