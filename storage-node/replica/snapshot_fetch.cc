#include "storage-node/replica/snapshot_fetch.h"

#include <algorithm>

#include "common/base/checksum.h"
#include "common/base/mutant.h"
#include "storage-node/replica/snapshot_install.h"

namespace borealis::replica {
namespace {

using wire::FrameType;

constexpr size_t kCheckBytes = 1u << 20;
constexpr char kPartSuffix[] = ".part";
// A log that grows by less between two looks is not one that catches up.
constexpr uint64_t kCatchUpBytes = 8u << 20;
constexpr env::Duration kCatchUpPause = std::chrono::seconds(30);
// Damage on the way is rare and does not come back; what does is on the disk of the other side.
constexpr int kBadFilesMax = 3;
// One that is asked in its stead may take so long to get there, or to make its snapshot.
constexpr env::Duration kSourcePatience = std::chrono::minutes(1);
constexpr env::Duration kSayAgain = std::chrono::minutes(1);
constexpr env::Duration kAskAgain = std::chrono::minutes(10);  // it may have become smaller

Result<uint32_t> ChecksumOf(const env::File& file, uint64_t bytes) {
  uint32_t crc = 0;
  for (uint64_t at = 0; at < bytes; at += kCheckBytes) {
    ASSIGN_OR_RETURN(const Bytes part,
                     file.ReadExactly(at, std::min<uint64_t>(kCheckBytes, bytes - at)));
    crc = Crc32cExtend(crc, part);
  }
  return crc;
}

// Whether the file is there with that size and content.
Result<bool> IsWhole(env::FileSystem* files, const std::string& path,
                     const wire::SnapshotFile& wanted) {
  ASSIGN_OR_RETURN(const bool there, files->Exists(path));
  if (!there) return false;
  ASSIGN_OR_RETURN(const auto file, files->Open(path, env::OpenMode::kRead));
  ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  if (size != wanted.bytes) return false;
  ASSIGN_OR_RETURN(const uint32_t crc, ChecksumOf(*file, size));
  return crc == wanted.crc;
}

}  // namespace

SnapshotFetch::SnapshotFetch(Options options)
    : options_(std::move(options)),
      dir_(IncomingDir(options_.data_dir)),
      remove_at_(Now() + options_.leftover_kept),
      alive_(std::make_shared<SnapshotFetch*>(this)) {}

SnapshotFetch::~SnapshotFetch() {
  *alive_ = nullptr;
}

std::string SnapshotFetch::PathOf(const wire::SnapshotFile& file) const {
  return env::JoinPath(dir_, file.name);
}

template <typename T>
void SnapshotFetch::Io(std::function<Result<T>()> work, std::function<void(T)> then) {
  options_.io([this, alive = alive_, attempt = attempt_, loop = options_.loop,
               on_fatal = options_.on_fatal, work = std::move(work), then = std::move(then)] {
    auto result = std::make_shared<Result<T>>(work());
    const bool no_room = result->code() == Code::kResourceExhausted;
    if (!result->ok() && !no_room) {
      return on_fatal(result->status().WithContext("fetching a snapshot"));
    }
    loop->Post([alive, attempt, result, then] {
      if (*alive == nullptr || (*alive)->attempt_ != attempt) return;
      if (!result->ok()) return (*alive)->OnNoRoom(result->status());
      then(std::move(**result));
    });
  });
}

void SnapshotFetch::Want(MemberId from, LogIndex at_least) {
  wanted_from_ = from;
  at_least_ = std::max(at_least_, at_least);
  const bool fetching = phase_ == Phase::kPreparing || phase_ == Phase::kFetching;
  if (fetching && manifest_->index < at_least_) {
    // Installed, it would only be replaced by another, and that one be fetched from nothing. Now
    // most of its files are here.
    return StartOver(env::Duration(0), "the log does not reach that snapshot any more");
  }
  if (phase_ != Phase::kIdle) return;
  options_.logger.Info("a snapshot is needed", {{"from", from}, {"at_least", at_least}});
  OpenNow();
}

void SnapshotFetch::Cancel() {
  NewAttempt();
  phase_ = Phase::kIdle;
  at_least_ = LogIndex();
  room_wanted_ = 0;
  manifest_.reset();
  distrusted_.clear();
  remove_at_ = Now() + options_.leftover_kept;
}

void SnapshotFetch::Installed() {
  Cancel();
  if (options_.log == nullptr) return;
  behind_until_ = Now() + kCatchUpPause;
  log_bytes_ = options_.log->counters().bytes;
  log_seen_at_ = Now();
}

void SnapshotFetch::NewAttempt() {
  ++attempt_;
  asked_.clear();
  writing_ = 0;
}

// A read of nothing says that the snapshot with that index is in use, and to those who do not have
// it that whoever installs it needs their log from there on. Not only while data is asked for: what
// is here already is checked for minutes if it is much. The answers mean nothing.
void SnapshotFetch::HoldLogs() {
  wire::SnapshotRead read;
  if (phase_ != Phase::kIdle && manifest_ != nullptr) {
    read.index = manifest_->index;
  } else if (StillBehind()) {
    read.index = options_.log->LastIndex();
  } else {
    return;
  }
  for (const MemberId member : options_.others()) {
    const auto told = told_.find(member);
    if (told != told_.end() && Now() - told->second < options_.hold_interval) continue;
    const bool sent = options_.send(member, FrameType::kSnapshotRead, next_request_++,
                                    wire::EncodeSnapshotRead(read));
    if (sent) told_[member] = Now();  // else again as soon as it is connected
  }
}

bool SnapshotFetch::StillBehind() {
  if (Now() >= behind_until_) return false;
  if (Now() - log_seen_at_ >= options_.hold_interval) {
    const uint64_t bytes = options_.log->counters().bytes;
    if (bytes - log_bytes_ >= kCatchUpBytes) behind_until_ = Now() + kCatchUpPause;
    log_bytes_ = bytes;
    log_seen_at_ = Now();
  }
  return true;
}

void SnapshotFetch::Poll() {
  HoldLogs();
  const bool asked = phase_ == Phase::kOpening || phase_ == Phase::kFetching;
  if (asked && !waits_for_disk() && Now() - last_progress_ > options_.patience) {
    StartOver(options_.retry_delay, "no answer");
  } else if (phase_ == Phase::kWaiting && Now() >= retry_at_) {
    if (HasRoom() || Now() - last_progress_ >= kAskAgain) return OpenNow();
    retry_at_ = Now() + options_.no_room_delay;
  } else if (phase_ == Phase::kIdle && HasLeftover() && (Now() >= remove_at_ || LogNeedsRoom())) {
    remove_at_ = env::MonotonicTime::max();
    RemoveIncoming();
  }
}

// Up to a whole store, which nothing else would ever remove.
void SnapshotFetch::RemoveIncoming() {
  Io<bool>(
      [files = options_.files, dir = dir_]() -> Result<bool> {
        RETURN_IF_ERROR(files->RemoveTree(dir));
        return true;
      },
      [](bool) {});
}

// The volume has to hold the old store and the new one. What is there of the new one is given back:
// the log needs it.
void SnapshotFetch::OnNoRoom(const Status& why) {
  if (manifest_ == nullptr) return;  // nothing is fetched
  if (no_room_at_ == env::MonotonicTime() || Now() - no_room_at_ >= kSayAgain) {
    no_room_at_ = Now();
    options_.logger.Warning(
        "this member's disk has no room for the snapshot that it needs beside its old store; "
        "enlarge it, or replace this member",
        {{"why", why}});
  }
  StartOver(options_.no_room_delay, "no room");
  room_needed_ = options_.reserve_bytes;
  for (const wire::SnapshotFile& file : manifest_->files) room_needed_ += file.bytes;
  room_wanted_ = room_needed_;
  manifest_.reset();  // nobody has to keep a log for it
  RemoveIncoming();
}

void SnapshotFetch::StartOver(env::Duration delay, const char* why) {
  options_.logger.Info("fetching the snapshot starts over", {{"from", source_}, {"why", why}});
  NewAttempt();
  source_failed_ = true;
  phase_ = Phase::kWaiting;
  retry_at_ = Now() + delay;
}

// Nobody is asked before: whoever is keeps a snapshot and its log for the one that asks.
bool SnapshotFetch::HasRoom() const {
  if (room_needed_ == 0) return true;
  const auto free = options_.files->FreeBytes(options_.data_dir);
  return !free.ok() || *free >= room_needed_;
}

bool SnapshotFetch::LogNeedsRoom() const {
  const auto free = options_.files->FreeBytes(options_.data_dir);
  return free.ok() && *free < options_.reserve_bytes;
}

// Any member that is far enough can serve; one whose copy is damaged is left for the next, and so
// is one that was asked in its stead in vain. Once nobody is left, all may have mended.
MemberId SnapshotFetch::ChooseSource() {
  if (wanted_from_ && !distrusted_.contains(wanted_from_)) return wanted_from_;
  if (source_failed_ || Now() - source_at_ >= kSourcePatience) distrusted_.insert(source_);
  std::vector<MemberId> others;
  if (options_.row_sources) others = options_.row_sources(at_least_);
  if (others.empty()) others = options_.others();
  const auto last = std::find(others.begin(), others.end(), source_);
  if (last != others.end() && !distrusted_.contains(source_)) return source_;
  const size_t start = last == others.end() ? 0 : static_cast<size_t>(last - others.begin()) + 1;
  for (size_t i = 0; i < others.size(); ++i) {
    const MemberId next = others[(start + i) % others.size()];
    if (!distrusted_.contains(next)) return next;
  }
  distrusted_.clear();
  return wanted_from_;
}

// A file came that is not what the manifest says, or could not be read at the other side.
void SnapshotFetch::OnDamaged() {
  if (++bad_files_ < kBadFilesMax) return;
  options_.logger.Warning("that member's store seems to be damaged: another one is asked",
                          {{"from", source_}});
  distrusted_.insert(source_);
  StartOver(env::Duration(0), "damaged files");
}

void SnapshotFetch::OpenNow() {
  NewAttempt();
  const MemberId source = ChooseSource();
  if (source != source_ || source_failed_) source_at_ = Now();
  if (source != source_) bad_files_ = 0;
  source_ = source;
  source_failed_ = false;
  room_needed_ = 0;
  phase_ = Phase::kOpening;
  last_progress_ = Now();
  open_request_ = next_request_++;
  const bool sent = options_.send(source_, FrameType::kSnapshotOpen, open_request_,
                                  wire::EncodeSnapshotOpen(at_least_));
  if (!sent) StartOver(options_.retry_delay, "no connection");
}

void SnapshotFetch::OnFrame(MemberId from, FrameType type, uint64_t request_id, ByteView payload) {
  if (from != source_) return;
  const bool opening = phase_ == Phase::kOpening && request_id == open_request_;
  const auto asked = asked_.find(request_id);
  const bool reading = phase_ == Phase::kFetching && asked != asked_.end();
  if (!opening && !reading) return;
  last_progress_ = Now();
  if (type == FrameType::kError) {
    const auto error = wire::DecodeError(payload);
    // While it is being made there is nothing to say.
    if (opening && error.ok() && error->code == Code::kUnavailable) {
      phase_ = Phase::kWaiting;
      retry_at_ = Now() + options_.retry_delay;
      return;
    }
    StartOver(options_.retry_delay, "refused");
    if (!reading || !error.ok()) return;
    if (error->code == Code::kCorruption || error->code == Code::kIoError) OnDamaged();
    return;
  }
  if (opening && type == FrameType::kSnapshotManifest) return OnManifest(payload);
  if (reading && type == FrameType::kSnapshotData) {
    const Asked what = asked->second;
    asked_.erase(asked);
    return OnData(what, payload);
  }
  StartOver(options_.retry_delay, "an answer of another type");
}

void SnapshotFetch::OnManifest(ByteView payload) {
  auto manifest = wire::DecodeSnapshotManifest(payload);
  if (!manifest.ok() || manifest->cluster != options_.cluster || manifest->index < at_least_) {
    return StartOver(options_.retry_delay, "not the manifest that was asked for");
  }
  if (options_.wants_rows && !options_.wants_rows()) {
    if (manifest->files.front().name != "state")
      return StartOver(options_.retry_delay, "the state is not its first file");
    manifest->files.resize(1);
  } else if (options_.wants_rows && !manifest->has_rows() &&
             !MutantIs(Mutant::kStateTakenForRows)) {
    distrusted_.insert(source_);
    return StartOver(options_.retry_delay, "that member is log-only");
  }
  source_at_ = Now();
  manifest_ = std::make_shared<const wire::SnapshotManifest>(std::move(*manifest));
  told_.clear();
  phase_ = Phase::kPreparing;
  Io<std::vector<Progress>>(
      [this, manifest = manifest_] { return Prepare(*manifest); },
      [this](std::vector<Progress> progress) { OnPrepared(std::move(progress)); });
}

// Off the loop; touches options_ and dir_ only, as do the others that run there.
Result<std::vector<SnapshotFetch::Progress>> SnapshotFetch::Prepare(
    const wire::SnapshotManifest& manifest) const {
  env::FileSystem* files = options_.files;
  RETURN_IF_ERROR(files->MakeDirs(env::JoinPath(dir_, "store")));
  const std::string path = env::JoinPath(dir_, "manifest");
  const Bytes encoded = wire::EncodeSnapshotManifest(manifest);
  const auto before = files->ReadFile(path);
  const bool same = before.ok() && *before == encoded;
  RETURN_IF_ERROR(RemoveOthers(manifest));
  std::vector<Progress> progress;
  uint64_t missing = 0;
  for (const wire::SnapshotFile& file : manifest.files) {
    ASSIGN_OR_RETURN(const Progress p, PrepareFile(file, same));
    missing += file.bytes - p.have;
    progress.push_back(p);
  }
  ASSIGN_OR_RETURN(const uint64_t free, files->FreeBytes(dir_));
  if (free < missing + options_.reserve_bytes) {
    return ResourceExhausted(std::to_string(missing) + " bytes are still to be fetched, and " +
                             std::to_string(free) + " are free, of which the log may need " +
                             std::to_string(options_.reserve_bytes));
  }
  // What was half fetched of another snapshot is gone before this one's name stands there.
  if (!same) RETURN_IF_ERROR(files->WriteFileAtomic(path, encoded));
  return progress;
}

Result<SnapshotFetch::Progress> SnapshotFetch::PrepareFile(const wire::SnapshotFile& file,
                                                           bool same) const {
  env::FileSystem* files = options_.files;
  const std::string path = PathOf(file);
  const std::string part = path + kPartSuffix;
  ASSIGN_OR_RETURN(const bool there, files->Exists(path));
  if (there) {
    ASSIGN_OR_RETURN(const bool whole, IsWhole(files, path, file));
    if (whole) return Progress{file.bytes, file.bytes, true};
    RETURN_IF_ERROR(files->Remove(path));
  }
  ASSIGN_OR_RETURN(const bool begun, files->Exists(part));
  if (!begun) return Progress{};
  if (same) {
    ASSIGN_OR_RETURN(const auto opened, files->Open(part, env::OpenMode::kRead));
    ASSIGN_OR_RETURN(const uint64_t size, opened->Size());
    // The end may be what a crash left of a write.
    const uint64_t trusted = size - size % options_.chunk_bytes;
    if (trusted < file.bytes) return Progress{trusted, trusted, false};
  }
  RETURN_IF_ERROR(files->Remove(part));
  return Progress{};
}

Status SnapshotFetch::RemoveOthers(const wire::SnapshotManifest& manifest) const {
  const std::string store = env::JoinPath(dir_, "store");
  ASSIGN_OR_RETURN(const std::vector<std::string> names, options_.files->ListDir(store));
  for (const std::string& name : names) {
    const bool wanted =
        std::any_of(manifest.files.begin(), manifest.files.end(), [&](const auto& file) {
          return file.name == "store/" + name || file.name + kPartSuffix == "store/" + name;
        });
    if (!wanted) RETURN_IF_ERROR(options_.files->Remove(env::JoinPath(store, name)));
  }
  return Status::Ok();
}

void SnapshotFetch::OnPrepared(std::vector<Progress> progress) {
  progress_ = std::move(progress);
  room_wanted_ = 0;
  phase_ = Phase::kFetching;
  last_progress_ = Now();
  uint64_t total = 0;
  uint64_t have = 0;
  for (size_t i = 0; i < progress_.size(); ++i) {
    total += manifest_->files[i].bytes;
    have += progress_[i].have;
  }
  options_.logger.Info("fetching a snapshot", {{"from", source_},
                                               {"entry", manifest_->index},
                                               {"files", progress_.size()},
                                               {"bytes", total},
                                               {"already_here", have}});
  for (uint32_t i = 0; i < progress_.size(); ++i) {
    if (!progress_[i].whole && progress_[i].have == manifest_->files[i].bytes) CheckFile(i);
  }
  AskMore();
}

// A piece is in flight until it is written: a disk that is slower than the network bounds what
// waits for it.
void SnapshotFetch::AskMore() {
  const auto room = [this] { return asked_.size() + writing_ < options_.reads_in_flight; };
  for (uint32_t i = 0; i < progress_.size() && room(); ++i) {
    Progress& p = progress_[i];
    const uint64_t bytes = manifest_->files[i].bytes;
    while (p.next < bytes && room()) {
      const auto length =
          static_cast<uint32_t>(std::min<uint64_t>(options_.chunk_bytes, bytes - p.next));
      const uint64_t id = next_request_++;
      const wire::SnapshotRead read{manifest_->index, i, p.next, length};
      if (!options_.send(source_, FrameType::kSnapshotRead, id, wire::EncodeSnapshotRead(read))) {
        return StartOver(options_.retry_delay, "no connection");
      }
      asked_[id] = {i, p.next, length};
      p.next += length;
    }
  }
  const bool all =
      std::all_of(progress_.begin(), progress_.end(), [](const Progress& p) { return p.whole; });
  if (all && phase_ == Phase::kFetching) FinishAll();
}

void SnapshotFetch::OnData(const Asked& asked, ByteView payload) {
  if (payload.size() != asked.length) return StartOver(options_.retry_delay, "a short answer");
  bytes_received_ += payload.size();
  const std::string part = PathOf(manifest_->files[asked.file]) + kPartSuffix;
  ++writing_;
  Io<bool>(
      [files = options_.files, part, offset = asked.offset,
       data = Bytes(payload)]() -> Result<bool> {
        ASSIGN_OR_RETURN(const auto file, files->Open(part, env::OpenMode::kCreate));
        RETURN_IF_ERROR(file->Write(offset, data));
        return true;
      },
      [this](bool) {
        last_progress_ = Now();
        --writing_;
        AskMore();
      });
  Progress& p = progress_[asked.file];
  p.have += asked.length;
  if (p.have == manifest_->files[asked.file].bytes) CheckFile(asked.file);
}

void SnapshotFetch::CheckFile(uint32_t number) {
  Io<bool>([this, manifest = manifest_, number] { return FinishFile(manifest->files[number]); },
           [this, number](bool good) {
             last_progress_ = Now();
             progress_[number].whole = good;
             if (good) return AskMore();
             options_.logger.Warning("a file of the snapshot is damaged; fetched again",
                                     {{"file", manifest_->files[number].name}, {"from", source_}});
             progress_[number] = {};
             OnDamaged();
             if (phase_ == Phase::kFetching) AskMore();
           });
}

// False when the content is not what the manifest says; then it is removed.
Result<bool> SnapshotFetch::FinishFile(const wire::SnapshotFile& file) const {
  env::FileSystem* files = options_.files;
  const std::string path = PathOf(file);
  const std::string part = path + kPartSuffix;
  ASSIGN_OR_RETURN(const auto opened, files->Open(part, env::OpenMode::kCreate));
  RETURN_IF_ERROR(opened->Sync());
  ASSIGN_OR_RETURN(const bool good, IsWhole(files, part, file));
  if (!good) {
    RETURN_IF_ERROR(files->Remove(part));
    return false;
  }
  RETURN_IF_ERROR(files->Rename(part, path));
  RETURN_IF_ERROR(files->SyncDir(env::DirName(path)));
  return true;
}

void SnapshotFetch::FinishAll() {
  phase_ = Phase::kReady;
  options_.logger.Info("snapshot fetched", {{"entry", manifest_->index}});
  options_.on_ready(*manifest_);
}

}  // namespace borealis::replica
