// The replica's part in trimming the log, serving snapshots and switching to one
// (docs/design/snapshots.md).
#include <algorithm>

#include "common/base/mutant.h"
#include "storage-node/raft/message_codec.h"
#include "storage-node/replica/replica.h"
#include "storage-node/replica/snapshot_install.h"

namespace borealis::replica {
namespace {

constexpr size_t kBackgroundTasksMax = 4096;

std::function<void(env::Task)> SubmitTo(env::WorkerPool* pool) {
  // Refused only after Stop, when nobody waits for the task any more: no one has so many tasks
  // under way that the queue fills (SnapshotFetch some pieces, SnapshotSource kReadsMax).
  return [pool](env::Task task) { (void)pool->Submit(std::move(task)); };
}

}  // namespace

void Replica::StartBackground() {
  std::function<void(env::Task)> background = env_.post_background;
  std::function<void(env::Task)> io = env_.post_io;
  if (!background) {
    background_ = std::make_unique<env::WorkerPool>("background", 1, kBackgroundTasksMax);
    background = SubmitTo(background_.get());
  }
  if (!io) {
    io_ = std::make_unique<env::WorkerPool>("snapshot-io", 1, kBackgroundTasksMax);
    io = SubmitTo(io_.get());
  }
  post_io_ = io;
  post_background_ = background;
  SnapshotSource::Options source;
  source.loop = env_.loop;
  source.files = env_.files;
  source.data_dir = options_.data_dir;
  source.cluster = options_.cluster;
  source.store = store_.get();
  source.log = log_.get();
  source.state = saved_state_.get();
  source.logger = env_.logger;
  source.bytes_per_second = options_.snapshot_bytes_per_second;
  source.background = background;
  source.io = io;
  // Perhaps its log is damaged. Whoever needs a snapshot asks the leader.
  source.on_failed = [this] { (void)TransferLeadership(MemberId()); };
  source_ = std::make_unique<SnapshotSource>(std::move(source));

  SnapshotFetch::Options fetch;
  fetch.loop = env_.loop;
  fetch.files = env_.files;
  fetch.data_dir = options_.data_dir;
  fetch.cluster = options_.cluster;
  fetch.logger = env_.logger;
  fetch.io = io;
  fetch.send = [this](MemberId to, wire::FrameType type, uint64_t request_id, Bytes payload) {
    return links_->SendFrame(to, type, request_id, std::move(payload));
  };
  fetch.others = [this] { return links_->peers(); };
  fetch.reserve_bytes = options_.log_reserve_bytes();
  fetch.log = log_.get();
  fetch.row_sources = [this](LogIndex at_least) {
    return holders_.RowSources(at_least, env_.clock->Monotonic());
  };
  fetch.wants_rows = [this] { return has_rows_ || !options_.log_only; };
  fetch.on_ready = [this](const wire::SnapshotManifest& manifest) { OnSnapshotReady(manifest); };
  fetch.on_fatal = env_.on_fatal;
  fetch_ = std::make_unique<SnapshotFetch>(std::move(fetch));

  Trimmer::Options trimmer;
  trimmer.id = options_.id;
  trimmer.loop = env_.loop;
  trimmer.files = env_.files;
  trimmer.data_dir = options_.data_dir;
  trimmer.store = store_.get();
  trimmer.log = log_.get();
  trimmer.writer = writer_.get();
  trimmer.state = saved_state_.get();
  trimmer.logger = env_.logger;
  trimmer.log_bytes_max = options_.log_bytes_max;
  trimmer.background = background;
  trimmer.on_fatal = env_.on_fatal;
  trimmer.needed_from = [this] { return LogNeededFrom(); };
  trimmer.required_from = [this] { return LogRequiredFrom(); };
  trimmer_ = std::make_unique<Trimmer>(std::move(trimmer));
  callbacks_.push_back(
      env_.metrics->AddCallback("borealis_storage_states_saved", "Rounds of saving and trimming.",
                                {}, [this] { return static_cast<double>(trimmer_->rounds()); }));
  callbacks_.push_back(env_.metrics->AddCallback(
      "borealis_storage_snapshot_sent_bytes", "Bytes of snapshots served.", {},
      [this] { return static_cast<double>(source_->bytes_sent()); }));
  callbacks_.push_back(env_.metrics->AddCallback(
      "borealis_storage_snapshot_received_bytes", "Bytes of snapshots fetched.", {},
      [this] { return static_cast<double>(fetch_->bytes_received()); }));
}

void Replica::PollSnapshots() {
  if (switch_to_) return;
  trimmer_->Poll();
  source_->Poll();
  if (refilled_at_) return;
  ChooseSnapshot();
  fetch_->Poll();
}

void Replica::OnSnapshotRequest(MemberId from, wire::FrameType type, ByteView payload,
                                const SnapshotSource::Reply& reply) {
  if (stopped_ || !started_ || switch_to_) return reply(Unavailable("this member is not ready"));
  if (type == wire::FrameType::kSnapshotOpen) {
    if (!from && !has_rows_) return reply(Unsupported("a log-only member has no rows to back up"));
    // One that lost its disk, under its old id. A snapshot would bring back its entries, but not
    // its votes. Its answers to heartbeats, on this very connection, have told before it could ask.
    const std::vector<MemberId> refused = raft_->status().refused_peers;
    if (std::find(refused.begin(), refused.end(), from) != refused.end()) {
      return reply(Status(Code::kUnauthenticated, "this member is not what it was: replace it"));
    }
    // One that has joined and not yet applied its way to its first configuration has none to give.
    const auto config = raft_->ConfigAt(store_->applied().index);
    if (!config.ok() || config->config.voters.empty()) return reply(Unavailable("too new"));
    const auto at_least = wire::DecodeSnapshotOpen(payload);
    return at_least.ok() ? source_->Open(*at_least, reply) : reply(at_least.status());
  }
  const auto read = wire::DecodeSnapshotRead(payload);
  return read.ok() ? source_->Read(*read, /*for_backup=*/!from, reply) : reply(read.status());
}

void Replica::OnSnapshotReady(const wire::SnapshotManifest& manifest) {
  if (!has_rows_ && manifest.has_rows()) {
    const Result<Term> term = log_->TermOf(manifest.index);
    if (term.ok() && *term == manifest.term) return CommitRefill(manifest);
  }
  switch_to_ = manifest;
  SchedulePump();
}

// Waits, with everything else held, until no write and no apply is in flight and nobody works with
// log, store and saved state in the background. Each of those ends by itself.
void Replica::TrySwitch() {
  const bool quiet = writer_->Idle() && deferred_.empty() && log_reads_ == 0 &&
                     !trimmer_->running() && !source_->making() && !dropping_rows_ &&
                     store_->applied().index == machine_->index();
  if (!quiet) {
    env_.loop->RunAfter(std::chrono::milliseconds(2), [alive = alive_] {
      if (*alive != nullptr) (*alive)->SchedulePump();
    });
    return;
  }
  const Status status = Switch(*switch_to_);
  if (!status.ok()) return Fatal(status);
  switch_to_.reset();
  fetch_->Installed();
  SchedulePump();
}

Status Replica::Switch(const wire::SnapshotManifest& manifest) {
  const env::MonotonicTime start = env_.clock->Monotonic();
  raft::SnapshotMeta meta;
  meta.index = manifest.index;
  meta.term = manifest.term;
  meta.config.index = manifest.config_index;
  ASSIGN_OR_RETURN(meta.config.config, raft::DecodeConfig(manifest.config));
  if (!raft_->WantsSnapshot(meta)) {
    env_.logger.Info("the snapshot is not needed any more", {{"entry", meta.index}});
    return Status::Ok();
  }
  // What still waits after a hand-over: its entries may be among those that are skipped.
  proposals_.FailAppended(leader());
  RETURN_IF_ERROR(CommitInstall(env_.files, options_.data_dir, manifest));
  RETURN_IF_ERROR(store_->Replace([this]() -> Result<std::unique_ptr<mvcc::Store>> {
    RETURN_IF_ERROR(FinishInstall(env_.files, options_.data_dir, log_.get()));
    return OpenStoreOfKind();
  }));
  RETURN_IF_ERROR(RebuildMachine());
  applier_->Rebase();
  RETURN_IF_ERROR(raft_->OnSnapshotInstalled(meta));
  raft_->SetStateHash(machine_->index(), machine_->verdict_hash());
  if (reset_sink_ && !MutantIs(Mutant::kStreamNotReset)) reset_sink_(machine_->version());
  if (group_sink_) group_sink_();
  env_.logger.Info("snapshot installed", {{"entry", meta.index},
                                          {"version", machine_->version()},
                                          {"took", env_.clock->Monotonic() - start}});
  return Status::Ok();
}

}  // namespace borealis::replica
