// borealis-bench-commits: clients that each commit one row of --value-bytes after the other, to
// members alone: a writer's way to them (storage_client), without SQL. Every commit is certified;
// clients write rows of their own, so none may lose. One JSON line comes out.
//
// After the last commit it asks each member in turn for that version: the clock stops only when
// all have applied it.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bench/commits/tpcb_load.h"
#include "common/config/config.h"
#include "common/env/asio_loop.h"
#include "common/env/fiber.h"
#include "common/env/process.h"
#include "common/env/thread.h"
#include "common/wire/keys.h"
#include "writer-node/storage_client/storage_client.h"

namespace borealis::bench {
namespace {

using storage_client::Milliseconds;

constexpr Milliseconds kTimeout{10000};
constexpr uint64_t kRowsPerClient = 1000;

struct Flags {
  config::Param<std::string> cluster, members;
  config::Param<int64_t> clients, value_bytes, tpcb_writers, shared;
  config::Param<env::Duration> seconds, warm_up;
};

Flags Register(config::Registry& r) {
  return Flags{
      .cluster = r.String(
          {.name = "cluster-id", .description = "the cluster's UUID", .required = true}, ""),
      .members = r.String(
          {.name = "members", .description = "id=host:port, comma separated", .required = true},
          ""),
      .clients = r.Int({.name = "clients", .description = "commits under way"}, 1, 1, 4096),
      .value_bytes = r.Int({.name = "value-bytes", .description = "of each row"}, 256, 0, 65536),
      .tpcb_writers = r.Int(
          {.name = "tpcb-writers", .description = "plays so many writers that run TPC-B instead"},
          0, 0, 64),
      .shared =
          r.Int({.name = "shared", .description = "percent of their rows that any of them may own"},
                0, 0, 100),
      .seconds =
          r.Time({.name = "duration", .description = "what is counted"}, std::chrono::seconds(5),
                 std::chrono::milliseconds(100), std::chrono::hours(1)),
      .warm_up = r.Time({.name = "warm-up", .description = "before that, not counted"},
                        std::chrono::seconds(1), {}, std::chrono::minutes(10))};
}

Result<std::vector<storage_client::MemberAddress>> ParseMembers(const std::string& text) {
  std::vector<storage_client::MemberAddress> members;
  for (size_t start = 0; start < text.size();) {
    const size_t comma = std::min(text.find(',', start), text.size());
    const std::string one = text.substr(start, comma - start);
    const size_t equals = one.find('=');
    if (equals == std::string::npos) return InvalidArgument("--members: id=host:port, not " + one);
    storage_client::MemberAddress member;
    member.id = MemberId(static_cast<uint64_t>(std::atoll(one.substr(0, equals).c_str())));
    member.address = one.substr(equals + 1);
    members.push_back(std::move(member));
    start = comma + 1;
  }
  return members;
}

// Loop thread only.
class Load {
 public:
  Load(env::Loop& loop, storage_client::StorageClient& storage, int clients, size_t value_bytes)
      : loop_(loop), storage_(storage), fibers_(loop), value_(value_bytes, 'v') {
    for (int i = 0; i < clients; ++i) {
      fibers_.Spawn("client", [this, i] { RunClient(static_cast<uint64_t>(i)); });
    }
  }

  void StartCounting() {
    latencies_us_.clear();
    began_ = loop_.clock().Monotonic();
  }
  // Call in a fiber. Returns the version of the last commit.
  Version Finish() {
    stop_ = true;
    ended_ = loop_.clock().Monotonic();
    counted_ = latencies_us_.size();
    fibers_.Wait();
    return last_;
  }

  double seconds() const { return static_cast<double>((ended_ - began_).count()) / 1e6; }
  size_t counted() const { return counted_; }
  const std::map<std::string, uint64_t>& errors() const { return errors_; }
  double Quantile(double q) {
    std::sort(latencies_us_.begin(), latencies_us_.begin() + static_cast<ptrdiff_t>(counted_));
    return latencies_us_[static_cast<size_t>(q * static_cast<double>(counted_ - 1))] / 1e3;
  }

 private:
  void RunClient(uint64_t client) {
    // A row is written by this client only, so its newest version is at most the client's last.
    Version base = storage_.local_version();
    for (uint64_t n = 0; !stop_ && !env::FiberCancelled(); ++n) {
      Bytes key = wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(1'000'000), IndexId(1));
      const uint64_t row = client * kRowsPerClient + n % kRowsPerClient;
      for (int shift = 56; shift >= 0; shift -= 8) key.push_back(static_cast<char>(row >> shift));
      wire::RequestBuilder request;
      request.AddPoint(wire::AccessKind::kNoKeyUpdate, wire::Op::kPut, key, value_, base);
      const env::MonotonicTime start = loop_.clock().Monotonic();
      const auto verdict = storage_.Commit(storage_.NextTxnId(), request, kTimeout);
      const env::Duration took = loop_.clock().Monotonic() - start;
      if (verdict.ok() && verdict->kind == wire::VerdictKind::kAccepted) {
        base = verdict->version;
        last_ = std::max(last_, base);
        latencies_us_.push_back(static_cast<double>(took.count()));
      } else {
        errors_[verdict.ok() ? "not accepted" : verdict.status().ToString()]++;
        if (!verdict.ok() && env::FiberCancelled()) return;
        (void)env::FiberSleep(std::chrono::milliseconds(1));
      }
    }
  }

