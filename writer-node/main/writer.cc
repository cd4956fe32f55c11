#include "writer-node/main/writer.h"

#include "common/tuning/vitals.h"
#include "writer-node/catalog/ddl.h"
#include "writer-node/session/abandoned_builds.h"
#include "writer-node/session/access/builtin_objects.h"
#include "writer-node/session/access/passwords.h"
#include "writer-node/session/cluster_view.h"

namespace borealis::writer_main {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kBootTimeout{5000};
constexpr env::Duration kBootPause = milliseconds(200);
// Each time that the name is asked for is an entry of the log.
constexpr env::Duration kNamePause = milliseconds(5000);
constexpr env::Duration kPasswordPeriod = milliseconds(1000);
constexpr env::Duration kProbePeriod = milliseconds(500);
constexpr env::Duration kPoolPeriod = milliseconds(100);
constexpr milliseconds kProbeTimeout{2000};
constexpr milliseconds kFenceTimeout{1000};
constexpr int kSuperuserAttempts = 20;

session::Services MakeServices(env::LoopGroup& loops, txn::TxnManager& txns,
                               catalog::Catalog& catalog, storage_client::Peers& peers,
                               const obs::Logger& logger) {
  session::Services services;
  services.loop = &loops.first();
  services.session_loops = loops.loops();
  services.random = &env::SystemRandom();
  services.txns = &txns;
  services.catalog = &catalog;
  services.peers = &peers;
  services.logger = logger.Component("session");
  return services;
}

session::SessionOptions MakeSessionOptions(const Flags& flags, size_t pool_bytes) {
  session::SessionOptions options;
  options.pool_bytes = pool_bytes;
  options.writer_name = flags.storage.writer_name;
  options.software_version = kSoftwareVersion;
  options.connections_max = flags.connections_max;
  options.slots = flags.slots;
  options.tls = flags.tls.clients;
  options.tls_required = flags.client_tls_required;
  options.rules = flags.connection_rules;
  return options;
}

}  // namespace

Writer::Writer(const Flags& flags, env::LoopGroup& loops, env::Network& network,
               env::Network& cluster, obs::Registry& metrics, obs::Logger logger,
               std::function<void()> on_stopped, std::function<void(const Status&)> on_fatal)
    : flags_(flags),
      loop_(loops.first()),
      network_(network),
      cluster_(cluster),
      metrics_(metrics),
      logger_(logger.Component("writer")),
      on_stopped_(std::move(on_stopped)),
      memory_(flags.memory_limit, flags.temp_directory, loop_.clock(), &metrics),
      storage_(loop_, cluster, env::SystemRandom(), logger.Component("storage_client"), &metrics,
               flags.storage),
      pool_(loop_, &storage_, &metrics,
            {.bytes_max = memory_.PoolBytes(flags.buffer_pool_size),
             .ignore_large_transactions = flags.plant_buffer_pool_bug}),
      verifier_(flags.verify_buffer_pool
                    ? std::make_unique<buffer_pool::Verifier>(&pool_, &storage_, &metrics, logger_)
                    : nullptr),
      txns_(&storage_, verifier_ ? static_cast<buffer_pool::Reader*>(verifier_.get()) : &pool_,
            flags.snapshots),
      catalog_(&txns_, &storage_.sequences()),
      sweeper_(
          &txns_, &env::SystemRandom(),
          [rows = &metrics.AddCounter("borealis_writer_swept_rows_total",
                                      "Rows and index entries of dropped tables and indexes "
                                      "that this writer deleted.")](size_t n) { rows->Add(n); }),
      sessions_(MakeServices(loops, txns_, catalog_, storage_.peers(), logger), metrics,
                MakeSessionOptions(flags, pool_.bytes_max())),
      fibers_(loop_),
      password_(flags.superuser_password) {
  memory_.SetPool(&pool_);
  if (flags.buffer_pool_size > static_cast<int64_t>(pool_.bytes_max())) {
    logger_.Warning("the buffer pool is limited to 5/8 of the memory budget",
                    {{"asked_bytes", flags.buffer_pool_size}, {"bytes", pool_.bytes_max()}});
  }
  txns_.set_workspace(memory_.workspace());
  storage_.SetOnFenced([on_fatal = std::move(on_fatal)] {
    on_fatal(Status(Code::kFenced, "this incarnation was fenced: the process must start again"));
  });
}

Writer::~Writer() = default;

Result<std::unique_ptr<env::Listener>> Writer::Listen(const std::string& address, bool read_only) {
  return network_.Listen(address,
                         [this, read_only](std::unique_ptr<env::Stream> stream) {
                           sessions_.Accept(std::move(stream), read_only);
                         },
                         {.choose_loop = [this]() -> env::Loop& { return sessions_.NextLoop(); }});
}

