// The web console's server: the application's files, and an API that acts with the user's
// Kubernetes credentials (docs/design/console.md).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "toolkit/client/kubeconfig.h"

namespace borealis::console {

enum class SignIn {
  // One user. The server acts with the credentials in `access` for whoever has the link's secret.
  kLink,
  // Many users. Each request brings a Kubernetes token; credentials in `access` are never used.
  kToken,
};

struct Options {
  plugin::Access access;
  SignIn sign_in = SignIn::kLink;
  std::string address = "127.0.0.1";    // "" is all interfaces
  uint16_t port = 0;                    // 0 picks a free one
  std::vector<std::string> hosts = {};  // names that are served beside those of loopback
  std::string certificate_pem = {};     // with these two it serves HTTPS
  std::string key_pem = {};
};

// Serves until SIGINT or SIGTERM. Once it listens, it calls `on_ready` with the URL to open.
Status Serve(const Options& options, const std::function<void(const std::string&)>& on_ready);

}  // namespace borealis::console
