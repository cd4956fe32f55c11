// The command line of borealis-proxy.
#pragma once

#include <string>

#include "common/tls/program.h"
#include "proxy/pool/entrance.h"
#include "proxy/pool/pool.h"

namespace borealis::proxy {

struct Flags {
  PoolOptions pool;
  EntranceOptions entrance;
  tls::ProgramOptions tls;
  std::string listen;
  std::string read_only_listen;  // may be empty
  std::string http_listen;
  env::Duration shutdown_delay{};
  env::Duration drain_timeout{};
  std::string log_level;
};

// Prints a message and exits with 2 when a flag or file is wrong.
Flags ParseFlagsOrExit(int argc, char** argv);

}  // namespace borealis::proxy
