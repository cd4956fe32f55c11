#include "storage-node/mvcc/rocks_store.h"

#include <rocksdb/cache.h>
#include <rocksdb/comparator.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/file_checksum.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <atomic>
#include <mutex>

#include "common/env/process.h"
#include "storage-node/mvcc/rocks_file_checksum.h"
#include "storage-node/mvcc/rocks_store_impl.h"

namespace borealis::mvcc {
namespace rocks {
namespace {

constexpr uint8_t kStoreFormat = 1;
constexpr char kFormatKey[] = "format";  // u8 format, 16 bytes cluster id

// The bloom filter's unit is the user key: one probe tells that no version of it is in a file.
class UserKeyTransform final : public rocksdb::SliceTransform {
 public:
  const char* Name() const override { return "borealis.mvcc.user-key.1"; }
  rocksdb::Slice Transform(const rocksdb::Slice& key) const override {
    return {key.data(), key.size() - kStampBytes};
  }
  bool InDomain(const rocksdb::Slice& key) const override { return key.size() >= kStampBytes; }
};

// One hint for all keys, as batches are sorted.
class NoPrefix final : public rocksdb::SliceTransform {
 public:
  const char* Name() const override { return "borealis.mvcc.none.1"; }
  rocksdb::Slice Transform(const rocksdb::Slice& key) const override { return {key.data(), 0}; }
  bool InDomain(const rocksdb::Slice&) const override { return true; }
};

// A failure is final here, as everywhere: RocksDB does not try again.
class ErrorListener final : public rocksdb::EventListener {
 public:
  explicit ErrorListener(std::function<void(const Status&)> on_first)
      : on_first_(std::move(on_first)) {}
  void OnBackgroundError(rocksdb::BackgroundErrorReason, rocksdb::Status* status) override {
    if (status->ok() || reported_.exchange(true)) return;
    on_first_(Map(*status, "rocksdb background error"));
  }
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status,
                            bool* auto_recovery) override {
    *auto_recovery = false;
  }

