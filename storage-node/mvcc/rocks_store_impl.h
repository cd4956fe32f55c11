// The store on RocksDB, for this module alone: rocks_store.cc opens it, rocks_write.cc applies
// batches, rocks_read.cc reads rows, rocks_checkpoint.cc gives its files to snapshots and the
// scrubber.
#pragma once

#include <rocksdb/cache.h>
#include <rocksdb/comparator.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>

#include <atomic>
#include <mutex>
#include <span>

#include "storage-node/mvcc/dead_ranges.h"
#include "storage-node/mvcc/key_format.h"
#include "storage-node/mvcc/large_records.h"
#include "storage-node/mvcc/rocks_garbage.h"
#include "storage-node/mvcc/rocks_ingest_env.h"
#include "storage-node/mvcc/rocks_log.h"
#include "storage-node/mvcc/rocks_write_pacer.h"
#include "storage-node/mvcc/state_format.h"

namespace borealis::mvcc::rocks {

inline constexpr char kStateKey[] = "state";       // u64 index, version, horizon, verdict hash
inline constexpr char kRecordPrefix[] = "large/";  // then u32 BE record: u64 version

inline ByteView View(const rocksdb::Slice& s) {
  return {s.data(), s.size()};
}
inline rocksdb::Slice SliceOf(ByteView v) {
  return {v.data(), v.size()};
}

// RocksDB's status as ours, with `what` in front.
Status Map(const rocksdb::Status& s, std::string_view what);

// User key first, then stamp. The name is stored in every file; it names the format of keys.
class KeyComparator final : public rocksdb::Comparator {
 public:
  const char* Name() const override { return "borealis.mvcc.key.1"; }
  int Compare(const rocksdb::Slice& a, const rocksdb::Slice& b) const override {
    return CompareKeys(View(a), View(b));
  }
  // Shortening keys of index blocks would cut into stamps.
  void FindShortestSeparator(std::string*, const rocksdb::Slice&) const override {}
  void FindShortSuccessor(std::string*) const override {}
};

class RocksStore final : public Store {
 public:
  explicit RocksStore(rocksdb::Env* env) : env_(env) {}
  ~RocksStore() override {
    if (db_ == nullptr) return;
    const WritePacer::Hurry hurry(pacer_.get());
    // What compactions ask has to outlive them.
    rocksdb::CancelAllBackgroundWork(db_.get(), /*wait=*/true);
    opened_ = nullptr;
    for (auto* handle : handles_) (void)db_->DestroyColumnFamilyHandle(handle);
    (void)db_->Close();
  }

  Status Open(const Options& options);
  Status Apply(const ApplyBatch& batch) override;
  Status Flush() override;
  Status Compact() override;
  Result<std::optional<Bytes>> Get(ByteView key, Version version) const override;
  Result<std::vector<std::optional<Bytes>>> MultiGet(const std::vector<ByteView>& keys,
                                                     Version version,
                                                     uint64_t bytes_max) const override;
  Result<ScanPage> Scan(const ScanRequest& request) const override;
  Result<Bytes> VerdictsOf(LogIndex index) const override;
  Result<std::vector<StoredVerdicts>> VerdictsBetween(LogIndex begin, LogIndex end) const override;
  Status TrimVerdicts(LogIndex index) override;
  Result<Checkpoint> MakeCheckpoint(const std::string& directory) override;
  Result<std::vector<CheckpointFile>> DataFiles() const override;
  ApplyState applied() const override {
    const std::lock_guard lock(mu_);
    return applied_;
  }
  LogIndex flushed_index() const override {
    const std::lock_guard lock(mu_);
    return flushed_;
  }
  StoreStats stats() const override;

