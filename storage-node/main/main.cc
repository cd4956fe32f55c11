// borealis-storage: one member. Wires loop, replica, service, administration and health; stops on
// SIGTERM.
//
// Exit codes: 0 stopped cleanly; 2 wrong flag or file; 70 a defect of Borealis; 73 disk full; 74
// the disk failed (a sync is never retried); 75 try again (an address or the data is in use); 78
// data that must not be used: corruption, another cluster's folder, or an entry that this program
// does not know.
#include <unistd.h>

#include <condition_variable>
#include <mutex>

#include "common/base/version.h"
#include "common/env/crash.h"
#include "common/env/direct_file.h"
#include "common/env/memory.h"
#include "common/env/process.h"
#include "common/env/thread.h"
#include "common/fault/injector.h"
#include "common/obs/http.h"
#include "common/obs/process_metrics.h"
#include "common/rpc/admin_server.h"
#include "common/tuning/vitals.h"
#include "storage-node/columns/builder.h"
#include "storage-node/main/flags.h"
#include "storage-node/main/planted_bug.h"
#include "storage-node/mvcc/rocks_store.h"
#include "storage-node/pushdown/pushdown.h"
#include "storage-node/replica/scrubber.h"
#include "storage-node/replica/seed.h"
#include "storage-node/replica/snapshot_install.h"
#include "storage-node/replica/store_repair.h"
#include "storage-node/service/admin.h"
#include "storage-node/service/service.h"

namespace borealis::storage_main {
namespace {

constexpr env::Duration kTransferWait = std::chrono::seconds(2);
constexpr env::Duration kTransferPoll = std::chrono::milliseconds(10);

int ExitCodeOf(const Status& status) {
  switch (status.code()) {
    case Code::kOk:
      return 0;
    case Code::kResourceExhausted:
      return 73;
    case Code::kIoError:
      return 74;
    case Code::kUnavailable:
      return 75;
    case Code::kCorruption:
    case Code::kInvalidArgument:
    case Code::kUnsupported:
      return 78;
    default:
      return 70;
  }
}

// An address that cannot be listened on may be free at the next start (exit code 75).
Status TryAgain(const Status& status) {
  return status.ok() ? status : Unavailable(status.message());
}

// Set by the signal's handler on the loop, awaited by main.
class StopFlag {
 public:
  void Set() {
    const std::lock_guard lock(mu_);
    set_ = true;
    changed_.notify_all();
  }
  void Wait() {
    std::unique_lock lock(mu_);
    changed_.wait(lock, [this] { return set_; });
  }

 private:
  std::mutex mu_;
  std::condition_variable changed_;
  bool set_ = false;
};

// Hands leadership over, if there is any and somebody to take it, for a bounded time.
class Retirement {
 public:
  Retirement(env::Loop& loop, replica::Replica& replica, const obs::Logger& logger, StopFlag& stop)
      : loop_(loop), replica_(replica), logger_(logger), stop_(stop) {}

  bool begun() const { return begun_; }
  void Begin() {
    if (std::exchange(begun_, true)) return stop_.Set();  // a second signal does not wait
    const Status status = replica_.TransferLeadership(MemberId());
    // With nobody in contact at this moment Poll tries again.
    if (!status.ok() && status.code() != Code::kUnavailable) return stop_.Set();
    logger_.Info("handing over leadership");
    deadline_ = loop_.clock().Monotonic() + kTransferWait;
    Poll();
  }

 private:
  void Poll() {
    // The old leader stays until everybody has an answer, and a moment longer, so that the answers
    // are on their way.
    const bool done = !replica_.is_leader() && replica_.idle();
    if (loop_.clock().Monotonic() >= deadline_ || (done && std::exchange(was_done_, true))) {
      return stop_.Set();
    }
    // A target that died in the meantime is given up after an election timeout; then another one.
    if (replica_.is_leader() && !replica_.handing_over()) {
      (void)replica_.TransferLeadership(MemberId());
    }
    loop_.RunAfter(kTransferPoll, [this] { Poll(); });
  }

