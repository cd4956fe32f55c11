// borealis-replicator: keeps a copy of a publication's tables in a PostgreSQL-compatible database.
//
// Exit codes: 1 after failing for --retry-for; 2 for a wrong flag.
#include <cstdio>
#include <cstdlib>

#include "common/config/config.h"
#include "common/env/net.h"
#include "common/env/process.h"
#include "common/env/thread.h"
#include "common/obs/http.h"
#include "common/obs/process_metrics.h"
#include "replicator/follower.h"

namespace borealis::replicator {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr env::Duration kRetryPause = milliseconds(300);

struct Flags {
  config::Registry r{"borealis-replicator",
                     "Copies the tables of a publication to another database and keeps them "
                     "current.\nThe environment variables BOREALIS_SOURCE and BOREALIS_TARGET hold "
                     "the URIs of the two."};
  config::Param<std::string> name =
      r.String({"name", "Name of the publication, and of the slot that is created."}, "", 57);
  config::Param<env::Duration> check_interval =
      r.Time({"check-interval", "How often the source's table definitions are compared."},
             seconds(10), milliseconds(100), hours(1));
  config::Param<env::Duration> retry_for =
      r.Time({"retry-for", "How long it tries again after an error before it exits."}, seconds(30),
             seconds(0), hours(24));
  config::Param<std::string> http_listen =
      r.String({"http-listen", "Address of /metrics and /healthz; or none."}, "");
};

std::string Variable(const char* name) {
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): no thread runs yet
  return value == nullptr ? "" : value;
}

// Returns the last error once there has been no progress for `retry_for`.
Status Replicate(Shared* shared, env::Duration retry_for) {
  const env::Clock& clock = env::SystemClock();
  std::optional<env::MonotonicTime> failing_since;
  for (;;) {
    Status status = Follower(shared).Run();
    if (!status.ok()) {
      if (!failing_since || shared->healthy_at > *failing_since) failing_since = clock.Monotonic();
      if (clock.Monotonic() - *failing_since >= retry_for) return status;
      shared->logger.Warning("starting again", {{"why", status}});
    }
    env::BlockThreadFor(kRetryPause);
  }
}

Status Serve(const Flags& flags, const Settings& settings) {
  obs::LogSink sink;
  obs::Registry metrics;
  obs::RegisterProcessMetrics(metrics);
  Shared shared = {
      settings, obs::Logger(&sink, "replicator"),
      metrics.AddCounter("borealis_replicator_transactions_total",
                         "Transactions of the source that the target has committed."),
      metrics.AddCounter("borealis_replicator_copied_rows_total", "Rows that were copied in bulk."),
      metrics.AddGauge("borealis_replicator_lag_seconds",
                       "Age of the oldest change in the target's last commit; 0 when idle.")};
  env::AsioLoop loop("http");
  const auto network = env::MakeAsioNetwork(loop);
  obs::HttpServer http(*network);
  obs::ServeMetrics(http, metrics);
  obs::ServeHealth(http, "/healthz", [] { return Status::Ok(); });
  if (!flags.http_listen.get().empty()) RETURN_IF_ERROR(http.Start(*flags.http_listen));
  loop.Start();
  Status status = Replicate(&shared, *flags.retry_for);
  loop.Stop();
  return status;
}

}  // namespace
}  // namespace borealis::replicator

int main(int argc, char** argv) {
  using namespace borealis;
  env::PrepareProcess();
  replicator::Flags flags;
  config::ParseCommandLineOrExit(flags.r, argc, argv);
  const replicator::Settings settings = {replicator::Variable("BOREALIS_SOURCE"),
                                         replicator::Variable("BOREALIS_TARGET"), *flags.name,
                                         *flags.check_interval};
  if (settings.source.empty() || settings.target.empty() || settings.name.empty()) {
    std::fputs("borealis-replicator: set --name, BOREALIS_SOURCE and BOREALIS_TARGET\n", stderr);
    return 2;
  }
  env::ExitOnShutdownSignals();
  const Status status = replicator::Serve(flags, settings);
  std::fprintf(stderr, "borealis-replicator: %s\n", status.message().c_str());
  return 1;
}
