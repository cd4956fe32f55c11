#include "common/tls/program.h"

#include "common/tls/tls_network.h"

namespace borealis::tls {

Program::Program(env::Network& plain, ProgramOptions options, obs::Registry& metrics,
                 obs::Logger logger)
    : plain_(plain), metrics_(metrics) {
  if (options.cluster != nullptr) {
    NetworkOptions network;
    network.stream.stats = &stats_;
    network.mode = options.mode;
    network.on_refused = [logger](const std::string& peer, const Status& why) {
      logger.Warning("a connection was refused", {{"peer", peer}, {"why", why}});
    };
    secure_ = MakeTlsNetwork(plain, options.cluster, std::move(network));
    const auto gauge = [&](const char* name, const char* help, std::atomic<uint64_t>& value) {
      gauges_.push_back(metrics.AddCallback(
          name, help, {}, [&value] { return static_cast<double>(value.load()); }));
    };
    gauge("borealis_tls_handshakes", "TLS handshakes that succeeded, since the start.",
          stats_.handshakes);
    gauge("borealis_tls_handshakes_refused", "TLS handshakes that failed, since the start.",
          stats_.refused);
    gauge("borealis_tls_handshakes_open", "TLS handshakes under way.", stats_.handshaking);
  }
  std::vector<std::shared_ptr<Credentials>> watched;
  for (auto& one : {options.cluster, options.clients}) {
    if (one != nullptr) watched.push_back(one);
  }
  if (watched.empty()) return;
  reloader_ =
      std::make_unique<Reloader>(std::move(watched), options.reload_interval, metrics, logger);
}

Program::~Program() {
  for (const uint64_t id : gauges_) metrics_.RemoveCallback(id);
}

}  // namespace borealis::tls
