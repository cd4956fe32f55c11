// A Network whose connections are TLS between programs of one cluster.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/env/net.h"
#include "common/tls/credentials.h"
#include "common/tls/mode.h"
#include "common/tls/tls_stream.h"

namespace borealis::tls {

struct NetworkOptions {
  StreamOptions stream = {};
  // Accepted connections of a listener whose handshake has not ended. Further ones are closed at
  // once: whoever connects and then says nothing holds no more than this, for handshake_timeout.
  size_t handshakes_max = 256;
  // An accepted connection was refused. On the connection's loop.
  std::function<void(const std::string& peer_address, const Status& why)> on_refused = {};
  Mode mode = Mode::kRequire;
};

// Wraps `below`, which it borrows. Each connection uses the credentials that are current when it is
// made; those that are open go on with theirs. Connect() answers as Network says, or
// kUnauthenticated; its timeout includes the handshake.
std::unique_ptr<env::Network> MakeTlsNetwork(env::Network& below,
                                             std::shared_ptr<const Credentials> credentials,
                                             NetworkOptions options = {});

}  // namespace borealis::tls