 private:
  const std::function<void(const Status&)> on_first_;
  std::atomic<bool> reported_{false};
};

}  // namespace

Status Map(const rocksdb::Status& s, std::string_view what) {
  if (s.ok()) return Status::Ok();
  const std::string message = std::string(what) + ": " + s.ToString();
  if (s.IsNoSpace()) return ResourceExhausted(message);
  if (s.IsCorruption()) return Corruption(message);
  if (s.IsNotFound()) return NotFound(message);
  if (s.IsInvalidArgument()) return InvalidArgument(message);
  return IoError(message);
}

rocksdb::Options RocksStore::DbOptions(const Options& options) {
  rocksdb::Options db;
  db.env = ingest_env_.get();
  db.info_log = log_;
  db.create_if_missing = true;
  db.create_missing_column_families = true;
  db.atomic_flush = true;
  // No more than 2: with more, RocksDB 7.8 may stop compacting for good (its issue 10257).
  db.max_background_jobs = 2;
  // The rest is for the log and for connections. A table that is closed again costs each read that
  // needs it an opening.
  db.max_open_files = static_cast<int>(std::min<uint64_t>(65536, env::OpenFilesMax() / 2));
  db.max_file_opening_threads = 1;  // with a bound on open files few are opened in advance
  db.rate_limiter = pacer_;
  db.bytes_per_sync = db.writable_file_max_buffer_size = kWritePieceBytes;
  db.write_buffer_size = options.write_buffer_bytes;
  db.max_write_buffer_number = 4;
  // Store's promise: destruction loses what was not flushed, as the death of the process does.
  db.avoid_flush_during_shutdown = true;
  db.max_bgerror_resume_count = 0;  // see ErrorListener
  // Kept with each table file from its writing on, and compared by whoever gets a copy.
  db.file_checksum_gen_factory = std::make_shared<FileChecksums>();
  db.listeners.push_back(
      std::make_shared<ErrorListener>([this](const Status& why) { OnBackgroundError(why); }));
  db.listeners.push_back(std::make_shared<CompactionEnds>(&deletes_));
  return db;
}

std::vector<rocksdb::ColumnFamilyDescriptor> RocksStore::Families(
    const Options& options, const rocksdb::Options& db_options) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache_;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10, false));
  table.whole_key_filtering = false;
  table.format_version = 5;

  rocksdb::ColumnFamilyOptions plain(db_options);
  plain.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  plain.write_buffer_size = options.write_buffer_bytes / 4;
  rocksdb::ColumnFamilyOptions rows(db_options);
  rows.comparator = &comparator_;
  rows.prefix_extractor = std::make_shared<UserKeyTransform>();
  rows.memtable_prefix_bloom_size_ratio = 0.05;
  rows.memtable_insert_with_hint_prefix_extractor = std::make_shared<NoPrefix>();
  // Index and filters of all rows would take some percent of their size in memory. So they are in
  // pieces, which come and go in the cache; only what leads to the pieces stays there.
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;
  table.metadata_block_size = 16 << 10;
  table.cache_index_and_filter_blocks = true;
  rows.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  rows.level_compaction_dynamic_level_bytes = true;
  // Every four flushed memtables are merged with the whole first level, so that level is kept about
  // as large as they are once compressed. A test's small memtable gives several levels.
  rows.max_bytes_for_level_base = 2 * options.write_buffer_bytes;
  rows.target_file_size_base = options.write_buffer_bytes / 2;
  rows.target_file_size_multiplier = 2;
  rows.compaction_filter_factory = garbage_;
  // What a compaction had to keep, since the horizon was lower then, goes with the next one; none
  // may stay away for long, also where nothing is written. New data reaches the last level within
  // days. Files there are rewritten less often, because base backups share those that stay.
  rows.ttl = 24 * 3600;
  rows.periodic_compaction_seconds = 7 * 24 * 3600;

  return {{rocksdb::kDefaultColumnFamilyName, plain}, {"rows", rows}, {"verdicts", plain}};
}

Status RocksStore::Open(const Options& options) {
  options_ = options;
  cache_ = rocksdb::NewLRUCache(options.block_cache_bytes);
  if (env_ == nullptr) {
    log_ = std::make_shared<RocksLog>(&env::PosixFileSystem(), options.directory);
  }
  const rocksdb::Options db_options = DbOptions(options);
  const auto families = Families(options, db_options);
  rocksdb::DB* db = nullptr;
  const rocksdb::Status s =
      rocksdb::DB::Open(db_options, options.directory, families, &handles_, &db);
  RETURN_IF_ERROR(Map(s, "open store " + options.directory));
  db_.reset(db);
  meta_ = handles_[0];
  rows_ = handles_[1];
  verdicts_ = handles_[2];
  RETURN_IF_ERROR(RemoveIngestFiles());
  RETURN_IF_ERROR(LoadRecords());
  opened_ = db;
  RETURN_IF_ERROR(Identify(options));
  return Status::Ok();
}

Status RocksStore::Identify(const Options& options) {
  std::string value;
  rocksdb::Status s = db_->Get({}, meta_, kFormatKey, &value);
  const auto& id = options.cluster.bytes();
  const ByteView cluster(reinterpret_cast<const char*>(id.data()), id.size());
  const auto write_identity = [&] {
    Bytes format;
    PutU8(&format, kStoreFormat);
    format.append(cluster);
    rocksdb::WriteOptions write;
    write.disableWAL = true;
    RETURN_IF_ERROR(Map(db_->Put(write, meta_, kFormatKey, format), "write store format"));
    return Flush();
  };
  if (s.IsNotFound()) return write_identity();
  RETURN_IF_ERROR(Map(s, "read store format"));
  if (value.size() != 17) return Corruption("store: format record has a wrong length");
  if (static_cast<uint8_t>(value[0]) != kStoreFormat) {
    return Unsupported("store: format " + std::to_string(static_cast<uint8_t>(value[0])) +
                       " is not known to this program");
  }
  if (ByteView(value).substr(1) != cluster) {
    if (!options.adopt) {
      return InvalidArgument("store: " + options.directory + " belongs to another cluster");
    }
    RETURN_IF_ERROR(write_identity());
  }
  s = db_->Get({}, meta_, kStateKey, &value);
  if (s.IsNotFound()) return Status::Ok();
  RETURN_IF_ERROR(Map(s, "read store state"));
  ASSIGN_OR_RETURN(const ApplyState state, DecodeState(value));
  const std::lock_guard lock(mu_);
  applied_ = state;
  flushed_ = state.index;
  return Status::Ok();
}

