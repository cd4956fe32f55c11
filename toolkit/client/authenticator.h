// Provides the token or certificate for each request, and runs the user's credential plugin when
// that is due (client-go, plugin/pkg/client/auth/exec).
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "toolkit/client/kubeconfig.h"

namespace borealis::plugin {

struct ApiCredentials {
  std::string token = {};
  std::string certificate_pem = {};
  std::string key_pem = {};
  friend bool operator==(const ApiCredentials&, const ApiCredentials&) = default;
};

// Thread-safe. `access` must outlive it.
class Authenticator {
 public:
  explicit Authenticator(const Access& access) : access_(access) {}

  // Fails with kUnauthenticated if the plugin or the token file does.
  Result<ApiCredentials> Get();
  // Forgets credentials that the server has refused. Returns whether Get() may now give others.
  bool Discard(const ApiCredentials& refused);

 private:
  Status RunPlugin();

  const Access& access_;
  std::mutex mu_;  // also held while the plugin runs, since it may talk to the user
  std::optional<ApiCredentials> from_plugin_;
  int64_t expires_ = 0;  // nanoseconds since 1970; 0 means never
};

}  // namespace borealis::plugin
