// Decides from its head alone whether a request may be served (docs/design/console.md).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "console/http/http_server.h"

namespace borealis::console {

struct GuardOptions {
  // The secret that API requests must present. If it is empty, each request brings its user's
  // Kubernetes token instead, which the API server checks.
  std::string token = {};
  // Host names that are served beside those of loopback, in lower case and without a port.
  std::vector<std::string> hosts = {};
};

struct Refusal {
  int status = 0;
  std::string why;
};

bool IsApiPath(const std::string& path);
// Returns the token of the Authorization header, or "" if there is none or it is malformed.
std::string BearerToken(const Request& request);
// Compares secrets in a time that depends on their lengths only.
bool SameSecret(const std::string& a, const std::string& b);

std::optional<Refusal> Screen(const Request& request, const GuardOptions& options);

}  // namespace borealis::console
