// The flags that every program of a cluster has for TLS.
#pragma once

#include <memory>
#include <string>

#include "common/config/config.h"
#include "common/tls/credentials.h"
#include "common/tls/mode.h"

namespace borealis::tls {

struct Flags {
  config::Param<std::string> directory, certificate, key, ca;
  config::Param<env::Duration> reload;
};

// --tls-dir, or --tls-cert, --tls-key and --tls-ca; --tls-reload-interval.
Flags RegisterFlags(config::Registry& registry);
// --client-tls-dir, or --client-tls-cert and --client-tls-key, of a server of SQL clients; looked
// at again as often as --tls-reload-interval says.
Flags RegisterClientFlags(config::Registry& registry, const Flags& cluster);

// Registers --tls-mode, for programs that exchange frames.
config::Param<std::string> RegisterModeFlag(config::Registry& registry);
Mode ModeOf(const config::Param<std::string>& flag);

// Null when no flag is given: no TLS. kInvalidArgument with a sentence for flags that do not go
// together and for files that cannot be used.
Result<std::shared_ptr<Credentials>> LoadFromFlags(const Flags& flags, Purpose purpose);

}  // namespace borealis::tls