Status Writer::Start() {
  SetDefaults(flags_.parameters->session_settings());
  ASSIGN_OR_RETURN(listener_, Listen(flags_.listen, flags_.read_only));
  if (!flags_.read_only_listen.empty()) {
    ASSIGN_OR_RETURN(read_only_listener_, Listen(flags_.read_only_listen, /*read_only=*/true));
  }
  if (!flags_.proxy_listen.empty()) RETURN_IF_ERROR(proxies_.Start(cluster_, flags_.proxy_listen));
  fibers_.Spawn("load", [this] { load_.Run(); });
  if (pool_.bytes_max() > 0) {
    fibers_.Spawn("pool-loader", [this] { pool_.RunLoader(); });
    fibers_.Spawn("pool", [this] { MaintainPool(); });
  }
  fibers_.Spawn("boot", [this] { Boot(); });
  return Status::Ok();
}

// Goes on until it is done or the process is to end: members may come up long after the writer.
void Writer::Boot() {
  while (!stopping_) {
    const Status status = BootOnce();
    if (status.ok()) {
      serving_ = true;
      sessions_.SetServing(true);
      logger_.Info("serving", {{"writer", flags_.storage.writer_name},
                               {"incarnation", storage_.incarnation()},
                               {"listen", listener_->address()},
                               {"loops", flags_.loops},
                               {"version", storage_.local_version()}});
      fibers_.Spawn("sweeper", [this] { sweeper_.Run(); });
      fibers_.Spawn("replication", [this] { sessions_.replication().Run(); });
      fibers_.Spawn("analyzer", [this] { analyzer_.Run(); });
      fibers_.Spawn("index-builds", [this] { session::FinishAbandonedBuilds(sessions_); },
                    {.stack_bytes = size_t{8} << 20});
      if (password_) fibers_.Spawn("password", [this] { WatchPassword(); });
      return Probe();
    }
    if (stopping_) return;
    last_probe_ = status;
    logger_.Warning("cannot serve yet", {{"why", status}});
    const bool has_no_name = status.code() == Code::kAlreadyExists && !storage_.incarnation();
    if (!env::FiberSleep(has_no_name ? kNamePause : kBootPause).ok()) return;
  }
}

Status Writer::BootOnce() {
  RETURN_IF_ERROR(storage_.Open(kBootTimeout));
  RETURN_IF_ERROR(sessions_.cluster().ChoosePidSlot(storage_.incarnation()));
  if (!registered_) {
    RETURN_IF_ERROR(txns_.RegisterWriter(kBootTimeout));
    registered_ = true;
  }
  catalog::BootstrapOptions options;
  options.superuser = flags_.superuser;
  options.timeout = kBootTimeout;
  if (password_) {
    ASSIGN_OR_RETURN(options.scram_verifier,
                     session::MakePasswordVerifier(*password_, env::SystemRandom()));
  }
  if (!flags_.initial_database.empty()) {
    session::InitialDatabase initial{flags_.initial_database, flags_.initial_owner, ""};
    if (flags_.initial_owner_password) {
      ASSIGN_OR_RETURN(
          initial.scram_verifier,
          session::MakePasswordVerifier(*flags_.initial_owner_password, env::SystemRandom()));
    }
    session::AddInitialDatabase(initial, &options);
  }
  RETURN_IF_ERROR(catalog_.Start(options));
  Status builtins = session::EnsureBuiltinObjects(&catalog_, kBootTimeout);
  // Writers that start together race for it; the losers find it done.
  if (builtins.code() == Code::kConflict)
    builtins = session::EnsureBuiltinObjects(&catalog_, kBootTimeout);
  RETURN_IF_ERROR(builtins);
  RETURN_IF_ERROR(sessions_.LoadMockSecret(kBootTimeout));
  return EnsureSuperuser();
}

