// Tells TLS from plain connections on one port, while a cluster switches from one to the other.
#pragma once

#include <memory>

#include "common/env/net.h"

namespace borealis::tls {

// Reads the first two bytes of an accepted stream, then calls `done` once, never inside the call,
// with a stream that yields them again. The stream is null if they do not arrive within `timeout`.
using OnSniffed = env::UniqueFunction<void(std::unique_ptr<env::Stream> stream, bool is_tls)>;
void Sniff(std::unique_ptr<env::Stream> stream, env::Duration timeout, OnSniffed done);

}  // namespace borealis::tls