  env::Loop& loop_;
  storage_client::StorageClient& storage_;
  env::FiberGroup fibers_;
  const Bytes value_;
  bool stop_ = false;
  Version last_;
  env::MonotonicTime began_, ended_;
  size_t counted_ = 0;
  std::vector<double> latencies_us_;
  std::map<std::string, uint64_t> errors_;
};

storage_client::StorageClientOptions OptionsOf(
    const ClusterId& cluster, const std::vector<storage_client::MemberAddress>& members,
    const std::string& name) {
  storage_client::StorageClientOptions options;
  options.cluster = cluster;
  options.writer_name = name;
  options.members = members;
  return options;
}

// Until MEMBER alone has answered a read at VERSION.
Status WaitApplied(env::Loop& loop, env::Network& network, const obs::Logger& logger,
                   const ClusterId& cluster, const storage_client::MemberAddress& member,
                   Version version) {
  obs::Registry metrics;
  storage_client::StorageClient one(loop, network, env::SystemRandom(), logger, &metrics,
                                    OptionsOf(cluster, {member}, "bench-check"));
  const Bytes keys[] = {wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(1'000'000), IndexId(1))};
  const Status status = one.MultiGet(version, keys).status();
  one.Stop();
  return status;
}

void PrintReport(Load& load, double apply_seconds, const std::string& batches) {
  std::string errors;
  for (const auto& [text, count] : load.errors()) {
    std::string plain;
    for (const char c : text) plain += c == '"' || c == '\\' || c < ' ' ? ' ' : c;
    errors += (errors.empty() ? "\"" : ", \"") + plain + "\": " + std::to_string(count);
  }
  if (load.counted() == 0) {
    std::printf("{\"n\": 0, \"errors\": {%s}}\n", errors.c_str());
    return;
  }
  std::printf(
      "{\"n\": %zu, \"seconds\": %.3f, \"tps\": %.1f, \"p50_ms\": %.3f, \"p95_ms\": %.3f, "
      "\"p99_ms\": %.3f, \"applied_everywhere_after_s\": %.3f, \"batches\": %s, "
      "\"errors\": {%s}}\n",
      load.counted(), load.seconds(), static_cast<double>(load.counted()) / load.seconds(),
      load.Quantile(0.5), load.Quantile(0.95), load.Quantile(0.99), apply_seconds, batches.c_str(),
      errors.c_str());
}

// Of `text`, an exposition, the value of a counter without labels.
std::string CounterIn(const std::string& text, const std::string& name) {
  const size_t at = text.find("\n" + name + " ");
  if (at == std::string::npos) return "0";
  const size_t start = at + name.size() + 2;
  return text.substr(start, text.find('\n', start) - start);
}

Status Run(env::Loop& loop, env::Network& network, const Flags& flags, const obs::Logger& logger) {
  ASSIGN_OR_RETURN(const ClusterId cluster, ClusterId::Parse(*flags.cluster));
  ASSIGN_OR_RETURN(const auto members, ParseMembers(*flags.members));
  if (*flags.tpcb_writers > 0) {
    return RunTpcb(
        loop, network, logger,
        {OptionsOf(cluster, members, "bench"), static_cast<uint64_t>(*flags.tpcb_writers),
         static_cast<uint64_t>(*flags.clients), static_cast<uint64_t>(*flags.shared),
         *flags.seconds});
  }
  obs::Registry metrics;
  storage_client::StorageClient storage(loop, network, env::SystemRandom(), logger, &metrics,
                                        OptionsOf(cluster, members, "bench"));
  Status status = storage.Open(kTimeout);
  if (status.ok()) {
    Load load(loop, storage, static_cast<int>(*flags.clients),
              static_cast<size_t>(*flags.value_bytes));
    status = env::FiberSleep(*flags.warm_up);
    std::printf("counting\n");  // whoever counts CPU and messages starts now, and stops at the end
    std::fflush(stdout);
    load.StartCounting();
    if (status.ok()) status = env::FiberSleep(*flags.seconds);
    const Version last = load.Finish();
    const env::MonotonicTime start = loop.clock().Monotonic();
    for (const auto& member : members) {
      if (!status.ok()) break;
      status = WaitApplied(loop, network, logger, cluster, member, last);
    }
    const double apply_seconds =
        static_cast<double>((loop.clock().Monotonic() - start).count()) / 1e6;
    PrintReport(load, apply_seconds,
                CounterIn(metrics.Expose(), "borealis_writer_commit_batches_total"));
  }
  storage.Stop();
  return status;
}

}  // namespace
}  // namespace borealis::bench

int main(int argc, char** argv) {
  using namespace borealis;
  env::PrepareProcess();
  config::Registry registry("borealis-bench-commits", "commits to members, without SQL");
  const bench::Flags flags = bench::Register(registry);
  config::ParseCommandLineOrExit(registry, argc, argv);
  obs::LogSink sink;
  sink.SetLevel(*obs::ParseLevel("warning"));
  const obs::Logger logger(&sink, "bench");
  env::AsioLoop loop("bench");
  const auto network = env::MakeAsioNetwork(loop);
  Status status;
  std::promise<void> done;
  loop.Start();
  auto fibers = std::make_unique<env::FiberGroup>(loop);
  loop.Post([&] {
    fibers->Spawn("bench", [&] { status = bench::Run(loop, *network, flags, logger); });
    fibers->WhenEmpty([&] { done.set_value(); });
  });
  done.get_future().wait();
  env::RunOnLoop(loop, [&] { fibers.reset(); });
  loop.Stop();
  if (!status.ok()) std::fprintf(stderr, "borealis-bench-commits: %s\n", status.ToString().c_str());
  sink.FlushFolded(true);
  return status.ok() ? 0 : 1;
}