// The file says what the password is. Writers that start together with a new one race for the same
// row: one wins, and the others find nothing left to do.
Status Writer::EnsureSuperuser() {
  if (!password_) return Status::Ok();
  Status status;
  for (int attempt = 0; attempt < kSuperuserAttempts; ++attempt) {
    status = EnsureSuperuserOnce();
    if (status.code() != Code::kConflict) return status;
    RETURN_IF_ERROR(env::FiberSleep(
        env::Duration(static_cast<int64_t>(env::SystemRandom().Uniform(50'000) + 1))));
  }
  return status;
}

Status Writer::EnsureSuperuserOnce() {
  txn::TxnOptions options;
  options.quorum_wait = kBootTimeout;
  std::unique_ptr<txn::Txn> txn = txns_.Begin(options);
  txn->BeginStatement();
  ASSIGN_OR_RETURN(catalog::SnapshotPtr snapshot, catalog_.ForTxn(txn.get()));
  catalog::RolePtr role = snapshot->FindRole(flags_.superuser);
  catalog::RoleDescriptor changed;
  if (role != nullptr) {
    changed = *role;
    if (role->superuser && role->can_login &&
        session::PasswordMatches(role->scram_verifier, *password_)) {
      return Status::Ok();
    }
  } else {
    ASSIGN_OR_RETURN(changed.oid, catalog_.NewOid());
    changed.name = flags_.superuser;
  }
  changed.superuser = true;
  changed.can_login = true;
  ASSIGN_OR_RETURN(changed.scram_verifier,
                   session::MakePasswordVerifier(*password_, env::SystemRandom()));
  catalog::Ddl ddl(&catalog_, txn.get());
  RETURN_IF_ERROR(ddl.Put(&changed));
  Result<txn::CommitResult> committed = txn->Commit();
  if (!committed.ok()) return committed.status();
  logger_.Info("the superuser's password was set", {{"role", flags_.superuser}});
  return Status::Ok();
}

// Kubernetes changes the file with its Secret, on each writer at another moment: so only a change
// counts, and a writer whose file is older does not take the new password back.
void Writer::WatchPassword() {
  while (env::FiberSleep(kPasswordPeriod).ok()) {
    Result<std::string> read = ReadPassword(flags_.superuser_password_file);
    if (!read.ok() || *read == *password_) continue;  // one that is gone says nothing
    std::string before = std::exchange(*password_, *std::move(read));
    const Status status = EnsureSuperuser();
    if (status.ok()) continue;
    logger_.Warning("the superuser's new password could not be set", {{"why", status}});
    password_ = std::move(before);  // tried again
  }
}

// Readiness is a strong read that worked: without a majority this writer is of no use for writes.
void Writer::Probe() {
  while (!stopping_) {
    Result<Version> version = storage_.ReadIndex(kProbeTimeout);
    last_probe_ = version.ok() ? Status::Ok() : version.status();
    if (!env::FiberSleep(kProbePeriod).ok()) return;
  }
}

void Writer::MaintainPool() {
  while (env::FiberSleep(kPoolPeriod).ok()) {
    pool_.Maintain(txns_.OldestSnapshot());
    memory_.FitPool();
  }
}

Status Writer::Ready() const {
  if (sessions_.draining()) return Unavailable("draining");
  if (!serving_) return last_probe_.ok() ? Unavailable("starting") : last_probe_;
  return last_probe_;
}

v1::WriterStatusResponse Writer::Describe() const {
  v1::WriterStatusResponse out;
  out.set_cluster_id(flags_.storage.cluster.ToString());
  out.set_name(flags_.storage.writer_name);
  out.set_incarnation(storage_.incarnation().value());
  out.set_ready(Ready().ok());
  out.set_draining(sessions_.draining());
  out.set_sessions(static_cast<uint32_t>(sessions_.sessions()));
  out.set_open_transactions(static_cast<uint32_t>(txns_.active()));
  out.set_applied_version(storage_.local_version().value());
  out.set_software_version(kSoftwareVersion);
  out.set_leader_id(storage_.leader().value());
  flags_.parameters->Describe(flags_.tls.cluster.get(), out.mutable_settings());
  load_.Describe(out.mutable_load());
  tuning::DescribeVitals(metrics_, out.mutable_vitals());
  return out;
}

size_t Writer::Drain(env::Duration limit) {
  sessions_.Drain(limit);
  proxies_.ReportLoad();
  return sessions_.sessions();
}

void Writer::Shutdown() {
  if (std::exchange(stopping_, true)) {
    sessions_.Drain(env::Duration(0));  // the second signal does not wait
    return;
  }
  Drain(flags_.drain_timeout);
  shutdown_ = env::Spawn(loop_, "shutdown", [this] { RunShutdown(); });
}

void Writer::RunShutdown() {
  // Drain's own timer ends what is left at its deadline.
  while (sessions_.sessions() > 0 || proxies_.streams() > 0) {
    if (!env::FiberSleep(milliseconds(5)).ok()) break;
  }
  if (listener_ != nullptr) listener_->Close();
  if (read_only_listener_ != nullptr) read_only_listener_->Close();
  sessions_.Stop();
  proxies_.Stop();
  if (serving_) {
    const Status status = storage_.FenceSelf(kFenceTimeout);
    if (!status.ok()) logger_.Info("could not end the incarnation", {{"why", status}});
  }
  fibers_.CancelAll();
  storage_.Stop();
  fibers_.Wait();
  on_stopped_();
}

}  // namespace borealis::writer_main
