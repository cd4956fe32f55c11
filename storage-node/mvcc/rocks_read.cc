// Rows as of a version: by key, and by range in both directions.
#include <algorithm>

#include "storage-node/mvcc/rocks_store_impl.h"

namespace borealis::mvcc::rocks {
namespace {

// More steps than this to the next user key, and a seek is cheaper.
constexpr int kStepsBeforeSeek = 8;
// Scans leave out what was deleted below the horizon or, should somebody hold that back, so many
// versions ago: reads that are a little older can do so too then.
constexpr uint64_t kRecentVersions = 4096;
constexpr size_t kLargeValuePrefixBytes = 5;  // the kind and the record

}  // namespace

Result<bool> RocksStore::At(rocksdb::Iterator* it, ByteView user_key) {
  if (!it->Valid()) {
    RETURN_IF_ERROR(Map(it->status(), "read store"));
    return false;
  }
  const ByteView key = View(it->key());
  if (key.size() < kStampBytes) return Corruption("store: key without a stamp");
  if (UserKeyOf(key) != user_key) return false;
  if (FormOf(key) > kFormLargeTxn) return Unsupported("store: stamp of an unknown form");
  return true;
}

bool RocksStore::IsDead(const rocksdb::Iterator& it, Version since, RecordReader* records) {
  const ByteView key = View(it.key());
  const ByteView value = View(it.value());
  if (value.empty() || value[0] != static_cast<char>(ValueKind::kDelete)) return false;
  if (FormOf(key) == kFormVersion) return VersionOf(key) <= since;
  const LargeRecord record = FormOf(key) == kFormLargeTxn ? RecordOf(value) : LargeRecord();
  return record && records->Sees(record, since);
}

Result<std::optional<ByteView>> RocksStore::ValueAt(rocksdb::Iterator* it, ByteView user_key,
                                                    Version version, RecordReader* records) {
  ByteView value;
  auto kind = ValueKind::kPut;
  while (true) {
    ASSIGN_OR_RETURN(const bool found, At(it, user_key));
    if (!found) return std::optional<ByteView>();
    value = View(it->value());
    if (value.empty()) return Corruption("store: value without a kind");
    kind = static_cast<ValueKind>(value[0]);
    if (FormOf(View(it->key())) == kFormVersion) break;
    const LargeRecord record = RecordOf(value);
    if (!record) return Corruption("store: a row of a large transaction without its record");
    if (records->Sees(record, version)) {
      value.remove_prefix(4);
      break;
    }
    it->Next();
  }
  switch (kind) {
    case ValueKind::kPut:
      return std::optional<ByteView>(value.substr(1));
    case ValueKind::kDelete:
      return std::optional<ByteView>();
  }
  return Corruption("store: value of an unknown kind");
}

Result<std::optional<Bytes>> RocksStore::GetAt(rocksdb::Iterator* it, ByteView key,
                                               Version version) const {
  it->Seek(MakeKey(key, version));
  RecordReader records(records_);
  ASSIGN_OR_RETURN(const auto value, ValueAt(it, key, version, &records));
  if (!value) return std::optional<Bytes>();
  return std::optional<Bytes>(Bytes(*value));
}

Status RocksStore::ScanForward(const ScanRequest& request, rocksdb::Iterator* it, DeadRun* dead,
                               ScanPage* page) const {
  PageFiller filler(request, page);
  RecordReader records(records_);
  // The stamp of the greatest version sorts before all versions of a key.
  const auto seek = [it](ByteView user_key) { it->Seek(MakeKey(user_key, Version(~uint64_t{0}))); };
  const Bytes* beyond = dead->Skip(request.start);
  seek(beyond != nullptr ? ByteView(*beyond) : request.start);
  Bytes user_key;
  const auto next = [&] {
    filler.Step(it->value().size());
    it->Next();
  };
  while (it->Valid()) {
    if (it->key().size() < kStampBytes) return Corruption("store: key without a stamp");
    user_key.assign(UserKeyOf(View(it->key())));
    if (!request.end.empty() && user_key >= request.end) return Status::Ok();
    dead->Reach(user_key);
    if (!filler.Begin(user_key)) return Status::Ok();
    if (!IsDead(*it, dead->since(), &records)) {
      dead->End();
    } else if (beyond = dead->Skip(user_key); beyond != nullptr) {
      seek(*beyond);
      continue;
    } else {
      dead->Walk(user_key);
    }
    for (int steps = 0; IsOn(*it, user_key) && VersionOf(View(it->key())) > request.version;) {
      if (++steps <= kStepsBeforeSeek) {
        next();
      } else {
        it->Seek(MakeKey(user_key, request.version));
        break;
      }
    }
    ASSIGN_OR_RETURN(const auto value, ValueAt(it, user_key, request.version, &records));
    if (value && !filler.Add(user_key, *value)) return Status::Ok();
    for (int steps = 0; IsOn(*it, user_key);) {
      if (++steps <= kStepsBeforeSeek) {
        next();
      } else {
        user_key.push_back('\0');  // the smallest greater user key
        seek(user_key);
        break;
      }
    }
  }
  return Map(it->status(), "scan store");
}

Status RocksStore::ScanReverse(const ScanRequest& request, rocksdb::Iterator* it,
                               ScanPage* page) const {
  PageFiller filler(request, page);
  RecordReader records(records_);
  const auto seek_before = [it](ByteView user_key) {
    it->SeekForPrev(MakeKey(user_key, Version(~uint64_t{0})));
    // A version with the greatest number would be that very key; versions never get there.
  };
  if (request.end.empty()) {
    it->SeekToLast();
  } else {
    seek_before(request.end);
  }
  Bytes user_key;
  Bytes value;
  while (it->Valid()) {
    if (it->key().size() < kStampBytes) return Corruption("store: key without a stamp");
    user_key.assign(UserKeyOf(View(it->key())));
    if (user_key < request.start) return Status::Ok();
    if (!filler.Begin(user_key)) return Status::Ok();
    filler.Step(it->value().size());
    // The iterator meets a key's versions from the oldest on, so the last one that is not newer
    // than the read's counts. A large transaction's has its stamp's version or a newer one. A turn
    // of direction searches every file, so only many versions or unusual ones are worth it.
    bool walked = true;
    bool exists = false;
    for (int steps = 0; walked && IsOn(*it, user_key); ++steps) {
      if (VersionOf(View(it->key())) <= request.version) {
        const ByteView stored = View(it->value());
        const LargeRecord record =
            FormOf(View(it->key())) == kFormLargeTxn ? RecordOf(stored) : LargeRecord();
        walked = record ? records.Sees(record, request.version)
                        : FormOf(View(it->key())) == kFormVersion;
        walked &= stored.starts_with(static_cast<char>(ValueKind::kPut));
        if (walked) value.assign(stored.substr(record ? kLargeValuePrefixBytes : 1));
        exists = true;
      }
      walked &= steps < kStepsBeforeSeek;
      if (walked) it->Prev();
    }
    // A failed step may have hidden a newer version.
    RETURN_IF_ERROR(Map(it->status(), "scan store"));
    if (walked) {
      if (exists && !filler.Add(user_key, value)) return Status::Ok();
      continue;
    }
    it->Seek(MakeKey(user_key, request.version));
    ASSIGN_OR_RETURN(const auto found, ValueAt(it, user_key, request.version, &records));
    if (found && !filler.Add(user_key, *found)) return Status::Ok();
    if (!found) {
      if (auto dead = dead_.Find(user_key, request.version)) user_key = std::move(dead->start);
    }
    seek_before(user_key);
  }
  return Map(it->status(), "scan store");
}

Result<ScanPage> RocksStore::Scan(const ScanRequest& request) const {
  const DeadRanges::Watch watch(&dead_, request.start);
  const auto it = NewScanIterator();
  const ApplyState state = applied();
  RETURN_IF_ERROR(CheckReadable(request.version, state));
  ScanPage page;
  if (request.reverse) {
    RETURN_IF_ERROR(ScanReverse(request, it.get(), &page));
    return page;
  }
  const uint64_t version = request.version.value();
  const Version settled(version - std::min(version, kRecentVersions));
  DeadRun dead(&dead_, &watch, request.start, request.version, std::max(state.horizon, settled),
               options_.dead_keys_min);
  RETURN_IF_ERROR(ScanForward(request, it.get(), &dead, &page));
  dead.End();
  return page;
}

Result<std::optional<Bytes>> RocksStore::Get(ByteView key, Version version) const {
  const auto it = NewPointIterator();
  RETURN_IF_ERROR(CheckVersion(version));
  return GetAt(it.get(), key, version);
}

Result<std::vector<std::optional<Bytes>>> RocksStore::MultiGet(const std::vector<ByteView>& keys,
                                                               Version version,
                                                               uint64_t bytes_max) const {
  const auto it = NewPointIterator();
  RETURN_IF_ERROR(CheckVersion(version));
  std::vector<std::optional<Bytes>> out;
  uint64_t bytes = 0;
  for (const ByteView key : keys) {
    ASSIGN_OR_RETURN(auto value, GetAt(it.get(), key, version));
    if (value) bytes += value->size();
    if (!out.empty() && bytes > bytes_max) break;
    out.push_back(std::move(value));
  }
  return out;
}

}  // namespace borealis::mvcc::rocks
