// TLS as a Stream over a Stream: users see no difference.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "common/env/net.h"
#include "common/tls/credentials.h"

namespace borealis::tls {

// Counted into by all streams that are given it. Any thread may read.
struct Stats {
  std::atomic<uint64_t> handshakes{0};  // that succeeded
  std::atomic<uint64_t> refused{0};     // that failed, on either side
  std::atomic<uint64_t> handshaking{0};
};

struct StreamOptions {
  env::Duration handshake_timeout = std::chrono::seconds(5);
  // Of the buffer for what comes in, kept by each stream: one read of the stream below takes so
  // much at most.
  size_t read_bytes = 64 << 10;
  Stats* stats = nullptr;     // outlives the streams
  std::string protocol = {};  // that a client offers by ALPN; empty: none
  // Frees OpenSSL's record buffers between records: for many streams with little traffic.
  bool release_buffers = false;
};

// Runs the handshake and then `done`, once, never inside the call, with a stream that is ready; or
// kUnauthenticated (a certificate was refused, or the other side speaks no TLS), kUnavailable or
// kDeadlineExceeded, with a sentence that names the peer. The peer gets an alert. Encryption runs
// on the loop's thread. The end of the stream below counts as the end of this one, also without
// the TLS goodbye: the protocols above know by their own lengths whether something is missing.
using OnReady = env::UniqueFunction<void(Result<std::unique_ptr<env::Stream>>)>;
void StartServer(std::unique_ptr<env::Stream> below, std::shared_ptr<const Material> material,
                 StreamOptions options, OnReady done);
void StartClient(std::unique_ptr<env::Stream> below, std::shared_ptr<const Material> material,
                 StreamOptions options, OnReady done);

// Of a stream that StartServer or StartClient made from material of a cluster; null for any other.
const Session* SessionOf(env::Stream& stream);

// StartServer for a fiber that owns the stream and goes on with it. After a failure `*stream` is
// closed (and still sends the alert).
Status FiberUpgrade(std::unique_ptr<env::Stream>* stream, std::shared_ptr<const Material> material,
                    StreamOptions options);

}  // namespace borealis::tls
