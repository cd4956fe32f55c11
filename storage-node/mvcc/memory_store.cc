#include "storage-node/mvcc/memory_store.h"

#include <algorithm>

#include "common/base/checksum.h"
#include "common/base/mutant.h"
#include "storage-node/mvcc/garbage.h"

namespace borealis::mvcc {

namespace {
constexpr char kCheckpointName[] = "memory-store";
}  // namespace

class MemoryStore final : public Store {
 public:
  MemoryStore(MemoryDisk* disk, env::FileSystem* files)
      : disk_(disk),
        files_(files),
        generation_(disk->generation_),
        flushed_(disk->flushed_.index) {}
  ~MemoryStore() override {
    if (!Alive().ok()) return;
    disk_->DropUnflushed();
    disk_->open_ = false;
  }

  Status Apply(const ApplyBatch& batch) override {
    RETURN_IF_ERROR(Alive());
    RETURN_IF_ERROR(TakeFault());
    return disk_->Apply(batch);
  }
  Status Flush() override {
    RETURN_IF_ERROR(Alive());
    RETURN_IF_ERROR(TakeFault());
    disk_->MarkFlushed();
    flushed_ = disk_->flushed_.index;
    return Status::Ok();
  }

  Status Compact() override {
    RETURN_IF_ERROR(Flush());
    disk_->CollectGarbage();
    return Status::Ok();
  }

  Result<std::optional<Bytes>> Get(ByteView key, Version version) const override {
    RETURN_IF_ERROR(Alive());
    RETURN_IF_ERROR(CheckReadable(version, disk_->applied_));
    return ValueOf(key, version);
  }
  Result<std::vector<std::optional<Bytes>>> MultiGet(const std::vector<ByteView>& keys,
                                                     Version version,
                                                     uint64_t bytes_max) const override {
    RETURN_IF_ERROR(Alive());
    RETURN_IF_ERROR(CheckReadable(version, disk_->applied_));
    std::vector<std::optional<Bytes>> out;
    uint64_t bytes = 0;
    for (const ByteView key : keys) {
      std::optional<Bytes> value = ValueOf(key, version);
      if (value) bytes += value->size();
      if (!out.empty() && bytes > bytes_max) break;
      out.push_back(std::move(value));
    }
    return out;
  }
  Result<ScanPage> Scan(const ScanRequest& request) const override;
  Result<Bytes> VerdictsOf(LogIndex index) const override {
    RETURN_IF_ERROR(Alive());
    const auto it = disk_->verdicts_.find(index);
    if (it == disk_->verdicts_.end()) return NotFound("no verdicts are stored");
    return it->second;
  }

  Result<std::vector<StoredVerdicts>> VerdictsBetween(LogIndex begin, LogIndex end) const override {
    RETURN_IF_ERROR(Alive());
    std::vector<StoredVerdicts> out;
    const auto last = disk_->verdicts_.lower_bound(end);
    for (auto it = disk_->verdicts_.lower_bound(begin); it != last; ++it) {
      out.push_back({it->first, it->second});
    }
    return out;
  }
  Status TrimVerdicts(LogIndex index) override {
    RETURN_IF_ERROR(Alive());
    disk_->verdicts_.erase(disk_->verdicts_.begin(), disk_->verdicts_.upper_bound(index));
    return Status::Ok();
  }
  Result<std::vector<CheckpointFile>> DataFiles() const override {
    return std::vector<CheckpointFile>();
  }
  Result<Checkpoint> MakeCheckpoint(const std::string& directory) override {
    RETURN_IF_ERROR(Flush());
    const Bytes bytes = disk_->Encode();
    RETURN_IF_ERROR(files_->MakeDirs(directory));
    ASSIGN_OR_RETURN(const auto file, files_->Open(env::JoinPath(directory, kCheckpointName),
                                                   env::OpenMode::kCreateNew));
    RETURN_IF_ERROR(file->Write(0, bytes));
    return Checkpoint{disk_->applied_, {{kCheckpointName, bytes.size(), Crc32c(bytes)}}};
  }

