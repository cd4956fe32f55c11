// A member's start: its log, its store, and the state machine that follows from both.
#include <algorithm>

#include "storage-node/replica/replica.h"
#include "storage-node/replica/snapshot_install.h"

namespace borealis::replica {
namespace {

// Returns how many bytes of entries are gathered for one batch. The log cannot be trimmed past
// them.
size_t GatherBytes(const Options& options) {
  return std::min<uint64_t>(options.write_buffer_bytes / 2, options.log_bytes_max / 32);
}

}  // namespace

log::Options LogOptions(const Options& options) {
  log::Options log;
  log.dir = env::JoinPath(options.data_dir, "log");
  log.cluster_id = options.cluster;
  log.member_id = options.id;
  const uint64_t eighth = options.log_bytes_max / 8 / 4096 * 4096;
  log.segment_bytes = std::clamp<uint64_t>(eighth, 64 << 10, options.log_segment_bytes);
  return log;
}

Result<std::unique_ptr<Replica>> Replica::Open(Options options, Environment environment) {
  std::unique_ptr<Replica> replica(new Replica(std::move(options), std::move(environment)));
  RETURN_IF_ERROR(replica->OpenAll());
  return replica;
}

Status Replica::OpenAll() {
  RETURN_IF_ERROR(env_.files->MakeDirs(options_.data_dir));
  RETURN_IF_ERROR(OpenLog());
  RETURN_IF_ERROR(OpenStore());
  RETURN_IF_ERROR(RebuildMachine());

  raft::Options core;
  core.id = options_.id;
  ASSIGN_OR_RETURN(core.config, BaseConfig());
  const log::Recovered& recovered = log_->recovered();
  core.boot_number = recovered.boot_number;
  core.seed = env_.random->U64();
  core.election_timeout_ticks = options_.election_ticks;
  core.heartbeat_ticks = options_.heartbeat_ticks;
  core.applied = machine_->index();
  core.hard_state = recovered.hard_state;
  core.peer_memory = recovered.peer_memory;
  core.inflight_messages_max = options_.inflight_appends;
  core.append_bytes_max = options_.append_bytes_max;
  core.hold_back = options_.append_delay.count() > 0;
  // One batch is gathered while the one before is written.
  core.apply_bytes_max = std::max(core.apply_bytes_max, 2 * GatherBytes(options_));
  core.memory_bytes_max = std::min<size_t>(core.memory_bytes_max, options_.log_bytes_max / 8);
  ASSIGN_OR_RETURN(raft_, raft::Raft::Create(std::move(core), log_.get()));
  OnConfig(raft_->status().config);

  log::WriterOptions writer;
  writer.post = env_.post_log;
  const bool threaded = !env_.post_log;
  writer_ = std::make_unique<log::LogWriter>(log_.get(), threaded, std::move(writer));
  apply::Applier::Options applier;
  applier.on_applied = [this, alive = alive_](LogIndex index, Version) {
    env_.loop->Post([alive, index] {
      Replica* self = *alive;
      if (self == nullptr) return;
      self->raft_->OnApplied(index);
      self->SchedulePump();
    });
  };
  applier.gather_bytes_max = std::max(applier.gather_bytes_max, GatherBytes(options_));
  applier.batch_bytes_max = std::max(applier.batch_bytes_max, applier.gather_bytes_max);
  applier.on_error = env_.on_fatal;
  applier.post = env_.post_apply;
  applier_ = std::make_unique<apply::Applier>(store_.get(), std::move(applier));
  RegisterMetrics();
  return Status::Ok();
}

// The log first: it refuses the folder of another member, or of a process that runs, before
// anything is touched. On a full disk it cannot be opened until there is room again.
Status Replica::OpenLog() {
  log::Options options = LogOptions(options_);
  options.first_boot = raft::FirstBoot(env_.random->U64());
  auto log = log::Log::Open(env_.files, env_.clock, options);
  if (log.code() == Code::kResourceExhausted) {
    RETURN_IF_ERROR(SnapshotSource::RemoveOld(env_.files, options_.data_dir));
    RETURN_IF_ERROR(MakeRoom(env_.files, options_.data_dir, options_.log_reserve_bytes()));
    log = log::Log::Open(env_.files, env_.clock, options);
  }
  RETURN_IF_ERROR(log.status());
  log_ = std::move(*log);
  return MakeRoom(env_.files, options_.data_dir, options_.log_reserve_bytes());
}

mvcc::Options Replica::StoreOptions() const {
  mvcc::Options store;
  store.directory = env::JoinPath(options_.data_dir, "store");
  store.cluster = options_.cluster;
  store.files = env_.files;
  store.block_cache_bytes = options_.block_cache_bytes;
  // Members apply the same rows. With equal memtables all would flush at once and commits would
  // feel it; one at a time is hidden by the majority. So they are smaller by up to 7/24.
  store.write_buffer_bytes = options_.write_buffer_bytes / 24 * (24 - options_.id.value() % 8);
  store.ingest_bytes_min = std::max<size_t>(GatherBytes(options_) / 4, 1u << 20);
  store.on_background_error = [this](const Status& why) {
    if (why.code() == Code::kCorruption) return OnStoreDamaged(why);
    env_.on_fatal(why);
  };
  return store;
}

Status Replica::OpenStore() {
  // The switch to a snapshot may have been cut short.
  RETURN_IF_ERROR(FinishInstall(env_.files, options_.data_dir, log_.get()));
  RETURN_IF_ERROR(CheckDamage(env_.files, options_.data_dir));
  RETURN_IF_ERROR(SnapshotSource::RemoveOld(env_.files, options_.data_dir));
  ASSIGN_OR_RETURN(auto store, OpenStoreOfKind());
  store_ = std::make_unique<mvcc::ReplaceableStore>(
      std::move(store), [this](const Status& why) { OnStoreDamaged(why); });
  saved_state_ = std::make_unique<SavedState>(
      env_.files, options_.data_dir, log_.get(), store_.get(),
      certifier::Options{.bucket_bits = options_.bucket_bits}, options_.level_max);
  return Status::Ok();
}

// Any thread. The next start replaces it (store_repair.h); this process goes on with nothing that
// rests on it.
void Replica::OnStoreDamaged(const Status& why) const {
  (void)MarkDamage(env_.files, options_.data_dir, why);
  env_.on_fatal(why);
}

Status Replica::RebuildMachine() {
  if (!has_rows_) return LoadRowlessMachine();
  const env::MonotonicTime start = env_.clock->Monotonic();
  const mvcc::ApplyState applied = store_->applied();
  ASSIGN_OR_RETURN(machine_, saved_state_->Rebuild(applied.index, /*recording=*/false));
  if (machine_->version() != applied.version || machine_->horizon() != applied.horizon ||
      machine_->verdict_hash() != applied.verdict_hash) {
    return Corruption("the log up to entry " + std::to_string(applied.index.value()) +
                      " does not lead to the store's state: version " +
                      std::to_string(machine_->version().value()) + " and " +
                      std::to_string(applied.version.value()));
  }
  env_.logger.Info("state machine rebuilt", {{"entries", applied.index},
                                             {"version", applied.version},
                                             {"log_first", log_->FirstIndex()},
                                             {"log_last", log_->LastIndex()},
                                             {"took", env_.clock->Monotonic() - start},
                                             {"torn_bytes_cut", log_->recovered().torn_bytes_cut}});
  return Status::Ok();
}

}  // namespace borealis::replica
