// borealis-bench-tpcc: loads and runs a workload derived from TPC-C, on any server that speaks
// PostgreSQL's protocol. The user, password and database come from libpq's PG* variables.
//
// A run prints its totals as a line of JSON every second, and once more when all terminals have
// stopped. SIGINT and SIGTERM end it early, after the transactions that are under way.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "bench/tpcc/loader.h"
#include "bench/tpcc/terminal.h"
#include "common/config/config.h"
#include "common/env/clock.h"
#include "common/env/process.h"
#include "common/env/thread.h"

namespace borealis::tpcc {
namespace {

using std::chrono::seconds;

std::atomic<bool> stop_requested = false;  // set by signal handlers too

struct Flags {
  config::Param<std::string> servers;
  config::Param<bool> load, home, remote;
  config::Param<int64_t> warehouses, percent, terminals;
  config::Param<env::Duration> duration;
};

Flags RegisterFlags(config::Registry& r) {
  return Flags{
      .servers = r.String({.name = "servers",
                           .description = "Addresses as host:port, separated by commas.",
                           .required = true},
                          ""),
      .load = r.Bool({.name = "load", .description = "Fills the empty tables, and exits."}, false),
      .home =
          r.Bool({.name = "home", .description = "Keeps each warehouse's terminals on one server."},
                 false),
      .remote = r.Bool(
          {.name = "remote", .description = "Lets payments and order lines use other warehouses."},
          true),
      .warehouses = r.Int({.name = "warehouses", .description = "Warehouses."}, 4, 1, 10000),
      .percent = r.Int(
          {.name = "percent", .description = "Share of the specified items, customers and orders."},
          100, 1, 100),
      .terminals = r.Int({.name = "terminals", .description = "Sessions."}, 24, 1, 1000),
      .duration = r.Time({.name = "duration", .description = "Length of the run."}, seconds(10),
                         seconds(1), std::chrono::hours(24))};
}

std::vector<std::string> ServerUris(const std::string& addresses) {
  std::vector<std::string> uris;
  for (size_t start = 0; start < addresses.size();) {
    const size_t comma = std::min(addresses.find(',', start), addresses.size());
    uris.push_back("postgresql://" + addresses.substr(start, comma - start));
    start = comma + 1;
  }
  return uris;
}

void PrintTotals(const Totals& totals, env::Duration elapsed) {
  std::string line =
      "{\"seconds\": " + std::to_string(std::chrono::duration<double>(elapsed).count());
  const auto add = [&line](const std::string& name, int64_t count) {
    line += ", \"" + name + "\": " + std::to_string(count);
  };
  add("transactions", totals.transactions);
  add("retries", totals.retries);
  add("orders", totals.orders);
  add("payments", totals.payments);
  add("deliveries", totals.deliveries);
  std::printf("%s}\n", line.c_str());
  std::fflush(stdout);
}

// Runs a thread for each terminal. The first error stops them all.
Status Drive(const std::vector<std::unique_ptr<Terminal>>& terminals, const Totals& totals,
             env::Duration duration) {
  const env::MonotonicTime start = env::SystemClock().Monotonic();
  const auto elapsed = [start] { return env::SystemClock().Monotonic() - start; };
  std::vector<Status> statuses(terminals.size());
  std::vector<env::Thread> threads;
  for (size_t i = 0; i < terminals.size(); ++i) {
    threads.emplace_back("terminal", [&terminal = *terminals[i], &status = statuses[i]] {
      while (status.ok() && !stop_requested) status = terminal.RunNext();
      stop_requested = true;
    });
  }
  for (env::Duration next = seconds(1); !stop_requested && elapsed() < duration;) {
    env::BlockThreadFor(std::chrono::milliseconds(10));
    if (elapsed() < next) continue;
    PrintTotals(totals, elapsed());
    next = std::chrono::floor<seconds>(elapsed()) + seconds(1);
  }
  stop_requested = true;
  for (env::Thread& thread : threads) thread.Join();
  for (const Status& status : statuses) RETURN_IF_ERROR(status);
  PrintTotals(totals, elapsed());
  return Status::Ok();
}

Status Main(const Flags& flags) {
  Scale scale(static_cast<int>(*flags.warehouses), static_cast<int>(*flags.percent));
  const std::vector<std::string> uris = ServerUris(*flags.servers);
  if (uris.empty()) return InvalidArgument("--servers is empty");
  if (*flags.load) return Load(uris[0], scale);
  scale.remote = *flags.remote;
  Totals totals;
  std::vector<std::unique_ptr<Terminal>> terminals;
  for (int i = 0; i < *flags.terminals; ++i) {
    // Without --home the terminals of a warehouse go to different servers.
    const int turn = i / scale.warehouses, warehouse = i % scale.warehouses + 1;
    const size_t home =
        static_cast<size_t>(warehouse - 1) * uris.size() / static_cast<size_t>(scale.warehouses);
    const size_t server = *flags.home ? home : static_cast<size_t>(turn + warehouse) % uris.size();
    ASSIGN_OR_RETURN(auto session, sql_client::PreparedSession::Open(uris[server]));
    terminals.push_back(std::make_unique<Terminal>(std::move(session), scale, warehouse, &totals));
    RETURN_IF_ERROR(terminals.back()->Prepare());
  }
  for (const int signal : {SIGINT, SIGTERM}) {
    std::signal(signal, [](int /*signal*/) { stop_requested = true; });
  }
  return Drive(terminals, totals, *flags.duration);
}

}  // namespace
}  // namespace borealis::tpcc

int main(int argc, char** argv) {
  using namespace borealis;
  env::PrepareProcess();
  config::Registry registry("borealis-bench-tpcc", "A workload derived from TPC-C.");
  const tpcc::Flags flags = tpcc::RegisterFlags(registry);
  config::ParseCommandLineOrExit(registry, argc, argv);
  const Status status = tpcc::Main(flags);
  if (!status.ok()) std::fprintf(stderr, "borealis-bench-tpcc: %s\n", status.message().c_str());
  return status.ok() ? 0 : 1;
}
