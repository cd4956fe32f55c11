// What a program with a loop sets up for TLS: the network that its channels use, the watch over its
// files, and metrics.
#pragma once

#include <memory>
#include <vector>

#include "common/env/net.h"
#include "common/obs/log.h"
#include "common/obs/metrics.h"
#include "common/tls/credentials.h"
#include "common/tls/mode.h"
#include "common/tls/reloader.h"
#include "common/tls/tls_stream.h"

namespace borealis::tls {

struct ProgramOptions {
  std::shared_ptr<Credentials> cluster;  // null: channels are plain
  std::shared_ptr<Credentials> clients;  // of SQL, or null; only watched here
  env::Duration reload_interval{};
  Mode mode = Mode::kRequire;
};

// Outlives what uses its network. Everything else is borrowed and outlives it.
class Program {
 public:
  Program(env::Network& plain, ProgramOptions options, obs::Registry& metrics, obs::Logger logger);
  ~Program();

  // For channels between programs: `plain` itself without credentials.
  env::Network& network() { return secure_ ? *secure_ : plain_; }

 private:
  env::Network& plain_;
  obs::Registry& metrics_;
  Stats stats_;
  std::vector<uint64_t> gauges_;
  std::unique_ptr<env::Network> secure_;
  std::unique_ptr<Reloader> reloader_;
};

}  // namespace borealis::tls