 private:
  rocksdb::Options DbOptions(const Options& options);
  std::vector<rocksdb::ColumnFamilyDescriptor> Families(const Options& options,
                                                        const rocksdb::Options& db_options);
  Status Identify(const Options& options);
  Status LoadRecords();
  Result<Checkpoint> Describe(const std::string& directory);
  void OnBackgroundError(const Status& why);
  Status CheckWritable() const {
    return stopped_ ? IoError("the store has stopped after an error") : Status::Ok();
  }
  // As it would be after a crash now; none while the store is being opened.
  Version FlushedHorizon() const;
  // Adds the removal of deletes that are all that is left of their keys, to a batch of `rows`.
  Status RemoveDeadDeletes(size_t rows, rocksdb::WriteBatch* writes);
  // `sorted` are the batch's rows.
  Status WriteToMemtables(const ApplyBatch& batch, std::span<const Mutation* const> sorted);
  Status Ingest(const ApplyBatch& batch, std::span<const Mutation* const> sorted);
  // Returns false while compactions are behind.
  bool MayIngest() const;
  // Empty while the store is being opened.
  Backlog CurrentBacklog() const;
  Status RemoveIngestFiles();
  Result<std::optional<Bytes>> GetAt(rocksdb::Iterator* it, ByteView key, Version version) const;
  Status ScanForward(const ScanRequest& request, rocksdb::Iterator* it, DeadRun* dead,
                     ScanPage* page) const;
  Status ScanReverse(const ScanRequest& request, rocksdb::Iterator* it, ScanPage* page) const;
  // Whether the iterator stands on a version of `user_key`; kUnsupported for a stamp of an unknown
  // form.
  static Result<bool> At(rocksdb::Iterator* it, ByteView user_key);
  // The same without a check.
  static bool IsOn(const rocksdb::Iterator& it, ByteView user_key) {
    return it.Valid() && UserKeyOf(View(it.key())) == user_key;
  }
  // Whether the newest version of a key, which the iterator stands on, is a delete that all reads
  // from `since` on see.
  static bool IsDead(const rocksdb::Iterator& it, Version since, RecordReader* records);
  // The row that a read at `version` sees, if the iterator stands where its versions begin. Moves
  // on over those of large transactions that it does not see.
  static Result<std::optional<ByteView>> ValueAt(rocksdb::Iterator* it, ByteView user_key,
                                                 Version version, RecordReader* records);

  // Call after the iterator was made: from then on nothing it needs can vanish, whatever a
  // compaction drops; what was dropped before was at or below the horizon of that time, which is
  // checked here.
  Status CheckVersion(Version version) const { return CheckReadable(version, applied()); }
  // For seeks and steps forward only: backward, filters in pieces hide rows (RocksDB before 9.5,
  // its pull request 12872).
  std::unique_ptr<rocksdb::Iterator> NewPointIterator() const {
    rocksdb::ReadOptions read;
    read.prefix_same_as_start = true;
    return NewIterator(read, rows_);
  }
  std::unique_ptr<rocksdb::Iterator> NewScanIterator() const {
    rocksdb::ReadOptions read;
    read.total_order_seek = true;
    return NewIterator(read, rows_);
  }
  // All iterators are made here. One that minds deletions of ranges skips the rest of a level when
  // a table in it cannot be read, and its status stays ok: a scan without those rows (RocksDB
  // before 8.7, its pull request 11782). Only verdicts are deleted by range, and who reads them
  // knows from where on.
  std::unique_ptr<rocksdb::Iterator> NewIterator(rocksdb::ReadOptions read,
                                                 rocksdb::ColumnFamilyHandle* family) const {
    read.ignore_range_deletions = true;
    return std::unique_ptr<rocksdb::Iterator>(db_->NewIterator(read, family));
  }

  rocksdb::Env* const env_;  // null: the machine's
  const std::unique_ptr<rocksdb::Env> ingest_env_ = MakeIngestEnv(env_);
  Options options_;
  KeyComparator comparator_;
  DeadDeletes deletes_;
  LargeRecords records_;
  mutable DeadRanges dead_;
  std::shared_ptr<GarbageFilterFactory> garbage_ = std::make_shared<GarbageFilterFactory>(
      [this] { return FlushedHorizon(); }, &records_, &deletes_);
  std::atomic<rocksdb::DB*> opened_{nullptr};  // db_, once it may be asked
  std::atomic<bool> stopped_{false};           // by an error in the background: no more writes
  const std::shared_ptr<WritePacer> pacer_ =
      std::make_shared<WritePacer>([this] { return CurrentBacklog(); });
  std::shared_ptr<rocksdb::Cache> cache_;
  std::shared_ptr<RocksLog> log_;  // none over an Env that is not the machine's
  std::unique_ptr<rocksdb::DB> db_;
  std::vector<rocksdb::ColumnFamilyHandle*> handles_;
  rocksdb::ColumnFamilyHandle* meta_ = nullptr;
  rocksdb::ColumnFamilyHandle* rows_ = nullptr;
  rocksdb::ColumnFamilyHandle* verdicts_ = nullptr;

  uint64_t ingest_files_ = 0;  // Apply's thread only
  std::atomic<uint64_t> ingested_bytes_{0};
  std::mutex ingest_mu_;  // keeps other threads' writes out of the memtables during an ingestion

  mutable std::mutex mu_;
  ApplyState applied_;  // guarded by mu_
  LogIndex flushed_;    // guarded by mu_
  LogIndex trimmed_;    // guarded by mu_; verdicts up to it were removed in this life
};

}  // namespace borealis::mvcc::rocks
