// borealis-proxy: wiring, signals, health.
//
// Exit codes: 0 stopped cleanly; 2 wrong flag or file; 75 try again (an address is in use).
#include <latch>
#include <utility>

#include "common/env/process.h"
#include "common/obs/http.h"
#include "common/obs/process_metrics.h"
#include "proxy/main/flags.h"

namespace borealis::proxy {
namespace {

constexpr env::Duration kDrainPollPeriod = std::chrono::milliseconds(20);
constexpr int kTryAgainExitCode = 75;

// Ends the proxy in steps: not ready, then no new clients and none that are idle, then none at all.
// Loop thread only, but for Wait().
class Shutdown {
 public:
  Shutdown(const Flags& flags, env::Loop& loop, Entrance* entrance, Pool* pool)
      : flags_(flags), loop_(loop), entrance_(entrance), pool_(pool) {}

  // The second signal does not wait.
  void OnSignal() {
    if (std::exchange(begun_, true)) return Drain(/*now=*/true);
    loop_.RunAfter(flags_.shutdown_delay, [this] { Drain(/*now=*/false); });
    loop_.RunAfter(flags_.shutdown_delay + flags_.drain_timeout, [this] { Drain(/*now=*/true); });
  }
  bool begun() const { return begun_; }
  void Wait() { done_.wait(); }

 private:
  void Drain(bool now) {
    entrance_->StopListening();
    pool_->Shutdown(now);
    if (!std::exchange(draining_, true)) Poll();
  }
  void Poll() {
    loop_.RunAfter(kDrainPollPeriod,
                   [this] { pool_->clients() == 0 ? done_.count_down() : Poll(); });
  }

  const Flags& flags_;
  env::Loop& loop_;
  Entrance* const entrance_;
  Pool* const pool_;
  bool begun_ = false;
  bool draining_ = false;
  std::latch done_{1};
};

Status Run(const Flags& flags, const obs::Logger& logger) {
  obs::Registry metrics;
  obs::RegisterProcessMetrics(metrics);
  env::AsioLoop loop("proxy");
  const auto network = env::MakeAsioNetwork(loop);
  tls::Program tls(*network, flags.tls, metrics, logger.Component("tls"));
  Pool pool(tls.network(), env::SystemRandom(), flags.pool, metrics, logger);
  Entrance entrance(*network, &pool, flags.entrance, logger);
  Shutdown shutdown(flags, loop, &entrance, &pool);
  obs::HttpServer http(*network);
  obs::ServeMetrics(http, metrics);
  obs::ServeHealth(http, "/healthz", [] { return Status::Ok(); });
  obs::ServeHealth(http, "/readyz", [&] {
    if (shutdown.begun()) return Unavailable("shutting down");
    return pool.serving_writers() > 0 ? Status::Ok() : Unavailable("no writer is serving");
  });
  RETURN_IF_ERROR(http.Start(flags.http_listen));
  RETURN_IF_ERROR(entrance.Listen(flags.listen, /*read_only=*/false));
  if (!flags.read_only_listen.empty()) {
    RETURN_IF_ERROR(entrance.Listen(flags.read_only_listen, /*read_only=*/true));
  }
  const env::ShutdownSignals signals(loop, [&shutdown](int) { shutdown.OnSignal(); });
  pool.Start();
  loop.Start();
  logger.Info("serving", {{"listen", flags.listen}, {"max_clients", flags.pool.clients_max}});
  shutdown.Wait();
  logger.Info("stopping");
  loop.Stop();
  return Status::Ok();
}

}  // namespace
}  // namespace borealis::proxy

int main(int argc, char** argv) {
  using namespace borealis;
  env::PrepareProcess();
  const proxy::Flags flags = proxy::ParseFlagsOrExit(argc, argv);
  obs::LogSink sink;
  sink.SetLevel(*obs::ParseLevel(flags.log_level));
  const obs::Logger logger(&sink, "proxy");
  const Status status = proxy::Run(flags, logger);
  if (!status.ok()) logger.Error("the proxy cannot run", {{"why", status}});
  sink.FlushFolded(true);
  return status.ok() ? 0 : proxy::kTryAgainExitCode;
}
