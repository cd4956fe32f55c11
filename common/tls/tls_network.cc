#include "common/tls/tls_network.h"

#include <algorithm>
#include <atomic>

#include "common/tls/sniff.h"

namespace borealis::tls {
namespace {

// Of one listener; shared with the handshakes, which may outlive it.
struct Accepting {
  env::Network::OnAccept on_accept;
  std::shared_ptr<const Credentials> credentials;
  NetworkOptions options;
  std::atomic<bool> stopped{false};
  std::atomic<size_t> handshaking{0};
};

void StartHandshake(const std::shared_ptr<Accepting>& state, std::unique_ptr<env::Stream> stream) {
  const std::string peer = stream->peer_address();
  StartServer(std::move(stream), state->credentials->current(), state->options.stream,
              [state, peer](Result<std::unique_ptr<env::Stream>> ready) {
                --state->handshaking;
                if (state->stopped) return;
                if (ready.ok()) return state->on_accept(std::move(*ready));
                if (state->options.on_refused) state->options.on_refused(peer, ready.status());
              });
}

void Accept(const std::shared_ptr<Accepting>& state, std::unique_ptr<env::Stream> stream) {
  if (state->stopped) return;
  const std::string peer = stream->peer_address();
  if (state->handshaking.fetch_add(1) >= state->options.handshakes_max) {
    --state->handshaking;
    if (state->options.on_refused) {
      state->options.on_refused(peer, ResourceExhausted("too many handshakes are under way"));
    }
    return;
  }
  if (state->options.mode == Mode::kRequire) return StartHandshake(state, std::move(stream));
  Sniff(std::move(stream), state->options.stream.handshake_timeout,
        [state](std::unique_ptr<env::Stream> sniffed, bool is_tls) {
          if (is_tls) return StartHandshake(state, std::move(sniffed));
          --state->handshaking;
          if (sniffed != nullptr && !state->stopped) state->on_accept(std::move(sniffed));
        });
}

class TlsListener : public env::Listener {
 public:
  TlsListener(std::unique_ptr<env::Listener> below, std::shared_ptr<Accepting> state)
      : below_(std::move(below)), state_(std::move(state)) {}
  ~TlsListener() override { Close(); }
  const std::string& address() const override { return below_->address(); }
  uint16_t port() const override { return below_->port(); }
  void Close() override {
    state_->stopped = true;
    below_->Close();
  }

 private:
  const std::unique_ptr<env::Listener> below_;
  const std::shared_ptr<Accepting> state_;
};

class TlsNetwork : public env::Network {
 public:
  TlsNetwork(env::Network& below, std::shared_ptr<const Credentials> credentials,
             NetworkOptions options)
      : below_(below), credentials_(std::move(credentials)), options_(std::move(options)) {}

  env::Loop& loop() override { return below_.loop(); }

  Result<std::unique_ptr<env::Listener>> Listen(const std::string& address, OnAccept on_accept,
                                                env::ListenOptions options) override {
    auto state = std::make_shared<Accepting>();
    state->on_accept = std::move(on_accept);
    state->credentials = credentials_;
    state->options = options_;
    ASSIGN_OR_RETURN(auto listener, below_.Listen(
                                        address,
                                        [state](std::unique_ptr<env::Stream> stream) {
                                          Accept(state, std::move(stream));
                                        },
                                        std::move(options)));
    return std::unique_ptr<env::Listener>(
        std::make_unique<TlsListener>(std::move(listener), std::move(state)));
  }

  void Connect(const std::string& address, env::Duration timeout, OnConnect done) override {
    if (options_.mode == Mode::kAccept) return below_.Connect(address, timeout, std::move(done));
    const env::MonotonicTime deadline = loop().clock().Monotonic() + timeout;
    below_.Connect(
        address, timeout,
        [deadline, &loop = loop(), credentials = credentials_, stream = options_.stream,
         done = std::move(done)](Result<std::unique_ptr<env::Stream>> plain) mutable {
          if (!plain.ok()) return done(plain.status());
          const env::Duration left = deadline - loop.clock().Monotonic();
          stream.handshake_timeout = std::clamp(left, env::Duration(1), stream.handshake_timeout);
          StartClient(std::move(*plain), credentials->current(), stream, std::move(done));
        });
  }

 private:
  env::Network& below_;
  const std::shared_ptr<const Credentials> credentials_;
  const NetworkOptions options_;
};

}  // namespace

std::unique_ptr<env::Network> MakeTlsNetwork(env::Network& below,
                                             std::shared_ptr<const Credentials> credentials,
                                             NetworkOptions options) {
  return std::make_unique<TlsNetwork>(below, std::move(credentials), std::move(options));
}

}  // namespace borealis::tls
