#include "console/server/guard.h"

#include <algorithm>
#include <cctype>
#include <string_view>

namespace borealis::console {
namespace {

// The port does not count: a port-forward or an SSH tunnel may change it, and DNS rebinding is
// about the name.
bool IsServedHost(const std::string& header, const std::vector<std::string>& hosts) {
  std::string name = header;
  const size_t colon = name.find_last_not_of("0123456789");
  if (colon != std::string::npos && name[colon] == ':') name.resize(colon);
  for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return name == "localhost" || name == "127.0.0.1" || name == "[::1]" ||
         std::find(hosts.begin(), hosts.end(), name) != hosts.end();
}

// Here the port counts: another program on this machine is another origin. The scheme cannot be
// checked, since a proxy may have ended TLS.
bool IsFromAnotherOrigin(const Request& request) {
  const std::string host = request.Header("host"), origin = request.Header("origin");
  if (request.headers.contains("origin") && origin != "http://" + host &&
      origin != "https://" + host) {
    return true;
  }
  // Browsers send no Origin with a link, a script or an image. Only links are let in.
  const std::string site = request.Header("sec-fetch-site");
  if (site.empty() || site == "same-origin" || site == "none") return false;
  return IsApiPath(request.path) || request.Header("sec-fetch-dest") != "document";
}

}  // namespace

bool IsApiPath(const std::string& path) {
  return path == "/api" || path.starts_with("/api/");
}

std::string BearerToken(const Request& request) {
  constexpr std::string_view kScheme = "Bearer ";
  const std::string header = request.Header("authorization");
  if (!header.starts_with(kScheme)) return "";
  std::string token = header.substr(kScheme.size());
  const bool printable =
      std::all_of(token.begin(), token.end(), [](char c) { return c > ' ' && c <= '~'; });
  return printable ? token : "";
}

bool SameSecret(const std::string& a, const std::string& b) {
  if (a.size() != b.size()) return false;
  volatile int difference = 0;
  for (size_t i = 0; i < a.size(); ++i) difference = difference | (a[i] ^ b[i]);
  return difference == 0;
}

std::optional<Refusal> Screen(const Request& request, const GuardOptions& options) {
  if (!IsServedHost(request.Header("host"), options.hosts)) {
    return Refusal{403, "the console is not served under this host name"};
  }
  if (IsFromAnotherOrigin(request)) return Refusal{403, "requests from other origins are refused"};
  if (!IsApiPath(request.path)) return std::nullopt;  // the application's files hold no data
  const std::string token = BearerToken(request);
  if (token.empty()) return Refusal{401, "the request has no token"};
  if (!options.token.empty() && !SameSecret(token, options.token)) {
    return Refusal{401, "the token is not that of this console"};
  }
  return std::nullopt;
}

}  // namespace borealis::console