  ApplyState applied() const override { return disk_->applied_; }
  LogIndex flushed_index() const override { return flushed_; }
  StoreStats stats() const override {
    StoreStats stats;
    stats.estimated_keys = disk_->rows_.size();
    stats.garbage_versions = disk_->garbage_;
    return stats;
  }

 private:
  using Value = MemoryDisk::Value;

  Status Alive() const {
    if (generation_ == disk_->generation_) return Status::Ok();
    return IoError("memory store: opened before the crash");
  }
  Status TakeFault() {
    if (failed_.ok()) failed_ = std::exchange(disk_->fault_, Status::Ok());
    return failed_;
  }
  // The newest at or below the version, or null.
  const Value* Visible(const MemoryDisk::Versions& versions, Version version) const {
    auto it =
        std::upper_bound(versions.begin(), versions.end(), version,
                         [](Version v, const Value& value) { return v < value.stamp.version; });
    for (; it != versions.begin(); --it) {
      const Value& value = *std::prev(it);
      const auto own = disk_->VersionOf(value);
      if (own && *own && *own <= version) return value.is_delete ? nullptr : &value;
    }
    return nullptr;
  }
  std::optional<Bytes> ValueOf(ByteView key, Version version) const {
    const auto row = disk_->row_index_.find(key);
    const Value* value =
        row == disk_->row_index_.end() ? nullptr : Visible(row->second->second, version);
    return value == nullptr ? std::optional<Bytes>() : std::optional<Bytes>(value->bytes);
  }

