#include "storage-node/replica/snapshot_source.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/checksum.h"

namespace borealis::replica {
namespace {

constexpr size_t kReadsMax = 64;

std::string SnapshotsDir(const std::string& data_dir) {
  return env::JoinPath(data_dir, "snapshots");
}

}  // namespace

SnapshotSource::SnapshotSource(Options options)
    : options_(std::move(options)), alive_(std::make_shared<SnapshotSource*>(this)) {}

SnapshotSource::~SnapshotSource() {
  *alive_ = nullptr;
}

Status SnapshotSource::RemoveOld(env::FileSystem* files, const std::string& data_dir) {
  return files->RemoveTree(SnapshotsDir(data_dir));
}

LogIndex SnapshotSource::needed_from() const {
  LogIndex from(UINT64_MAX);
  const auto hold = [&](LogIndex end, env::MonotonicTime heard) {
    // Where the log does not reach the snapshot any more there is nothing to be kept for it.
    const bool reaches = end.Next() >= options_.log->FirstIndex();
    if (reaches && Now() - heard <= options_.keep_log) from = std::min(from, end.Next());
  };
  if (making_) hold(pinned_, Now());
  if (made_ != nullptr) hold(made_->manifest.index, last_use_);
  for (const auto& [end, heard] : held_) hold(end, heard);
  return from;
}

void SnapshotSource::Open(LogIndex at_least, const Reply& reply) {
  if (making_) return reply(Unavailable("the snapshot is being made"));
  const bool fits = made_ != nullptr && made_->manifest.index >= at_least &&
                    made_->manifest.index.Next() >= options_.log->FirstIndex();
  if (fits) {
    last_use_ = Now();
    return reply(made_->encoded);
  }
  if (options_.store->applied().index < at_least) {
    return reply(Unavailable("this member is not as far itself"));
  }
  Begin();
  reply(Unavailable("the snapshot is being made"));
}

void SnapshotSource::Begin() {
  Drop();
  making_ = true;
  pinned_ = options_.store->applied().index;
  const std::string directory =
      env::JoinPath(SnapshotsDir(options_.data_dir), std::to_string(next_name_++));
  // Whoever owns this drops or has run all tasks before it destroys what they use.
  options_.background([this, alive = alive_, directory, loop = options_.loop] {
    auto result = std::make_shared<Result<Made>>(Make(directory));
    // What is left of it would keep tables on the disk that the store has long compacted.
    if (!result->ok()) (void)options_.files->RemoveTree(directory);
    loop->Post([alive, result] {
      SnapshotSource* self = *alive;
      if (self == nullptr) return;
      self->making_ = false;
      if (!result->ok()) {
        self->options_.logger.Error("snapshot failed", {{"why", result->status()}});
        return self->options_.on_failed();
      }
      self->last_use_ = self->Now();
      self->made_ = std::make_shared<const Made>(std::move(**result));
      self->options_.logger.Info("snapshot made", {{"entry", self->made_->manifest.index},
                                                   {"files", self->made_->manifest.files.size()}});
    });
  });
}

Result<SnapshotSource::Made> SnapshotSource::Make(const std::string& directory) const {
  Made made;
  made.directory = directory;
  RETURN_IF_ERROR(options_.files->MakeDirs(directory));
  ASSIGN_OR_RETURN(const mvcc::Checkpoint checkpoint,
                   options_.store->MakeCheckpoint(env::JoinPath(directory, "store")));
  wire::SnapshotManifest& manifest = made.manifest;
  manifest.cluster = options_.cluster;
  manifest.index = checkpoint.state.index;
  ASSIGN_OR_RETURN(manifest.term, options_.log->TermOf(manifest.index));
  const log::StoredConfig config = options_.log->ConfigAt(manifest.index);
  manifest.config_index = config.index;
  manifest.config = config.payload;
  {
    ASSIGN_OR_RETURN(const auto machine, options_.state->Rebuild(manifest.index, true));
    if (machine->version() != checkpoint.state.version ||
        machine->verdict_hash() != checkpoint.state.verdict_hash) {
      return Corruption("the state as of entry " + std::to_string(manifest.index.value()) +
                        " is not the store's");
    }
    const Bytes bytes = machine->Save();
    ASSIGN_OR_RETURN(const auto file, options_.files->Open(env::JoinPath(directory, "state"),
                                                           env::OpenMode::kCreateNew));
    RETURN_IF_ERROR(file->Write(0, bytes));
    manifest.files.push_back({"state", bytes.size(), Crc32c(bytes)});
  }
  for (const mvcc::CheckpointFile& file : checkpoint.files) {
    manifest.files.push_back({"store/" + file.name, file.bytes, file.crc});
  }
  made.encoded = wire::EncodeSnapshotManifest(manifest);
  return made;
}

env::Duration SnapshotSource::Throttle(uint64_t bytes) {
  const env::MonotonicTime now = Now();
  free_at_ = std::max(free_at_, now);
  const env::Duration wait = free_at_ - now;
  free_at_ += env::Duration(
      static_cast<int64_t>(bytes * 1'000'000 / std::max<uint64_t>(options_.bytes_per_second, 1)));
  return wait;
}

bool SnapshotSource::IsCommitting() {
  // Longer than the applier gathers entries.
  constexpr env::Duration kBusyFor = std::chrono::milliseconds(1200);
  const Version version = options_.store->applied().version;
  if (std::exchange(seen_version_, version) != version) busy_until_ = Now() + kBusyFor;
  return Now() < busy_until_;
}

void SnapshotSource::Read(const wire::SnapshotRead& read, bool for_backup, const Reply& reply) {
  if (read.length == 0) {
    held_[read.index] = Now();
    if (made_ != nullptr && made_->manifest.index == read.index) last_use_ = Now();
    return reply(Bytes());
  }
  if (made_ == nullptr || made_->manifest.index != read.index) {
    return reply(NotFound("that snapshot is gone"));
  }
  if (read.file >= made_->manifest.files.size()) return reply(Corruption("no such file"));
  const wire::SnapshotFile& file = made_->manifest.files[read.file];
  if (read.length > options_.read_bytes_max || read.offset > file.bytes ||
      read.length > file.bytes - read.offset) {
    return reply(Corruption("a read beyond the file's end"));
  }
  if (reads_ >= kReadsMax) return reply(Unavailable("too many read the snapshot"));
  last_use_ = Now();
  ++reads_;
  bytes_sent_ += read.length;
  const env::Duration wait =
      for_backup && !IsCommitting() ? env::Duration() : Throttle(read.length);
  options_.loop->RunAfter(wait, [this, alive = alive_, made = made_, read, reply] {
    if (*alive == nullptr) return;
    options_.io([files = options_.files, loop = options_.loop, alive, made, read, reply] {
      const std::string path = env::JoinPath(made->directory, made->manifest.files[read.file].name);
      auto result = std::make_shared<Result<Bytes>>(Bytes());
      auto opened = files->Open(path, env::OpenMode::kRead);
      *result = opened.ok() ? (*opened)->ReadExactly(read.offset, read.length) : opened.status();
      loop->Post([alive, result, reply] {
        if (*alive == nullptr) return;
        --(*alive)->reads_;
        reply(std::move(*result));
      });
    });
  });
}

void SnapshotSource::Drop() {
  if (made_ == nullptr) return;
  const std::string directory = made_->directory;
  made_.reset();
  // After the reads that are under way.
  options_.io([files = options_.files, directory] { (void)files->RemoveTree(directory); });
}

void SnapshotSource::Poll() {
  std::erase_if(held_, [&](const auto& hold) { return Now() - hold.second > options_.keep_log; });
  if (made_ != nullptr && reads_ == 0 && Now() - last_use_ > options_.keep_snapshot) Drop();
}

}  // namespace borealis::replica