  env::Loop& loop_;
  replica::Replica& replica_;
  const obs::Logger& logger_;
  StopFlag& stop_;
  bool begun_ = false;
  bool was_done_ = false;
  env::MonotonicTime deadline_;
};

Result<std::unique_ptr<rpc::ChannelServer>> Listen(env::Network& network, const Flags& flags,
                                                   service::Service& service) {
  const auto hello = [cluster = flags.replica.cluster, id = flags.replica.id] {
    rpc::Hello hello;
    hello.cluster = cluster;
    hello.role = rpc::Role::kMember;
    hello.id = id.value();
    hello.name = "member-" + std::to_string(id.value());
    return hello;
  };
  return rpc::ChannelServer::Start(
      network, flags.listen, hello,
      [&service](std::unique_ptr<rpc::Channel> channel) { service.OnChannel(std::move(channel)); });
}

// The store is damaged: fetches another member's. *again: it is there, and Run finds it.
Status Repair(const Flags& flags, const replica::Environment& environment, env::AsioLoop& loop,
              env::Network& plain, const obs::Registry& metrics, bool* again) {
  StopFlag stop;
  ASSIGN_OR_RETURN(const auto repair, replica::StoreRepair::Begin(flags.replica, environment, [&] {
                     *again = true;
                     stop.Set();
                   }));
  obs::HttpServer http(plain);
  obs::ServeMetrics(http, metrics);
  obs::ServeHealth(http, "/healthz", [] { return Status::Ok(); });
  obs::ServeHealth(http, "/readyz", [] { return Unavailable("its store is being repaired"); });
  RETURN_IF_ERROR(TryAgain(http.Start(flags.http_listen)));
  bool ended = false;
  env::ShutdownSignals signals(loop, [&](int) {
    ended = true;
    stop.Set();
  });
  loop.Start();
  stop.Wait();
  loop.Stop();
  if (ended) *again = false;
  return Status::Ok();
}

replica::Scrubber::Options ScrubOptions(const Flags& flags, const replica::Environment& environment,
                                        const replica::Replica& replica) {
  replica::Scrubber::Options options;
  options.id = flags.replica.id;
  options.data_dir = flags.replica.data_dir;
  options.files = environment.files;
  options.clock = environment.clock;
  options.log = &replica.log();
  options.store = &replica.store();
  options.metrics = environment.metrics;
  options.logger = environment.logger;
  options.bytes_per_second = flags.scrub_bytes_per_second;
  options.interval = flags.scrub_interval;
  options.open = env::OpenPastCache;
  // The next start finds the mark, and another member's store takes the place of this one's.
  options.on_store_damaged = [environment, data_dir = options.data_dir](const Status& why) {
    (void)replica::MarkDamage(environment.files, data_dir, why);
    environment.on_fatal(why);
  };
  return options;
}

Status AdoptOtherClustersData(const Flags& flags, const replica::Environment& environment) {
  if (flags.force_bootstrap_from) {
    RETURN_IF_ERROR(
        replica::SeedFromMember(flags.replica, environment, *flags.force_bootstrap_from));
  }
  return replica::AdoptSeed(flags.replica, environment);
}

service::ServiceOptions ServiceOptionsOf(const Flags& flags, env::WorkerPool* fragment_threads,
                                         columns::Builder* columns) {
  service::ServiceOptions options;
  if (flags.parallel_query_threads > 0) options.fragment_threads = fragment_threads;
  options.run_fragment = [columns](const mvcc::Store& store, ByteView payload) {
    return pushdown::RunPiece(store, columns, env::SystemClock(), payload);
  };
  return options;
}

// *again: to be called once more.
Status Run(const Flags& flags, obs::LogSink& sink, bool* again) {
  env::ExitOnShutdownSignals();  // as long as log and state are read
  const obs::Logger logger(&sink, "storage");
  obs::Registry metrics;
  obs::RegisterProcessMetrics(metrics);
  env::AsioLoop loop("storage");
  const auto plain = env::MakeAsioNetwork(loop);
  fault::Injector faults(flags.chaos_enabled, flags.replica.cluster, *plain, /*has_disk=*/true);
  tls::Program tls(faults.network(), flags.tls, metrics, logger.Component("tls"));

  columns::Cache column_cache(flags.column_cache_bytes, env::SystemClock(), &metrics);
  replica::Environment environment;
  environment.loop = &loop;
  environment.network = &tls.network();
  environment.files = &faults.files();
  environment.open_store = mvcc::OpenRocksStore;
  environment.clock = &env::SystemClock();
  environment.random = &env::SystemRandom();
  environment.metrics = &metrics;
  environment.logger = logger.Component("replica");
  environment.on_fatal = [&sink, logger](const Status& status) {
    // At once: no destructor, no buffer and no other thread may acknowledge anything after this.
    logger.Error("stopping at once", {{"why", status}, {"exit_code", ExitCodeOf(status)}});
    sink.FlushFolded(true);
    _exit(ExitCodeOf(status));
  };
  RETURN_IF_ERROR(AdoptOtherClustersData(flags, environment));
  replica::Environment tracked = environment;
  tracked.open_store = columns::TrackStores(environment.open_store, &column_cache);
  std::function<void()> reopen;
  tracked.on_reopen = [&reopen] { reopen(); };
  auto opened = replica::Replica::Open(flags.replica, tracked);
  if (opened.code() == Code::kCorruption) {
    logger.Error("this member's data is damaged", {{"why", opened.status()}});
    return Repair(flags, environment, loop, *plain, metrics, again);
  }
  ASSIGN_OR_RETURN(const auto replica, std::move(opened));
  columns::Builder column_builder(&column_cache, &replica->store(), flags.column_segment_rows);
  env::WorkerPool readers("reader", static_cast<size_t>(flags.reader_threads), 16384);
  env::WorkerPool fragments("fragment", static_cast<size_t>(flags.parallel_query_threads), 256);
  service::Service service(loop, *replica, readers, metrics, logger.Component("service"),
                           ServiceOptionsOf(flags, &fragments, &column_builder));
  auto listening = Listen(tls.network(), flags, service);
  if (!listening.ok()) return TryAgain(listening.status());
  std::unique_ptr<rpc::ChannelServer> server = std::move(*listening);
  obs::HttpServer http(*plain);
  service::RegisterMemberMetrics(metrics, *replica, flags.replica.data_dir);
  service::RegisterHealth(http, metrics, *replica);
  RETURN_IF_ERROR(TryAgain(http.Start(flags.http_listen)));
  rpc::AdminServer admin;
  if (flags.tls.cluster != nullptr) {
    admin.UseTls(flags.tls.cluster, [log = logger.Component("admin")](const Status& why) {
      log.Warning("a call was refused", {{"why", why}});
    });
  }
  service::AdminOptions administration{flags.replica.cluster, flags.replica.id,    flags.zone,
                                       kSoftwareVersion,      flags.chaos_enabled, nullptr};
  if (flags.chaos_enabled) {
    administration.slow_disk = [&faults](env::Duration sync_delay, env::Duration duration) {
      faults.disk().SlowDown(sync_delay, duration);
    };
  }
  replica::Scrubber scrubber(ScrubOptions(flags, environment, *replica));
  administration.scrubber = &scrubber;
  administration.data_dir = flags.replica.data_dir;
  administration.describe_settings = [&flags](v1::NodeSettings* out) {
    flags.parameters->Describe(flags.tls.cluster.get(), out);
  };
  administration.describe_vitals = [&metrics](v1::Vitals* out) {
    tuning::DescribeVitals(metrics, out);
  };
  flags.parameters->Serve(admin, sink, nullptr);
  faults.Register(admin);
  service::RegisterAdmin(admin, loop, *replica, administration);
  StopFlag stop;
  Retirement retirement(loop, *replica, logger, stop);
  reopen = [&] {
    if (retirement.begun()) return;
    *again = true;
    retirement.Begin();
  };
  auto signals = std::make_unique<env::ShutdownSignals>(loop, [&](int) {
    *again = false;
    retirement.Begin();
  });
  const Version version = replica->certified_version();  // as long as this thread may ask
  // Its calls wait for the loop: so whoever is served by this member finds its administration, too.
  const Status status = TryAgain(admin.Start(flags.admin_listen));
  replica->Start();
  loop.Start();
  scrubber.Start();
  column_builder.Start();
  if (status.ok()) {
    logger.Info("member started", {{"member", flags.replica.id},
                                   {"cluster", flags.replica.cluster.ToString()},
                                   {"zone", flags.zone},
                                   {"tls", flags.tls.cluster != nullptr},
                                   {"listen", server->address()},
                                   {"http_port", http.port()},
                                   {"admin_port", admin.port()},
                                   {"version", version}});
    stop.Wait();
    logger.Info("stopping");
    // Whoever is connected looks elsewhere now, and not after the store's last flush.
    env::RunOnLoop(loop, [&] {
      server.reset();
      service.Close();
    });
  }
  admin.Stop();
  scrubber.Stop();
  column_builder.Stop();
  loop.Stop();
  if (*again) {  // the loop handles no signal any more, and one that is missed would not end it
    signals.reset();
    env::ExitOnShutdownSignals();
  }
  const Status stopped = replica->Stop();
  readers.Stop();
  fragments.Stop();
  signals.reset();
  return status.ok() ? stopped : status;
}

}  // namespace
}  // namespace borealis::storage_main

int main(int argc, char** argv) {
  using namespace borealis;
  env::PrepareProcess();
  env::LogCrashes("storage");
  pushdown::PrepareProcess();
  const storage_main::Flags flags = storage_main::ParseFlagsOrExit(argc, argv);
  const env::HeapTrimmer heap_trimmer;
  obs::LogSink sink;
  sink.SetLevel(*obs::ParseLevel(flags.log_level));
  storage_main::PlantBug(obs::Logger(&sink, "storage"));
  Status status;
  for (bool again = true; again && status.ok();) {
    again = false;
    status = storage_main::Run(flags, sink, &again);
  }
  if (!status.ok()) {
    obs::Logger(&sink, "storage")
        .Error("the member cannot run",
               {{"why", status}, {"exit_code", storage_main::ExitCodeOf(status)}});
  }
  sink.FlushFolded(true);
  return storage_main::ExitCodeOf(status);
}
