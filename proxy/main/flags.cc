#include "proxy/main/flags.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>
#include <vector>

#include "common/config/config.h"
#include "common/env/process.h"
#include "common/tls/flags.h"

namespace borealis::proxy {
namespace {

using std::chrono::hours;
using std::chrono::seconds;

// Connections beyond --max-clients that can be told so, or can be cancel requests.
constexpr size_t kSpareConnections = 64;
constexpr size_t kSpareFiles = kSpareConnections + 128;  // and links, listeners, metrics

[[noreturn]] void Refuse(const std::string& message) {
  std::fprintf(stderr, "borealis-proxy: %s\ntry --help\n", message.c_str());
  std::exit(2);
}

env::HostPort WriterAddress(const char* flag, const std::string& text) {
  Result<env::HostPort> address = env::ParseHostPort(text);
  if (!address.ok() || address->host.empty() || address->port == 0) {
    Refuse(std::string(flag) + ": \"" + text + "\" is not host:port");
  }
  return *std::move(address);
}

std::vector<env::HostPort> WriterAddresses(const std::string& list) {
  std::vector<env::HostPort> addresses;
  for (size_t start = 0; start <= list.size();) {
    const size_t comma = std::min(list.find(',', start), list.size());
    addresses.push_back(WriterAddress("--writers", list.substr(start, comma - start)));
    start = comma + 1;
  }
  return addresses;
}

void UseTls(const tls::Flags& cluster_flags, const tls::Flags& client_flags, Flags* flags) {
  const auto cluster = tls::LoadFromFlags(cluster_flags, tls::Purpose::kCluster);
  if (!cluster.ok()) Refuse(cluster.status().message());
  const auto clients = tls::LoadFromFlags(client_flags, tls::Purpose::kClients);
  if (!clients.ok()) Refuse(clients.status().message());
  if (flags->entrance.tls_required && *clients == nullptr) {
    Refuse("--client-tls=require needs a certificate: --client-tls-dir");
  }
  flags->tls.cluster = *cluster;
  flags->tls.clients = *clients;
  flags->tls.reload_interval = *cluster_flags.reload;
  flags->entrance.tls = *clients;
  rpc::Hello& hello = flags->pool.writers.hello;
  hello.role = rpc::Role::kProxy;
  hello.name = *cluster == nullptr ? "proxy" : (*cluster)->current()->identity.id;
  if (*cluster == nullptr) return;
  const Status mine = tls::CheckIsFor(*(*cluster)->current(), hello.cluster, "proxy", hello.name);
  if (!mine.ok()) Refuse((*cluster)->files().certificate + ": " + mine.message());
}

// Beyond the limit on open files, clients would be dropped without a word and links would fail.
size_t ClientsWithinFileLimit(size_t wanted) {
  const uint64_t files = env::OpenFilesMax();
  if (files >= wanted + kSpareFiles) return wanted;
  if (files <= kSpareFiles) Refuse("the limit on open files is too low");
  std::fprintf(stderr, "borealis-proxy: the limit on open files lowers --max-clients to %zu\n",
               static_cast<size_t>(files - kSpareFiles));
  return files - kSpareFiles;
}

}  // namespace

Flags ParseFlagsOrExit(int argc, char** argv) {
  config::Registry r("borealis-proxy",
                     "Pools PostgreSQL connections, and moves them between a cluster's writers.");
  const auto cluster =
      r.String({.name = "cluster-id", .description = "UUID of the cluster.", .required = true}, "");
  const auto writers = r.String(
      {.name = "writers",
       .description = "The --proxy-listen addresses of writers and readers, separated by commas. A "
                      "name stands for all of its addresses.",
       .required = true},
      "");
  const auto any_writer = r.String(
      {"any-writer", "A load-balanced address of the writers, for finding new ones before DNS."},
      "");
  const auto zone = r.String({"zone", "Zone this proxy runs in; its writers are preferred."}, "");
  const auto listen = r.String({"listen", "Address for clients."}, "127.0.0.1:6432");
  const auto read_only_listen = r.String(
      {"read-only-listen", "Second address for clients, whose sessions are read-only."}, "");
  const auto http =
      r.String({"http-listen", "Address of /metrics, /healthz and /readyz."}, "127.0.0.1:7302");
  const auto clients = r.Int({"max-clients", "Client connections at once."}, 20000, 1, 1'000'000);
  const auto waiting = r.Int({"max-waiting", "Requests and logins that may wait for a writer."},
                             10000, 1, 1'000'000);
  const auto wait_timeout = r.Time(
      {"wait-timeout", "Time that a request waits for a writer, or for its commit's outcome."},
      seconds(60), seconds(1), hours(1));
  const auto silence = r.Time({"writer-timeout", "Silence after which a writer is given up."},
                              seconds(5), seconds(1), hours(1));
  const auto delay = r.Time({"shutdown-delay", "Time for which it goes on as usual after SIGTERM."},
                            seconds(0), seconds(0), hours(1));
  const auto drain = r.Time({"drain-timeout", "Time for running transactions after that."},
                            seconds(10), seconds(0), hours(24));
  const auto level = r.Enum({"log-level", "Least level that is logged."}, "info",
                            {"debug", "info", "warning", "error"});
  const tls::Flags tls_flags = tls::RegisterFlags(r);
  const tls::Flags client_tls_flags = tls::RegisterClientFlags(r, tls_flags);
  const auto client_tls = r.Enum({"client-tls", "Whether SQL clients may come without TLS."},
                                 "allow", {"allow", "require"});
  const auto requires_rules =
      r.Bool({"require-connection-rules", "Uses only writers that have connection rules."}, false);
  config::ParseCommandLineOrExit(r, argc, argv);

  Flags flags;
  const Result<ClusterId> id = ClusterId::Parse(*cluster);
  if (!id.ok()) Refuse("--cluster-id: " + id.status().message());
  flags.pool.writers.hello.cluster = *id;
  flags.pool.writers.writers = WriterAddresses(*writers);
  if (!any_writer.get().empty()) WriterAddress("--any-writer", *any_writer);
  flags.pool.writers.any_writer = *any_writer;
  flags.pool.writers.silence_max = *silence;
  flags.pool.zone = *zone;
  flags.pool.clients_max = ClientsWithinFileLimit(static_cast<size_t>(*clients));
  flags.pool.waiting_max = static_cast<size_t>(*waiting);
  flags.pool.wait_timeout = *wait_timeout;
  flags.pool.requires_rules = *requires_rules;
  flags.entrance.connections_max = flags.pool.clients_max + kSpareConnections;
  flags.entrance.tls_required = *client_tls == "require";
  flags.listen = *listen;
  flags.read_only_listen = *read_only_listen;
  flags.http_listen = *http;
  flags.shutdown_delay = *delay;
  flags.drain_timeout = *drain;
  flags.log_level = *level;
  UseTls(tls_flags, client_tls_flags, &flags);
  return flags;
}

}  // namespace borealis::proxy
