// borealis-console: the web console for many users, as the chart runs it. It has no Kubernetes
// credentials of its own; each user signs in with a token.
#include <cstdio>
#include <cstdlib>
#include <sstream>
#include <string>

#include "common/config/config.h"
#include "common/env/file.h"
#include "common/env/net.h"
#include "common/env/process.h"
#include "console/server/console.h"

namespace borealis::console {
namespace {

struct Flags {
  config::Param<std::string> listen, hosts, api_server, api_ca, ns, tls_cert, tls_key;
};

Flags Register(config::Registry& r) {
  const auto text = [&r](const char* name, const char* description, const char* fallback) {
    return r.String({.name = name, .description = description}, fallback);
  };
  return {
      .listen = text("listen", "the address to serve on", "127.0.0.1:8080"),
      .hosts = text("hosts", "host names that browsers use, with commas, beside localhost", ""),
      .api_server =
          text("api-server", "the Kubernetes API server", "https://kubernetes.default.svc"),
      .api_ca = text("api-ca", "a file with the API server's CA; default, the system's", ""),
      .ns = text("namespace", "the namespace that users see first", "default"),
      .tls_cert = text("tls-cert", "a file with the certificate for serving HTTPS", ""),
      .tls_key = text("tls-key", "a file with its key", ""),
  };
}

Result<Options> MakeOptions(const Flags& flags) {
  ASSIGN_OR_RETURN(const env::HostPort listen, env::ParseHostPort(*flags.listen));
  if (!flags.api_server.get().starts_with("https://")) {
    return InvalidArgument("--api-server must begin with https://, since it is sent users' tokens");
  }
  Options options;
  options.sign_in = SignIn::kToken;
  options.address = listen.host;
  options.port = listen.port;
  options.access.config.server = *flags.api_server;
  options.access.config.default_namespace = *flags.ns;
  std::istringstream hosts(*flags.hosts);
  for (std::string host; std::getline(hosts, host, ',');) {
    if (!host.empty()) options.hosts.push_back(host);
  }
  env::FileSystem& files = env::PosixFileSystem();
  if (!flags.api_ca.get().empty()) {
    ASSIGN_OR_RETURN(options.access.config.ca_pem, files.ReadFile(*flags.api_ca));
  }
  if (flags.tls_cert.get().empty() != flags.tls_key.get().empty()) {
    return InvalidArgument("--tls-cert and --tls-key go together");
  }
  if (!flags.tls_cert.get().empty()) {
    ASSIGN_OR_RETURN(options.certificate_pem, files.ReadFile(*flags.tls_cert));
    ASSIGN_OR_RETURN(options.key_pem, files.ReadFile(*flags.tls_key));
    if (options.certificate_pem.empty()) return InvalidArgument(*flags.tls_cert + " is empty");
  }
  return options;
}

}  // namespace
}  // namespace borealis::console

int main(int argc, char** argv) {
  using namespace borealis;  // NOLINT
  env::PrepareProcess();
  config::Registry registry("borealis-console", "the web console, for users with a token");
  const console::Flags flags = console::Register(registry);
  config::ParseCommandLineOrExit(registry, argc, argv);
  const Result<console::Options> options = console::MakeOptions(flags);
  const auto announce = [](const std::string& url) {
    std::printf("serving the console at %s\n", url.c_str());
    std::fflush(stdout);
  };
  const Status status = options.ok() ? console::Serve(*options, announce) : options.status();
  if (status.ok()) return 0;
  std::fprintf(stderr, "borealis-console: %s\n", status.message().c_str());
  return options.ok() ? 1 : 2;
}