// On a thread of RocksDB's, which holds no lock. Whoever waits for a flush is let go, and nothing
// more is written.
void RocksStore::OnBackgroundError(const Status& why) {
  stopped_ = true;
  if (rocksdb::DB* db = opened_) rocksdb::CancelAllBackgroundWork(db, /*wait=*/false);
  if (options_.on_background_error) options_.on_background_error(why);
}

// Before the first read and the first compaction that may drop something (opened_).
Status RocksStore::LoadRecords() {
  const ByteView prefix(kRecordPrefix);
  const std::unique_ptr<rocksdb::Iterator> it = NewIterator({}, meta_);
  for (it->Seek(SliceOf(prefix)); it->Valid(); it->Next()) {
    const ByteView key = View(it->key());
    if (!key.starts_with(prefix)) break;
    if (key.size() != prefix.size() + 4 || it->value().size() != 8) {
      return Corruption("store: the record of a large transaction has a wrong length");
    }
    records_.Add(
        {LargeRecord(GetU32BE(key.data() + prefix.size())), Version(GetU64(it->value().data()))});
  }
  return Map(it->status(), "read records of large transactions");
}

Status RocksStore::Flush() {
  RETURN_IF_ERROR(CheckWritable());
  const LogIndex index = applied().index;
  rocksdb::FlushOptions options;
  options.wait = true;
  RETURN_IF_ERROR(Map(db_->Flush(options, handles_), "flush store"));
  const std::lock_guard lock(mu_);
  flushed_ = std::max(flushed_, index);
  return Status::Ok();
}

Status RocksStore::Compact() {
  const WritePacer::Hurry hurry(pacer_.get());
  RETURN_IF_ERROR(Flush());
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
  return Map(db_->CompactRange(options, rows_, nullptr, nullptr), "compact store");
}

// The state as it lies in files: the tier of what is persisted leaves memtables out, as nothing is
// written to RocksDB's own log. The families flush atomically, so rows on disk are not older.
Version RocksStore::FlushedHorizon() const {
  rocksdb::DB* db = opened_;
  if (db == nullptr) return Version();
  rocksdb::ReadOptions read;
  read.read_tier = rocksdb::kPersistedTier;
  std::string value;
  if (!db->Get(read, meta_, kStateKey, &value).ok()) return Version();
  const Result<ApplyState> state = DecodeState(value);
  // An ingested state is on disk a moment before reads are checked against its horizon.
  return state.ok() ? std::min(state->horizon, applied().horizon) : Version();
}

// Why a delete that stands alone may go: reads at or above the horizon find no row with it and none
// without it. No older version can come: it would have to be applied again from the log, but the
// delete was in a file, so all that is older was flushed with it. A newer one changes nothing. If
// this removal is lost with an unflushed memtable, the delete is back.
Status RocksStore::RemoveDeadDeletes(size_t rows, rocksdb::WriteBatch* writes) {
  // More than a batch can add, so that removal keeps up however rare batches are.
  const std::vector<Bytes> keys = deletes_.Take(256 + rows);
  if (keys.empty()) return Status::Ok();
  const auto it = NewPointIterator();
  for (const Bytes& key : keys) {
    it->Seek(key);
    if (!it->Valid() || View(it->key()) != ByteView(key)) {
      RETURN_IF_ERROR(Map(it->status(), "read store"));
      continue;
    }
    it->Next();
    if (it->Valid() && UserKeyOf(View(it->key())) == UserKeyOf(key)) continue;
    RETURN_IF_ERROR(Map(it->status(), "read store"));
    RETURN_IF_ERROR(Map(writes->Delete(rows_, key), "store batch"));
  }
  return Status::Ok();
}