  MemoryDisk* const disk_;
  env::FileSystem* const files_;
  const uint64_t generation_;
  LogIndex flushed_;
  Status failed_;
};

Result<ScanPage> MemoryStore::Scan(const ScanRequest& request) const {
  RETURN_IF_ERROR(Alive());
  RETURN_IF_ERROR(CheckReadable(request.version, disk_->applied_));
  ScanPage page;
  PageFiller filler(request, &page);
  const MemoryDisk::Rows& rows = disk_->rows_;
  const auto add = [&](const auto& row) {
    if (!filler.Begin(row.first)) return false;
    filler.Step(0);
    const Value* value = Visible(row.second, request.version);
    return value == nullptr || filler.Add(row.first, value->bytes);
  };
  const auto first = rows.lower_bound(request.start);
  const auto last = request.end.empty() ? rows.end() : rows.lower_bound(request.end);
  if (!request.end.empty() && request.end <= request.start) return page;
  if (request.reverse) {
    for (auto it = last; it != first && add(*std::prev(it)); --it) {
    }
  } else {
    for (auto it = first; it != last && add(*it); ++it) {
    }
  }
  return page;
}

MemoryDisk::MemoryDisk(uint64_t seed, uint64_t flush_one_in)
    : random_(seed), flush_one_in_(flush_one_in) {}
MemoryDisk::~MemoryDisk() = default;

Result<std::unique_ptr<Store>> MemoryDisk::Open(const Options& options) {
  if (open_) return InvalidArgument("memory store: in use");
  if (made_ && cluster_ != options.cluster) {
    return InvalidArgument("memory store: belongs to another cluster");
  }
  if (options.files != nullptr) RETURN_IF_ERROR(TakeUpCheckpoint(options));
  made_ = true;
  cluster_ = options.cluster;
  open_ = true;
  return std::unique_ptr<Store>(std::make_unique<MemoryStore>(this, options.files));
}

// Loaded, and on disk at once; the file goes durably before anything is built on that.
Status MemoryDisk::TakeUpCheckpoint(const Options& options) {
  const std::string path = env::JoinPath(options.directory, kCheckpointName);
  ASSIGN_OR_RETURN(const bool found, options.files->Exists(path));
  if (!found) return Status::Ok();
  ASSIGN_OR_RETURN(const Bytes bytes, options.files->ReadFile(path, uint64_t{1} << 32));
  RETURN_IF_ERROR(Decode(bytes));
  RETURN_IF_ERROR(options.files->Remove(path));
  return options.files->SyncDir(options.directory);
}

Bytes MemoryDisk::Encode() const {
  Bytes out;
  for (const uint64_t v : {applied_.index.value(), applied_.version.value(),
                           applied_.horizon.value(), applied_.verdict_hash, rows_.size()}) {
    PutU64(&out, v);
  }
  for (const auto& [key, versions] : rows_) {
    PutString(&out, key);
    PutU64(&out, versions.size());
    for (const Value& value : versions) {
      PutU64(&out, value.stamp.version.value());
      PutU8(&out, value.is_delete ? 1 : 0);
      PutU32(&out, value.record.value());
      PutString(&out, value.bytes);
    }
  }
  PutU64(&out, verdicts_.size());
  for (const auto& [index, verdicts] : verdicts_) {
    PutU64(&out, index.value());
    PutString(&out, verdicts);
  }
  PutU64(&out, records_.size());
  for (const auto& [record, version] : records_) {
    PutU32(&out, record.value());
    PutU64(&out, version.value());
  }
  return out;
}

Status MemoryDisk::Decode(ByteView bytes) {
  DropUnflushed();
  row_index_.clear();
  rows_.clear();
  verdicts_.clear();
  ByteReader in(bytes);
  applied_.index = LogIndex(in.U64());
  applied_.version = Version(in.U64());
  applied_.horizon = Version(in.U64());
  applied_.verdict_hash = in.U64();
  for (uint64_t rows = in.U64(); rows > 0 && in.ok(); --rows) {
    const auto row = rows_.emplace(Bytes(in.String()), Versions()).first;
    row_index_.emplace(row->first, row);
    Versions& versions = row->second;
    for (uint64_t n = in.U64(); n > 0 && in.ok(); --n) {
      Value value;
      value.stamp.version = Version(in.U64());
      value.is_delete = in.U8() != 0;
      value.record = LargeRecord(in.U32());
      value.stamp.whole = !value.record;
      value.bytes = Bytes(in.String());
      versions.push_back(std::move(value));
    }
  }
  for (uint64_t n = in.U64(); n > 0 && in.ok(); --n) {
    const LogIndex index(in.U64());
    verdicts_[index] = Bytes(in.String());
  }
  records_.clear();
  for (uint64_t n = in.U64(); n > 0 && in.ok(); --n) {
    const LargeRecord record(in.U32());
    records_[record] = Version(in.U64());
  }
  flushed_ = applied_;
  return in.done() ? Status::Ok() : Corruption("memory store: a damaged checkpoint");
}

Status MemoryDisk::Apply(const ApplyBatch& batch) {
  for (const Mutation& m : batch.mutations) {
    if (m.key.size() > kKeyBytesMax) return Internal("store: key too long");
  }
  for (const Mutation& m : batch.mutations) Write(m);
  for (const EntryVerdicts& v : batch.verdicts) {
    std::optional<Bytes> before;
    if (const auto it = verdicts_.find(v.index); it != verdicts_.end()) before = it->second;
    verdicts_undo_.emplace_back(v.index, std::move(before));
    verdicts_[v.index] = Bytes(v.bytes);
  }
  for (const EndedRecord& ended : batch.ended) {
    records_[ended.record] = ended.version;
    records_undo_.push_back(ended.record);
  }
  applied_ = {batch.applied_index, batch.applied_version, batch.horizon, batch.verdict_hash};
  if (flush_one_in_ > 0 && random_.Uniform(flush_one_in_) == 0) MarkFlushed();
  return Status::Ok();
}

MemoryDisk::Versions::iterator MemoryDisk::Find(Versions* versions, const Stamp& stamp) {
  if (versions->empty() || versions->back().stamp < stamp) return versions->end();  // as a rule
  return std::lower_bound(versions->begin(), versions->end(), stamp,
                          [](const Value& value, const Stamp& s) { return value.stamp < s; });
}

std::optional<Version> MemoryDisk::VersionOf(const Value& value) const {
  if (!value.record) return value.stamp.version;
  const auto it = records_.find(value.record);
  return it == records_.end() ? std::nullopt : std::optional(it->second);
}

void MemoryDisk::Write(const Mutation& m) {
  const auto known = row_index_.find(m.key);
  Rows::iterator row;
  if (known != row_index_.end()) {
    row = known->second;
  } else {
    row = rows_.emplace(Bytes(m.key), Versions()).first;
    row_index_.emplace(row->first, row);
  }
  Versions& versions = row->second;
  const Stamp stamp{m.version, !m.record};
  auto at = Find(&versions, stamp);
  Undo undo{row, stamp, nullptr};
  if (at != versions.end() && at->stamp == stamp) {
    undo.before = std::make_unique<Value>(std::move(*at));
  } else {
    at = versions.insert(at, Value());
  }
  at->stamp = stamp;
  at->record = m.record;
  at->is_delete = m.is_delete;
  at->bytes = Bytes(m.value);
  undo_.push_back(std::move(undo));
}

void MemoryDisk::MarkFlushed() {
  undo_.clear();
  verdicts_undo_.clear();
  records_undo_.clear();
  flushed_ = applied_;
  if (random_.Uniform(kCollectOneIn) == 0) CollectGarbage();
}

// What RocksStore drops in its compactions, all at once, under the horizon of the last flush. No
// undo touches what goes: it is at or below the flushed version, undos are above it.
void MemoryDisk::CollectGarbage() {
  for (auto row = rows_.begin(); row != rows_.end();) {
    Versions& versions = row->second;
    if (versions.size() == 1 && !versions.front().is_delete && !versions.front().record) {
      ++row;
      continue;
    }
    GarbageRule rule(flushed_.horizon);
    // A compaction of RocksDB's does not see all files: the oldest version may lie in another one.
    const size_t unseen = random_.Uniform(4) == 0 ? 1 : 0;
    for (size_t i = versions.size(); i > unseen; --i) {
      const auto at = versions.begin() + static_cast<std::ptrdiff_t>(i) - 1;
      const auto version = VersionOf(*at);
      if (!version) continue;
      if (!*version || rule.Judge(row->first, *version) == GarbageRule::Verdict::kDrop) {
        versions.erase(at);
        ++garbage_;
      }
    }
    // A delete that nothing older stands behind.
    const auto is_old_delete = [this](const Value& value) {
      const auto version = VersionOf(value);
      return value.is_delete && version && *version <= flushed_.horizon;
    };
    if (MutantIs(Mutant::kTombstoneDroppedEarly)) {
      std::erase_if(versions, is_old_delete);
    } else if (!versions.empty() && is_old_delete(versions.front())) {
      versions.erase(versions.begin());
      ++garbage_;
    }
    if (!versions.empty()) {
      ++row;
      continue;
    }
    row_index_.erase(row->first);
    row = rows_.erase(row);
  }
}

void MemoryDisk::DropUnflushed() {
  for (; !undo_.empty(); undo_.pop_back()) {
    Undo& undo = undo_.back();
    Versions& versions = undo.row->second;
    const auto at = Find(&versions, undo.stamp);
    if (undo.before != nullptr) {
      *at = std::move(*undo.before);
    } else {
      versions.erase(at);
    }
    if (!versions.empty()) continue;
    row_index_.erase(undo.row->first);
    rows_.erase(undo.row);
  }
  for (; !verdicts_undo_.empty(); verdicts_undo_.pop_back()) {
    auto& [index, before] = verdicts_undo_.back();
    if (before) {
      verdicts_[index] = std::move(*before);
    } else {
      verdicts_.erase(index);
    }
  }
  for (const LargeRecord record : records_undo_) records_.erase(record);
  records_undo_.clear();
  applied_ = flushed_;
}

void MemoryDisk::Crash() {
  ++generation_;
  open_ = false;
  fault_ = Status::Ok();
  DropUnflushed();
}

void MemoryDisk::Wipe() {
  Crash();
  row_index_.clear();
  rows_.clear();
  verdicts_.clear();
  records_.clear();
  applied_ = flushed_ = {};
  made_ = false;
}

}  // namespace borealis::mvcc