Result<std::vector<StoredVerdicts>> RocksStore::VerdictsBetween(LogIndex begin,
                                                                LogIndex end) const {
  std::vector<StoredVerdicts> out;
  Bytes key;
  {
    const std::lock_guard lock(mu_);
    PutU64BE(&key, std::max(begin, trimmed_.Next()).value());
  }
  const std::unique_ptr<rocksdb::Iterator> it = NewIterator({}, verdicts_);
  for (it->Seek(key); it->Valid(); it->Next()) {
    if (it->key().size() != 8) return Corruption("store: a verdict's key has a wrong length");
    const LogIndex index(GetU64BE(it->key().data()));
    if (index >= end) break;
    out.push_back({index, it->value().ToString()});
  }
  RETURN_IF_ERROR(Map(it->status(), "read verdicts"));
  return out;
}

Status RocksStore::TrimVerdicts(LogIndex index) {
  Bytes begin;
  {
    const std::lock_guard lock(mu_);
    PutU64BE(&begin, trimmed_.value());
    trimmed_ = std::max(trimmed_, index);
  }
  Bytes end;
  PutU64BE(&end, index.Next().value());
  const rocksdb::Slice first(begin);
  const rocksdb::Slice last(end);
  // Whole files first: they cost nothing. The rest by one tombstone.
  RETURN_IF_ERROR(Map(rocksdb::DeleteFilesInRange(db_.get(), verdicts_, &first, &last, false),
                      "trim verdicts"));
  rocksdb::WriteOptions write;
  write.disableWAL = true;
  const std::lock_guard lock(ingest_mu_);
  return Map(db_->DeleteRange(write, verdicts_, first, last), "trim verdicts");
}

Result<Bytes> RocksStore::VerdictsOf(LogIndex index) const {
  Bytes key;
  PutU64BE(&key, index.value());
  std::string value;
  RETURN_IF_ERROR(Map(db_->Get({}, verdicts_, key, &value), "read verdicts"));
  return value;
}

StoreStats RocksStore::stats() const {
  StoreStats out;
  const auto sum = [this](const std::string& property) {
    uint64_t value = 0;
    (void)db_->GetAggregatedIntProperty(property, &value);
    return value;
  };
  out.memtable_bytes = sum(rocksdb::DB::Properties::kCurSizeAllMemTables);
  out.table_bytes = sum(rocksdb::DB::Properties::kTotalSstFilesSize);
  out.estimated_keys = sum(rocksdb::DB::Properties::kEstimateNumKeys);
  out.pending_compaction_bytes = sum(rocksdb::DB::Properties::kEstimatePendingCompactionBytes);
  uint64_t stopped = 0;
  (void)db_->GetIntProperty(rocksdb::DB::Properties::kIsWriteStopped, &stopped);
  out.write_stopped = stopped != 0;
  out.block_cache_bytes = cache_->GetUsage();
  out.open_tables_bytes = sum(rocksdb::DB::Properties::kEstimateTableReadersMem);
  out.garbage_versions = garbage_->dropped();
  out.ingested_bytes = ingested_bytes_;
  return out;
}

}  // namespace rocks

Result<std::unique_ptr<Store>> OpenRocksStore(const Options& options) {
  return OpenRocksStoreOn(nullptr, options);
}

Result<std::unique_ptr<Store>> OpenRocksStoreOn(rocksdb::Env* env, const Options& options) {
  auto store = std::make_unique<rocks::RocksStore>(env);
  RETURN_IF_ERROR(store->Open(options));
  return std::unique_ptr<Store>(std::move(store));
}

}  // namespace borealis::mvcc
