// The MVCC store: all versions of all rows. This is its contract; rocks_store.h has the one that
// ships, memory_store.h the one that the simulator runs (a differential test holds them equal).
//
// Written by one thread, in log order, in batches that hold everything a range of log entries
// changes: rows, the entries' verdicts, applied index, version, horizon. A store has no log of its
// own: what is not flushed when the process ends is applied again from the Raft log, starting after
// the applied index that the store was last flushed with. A flush shows everything as of one moment
// between two batches; it may also happen unasked, at any time. So the applied index read at
// opening is exactly what is on disk.
//
// Thread rule: Apply from one thread; everything else from any thread, at any time.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/large_record.h"
#include "common/base/status.h"
#include "common/env/file.h"

namespace borealis::mvcc {

// User keys may be at most this long (the format of requests allows less).
inline constexpr size_t kKeyBytesMax = 1 << 20;

struct Options {
  std::string directory;  // made if it is missing; its parent must exist
  ClusterId cluster;      // a directory of another cluster is refused (kInvalidArgument)
  bool adopt = false;     // ... unless this is set: then it becomes this cluster's
  size_t block_cache_bytes = 128u << 20;
  size_t write_buffer_bytes = 32u << 20;
  // A batch with so many bytes of rows bypasses the memtable, and is on disk when Apply returns.
  size_t ingest_bytes_min = 4u << 20;
  // Where a scan walks over so many deleted keys in a row, those after it leave them out
  // (dead_ranges.h).
  uint64_t dead_keys_min = 256;
  // For checkpoints; the store that is in memory also finds the one to begin with there.
  env::FileSystem* files = nullptr;
  // Called once, from any thread, when the store stops writing (disk full, I/O error, corruption).
  // The process must end: what is acknowledged is safe in the Raft log.
  std::function<void(const Status&)> on_background_error;
};

// One row version. Borrows; valid for the call of Apply.
struct Mutation {
  ByteView key;
  ByteView value;
  Version version;
  bool is_delete = false;
  // Of a large transaction: nobody sees it before the record has ended with a version; `version` is
  // then only where it stands among the versions of its key, and not above that one.
  LargeRecord record = {};
};

// A large transaction committed at `version`, or was aborted (none). Once for each record.
struct EndedRecord {
  LargeRecord record;
  Version version;
};

// The verdicts of one log entry, opaque here. Borrows.
struct EntryVerdicts {
  LogIndex index;
  ByteView bytes;
};

struct ApplyBatch {
  std::vector<Mutation> mutations;
  std::vector<LargeRecord> begun;  // the large transactions whose first rows are among them
  std::vector<EndedRecord> ended;
  std::vector<EntryVerdicts> verdicts;  // ascending
  LogIndex applied_index;               // of the last entry in the batch; not below the current one
  Version applied_version;              // version counter after it
  Version horizon;                      // after it
  uint64_t verdict_hash = 0;            // rolling hash after it
};

struct ApplyState {
  LogIndex index;
  Version version;
  Version horizon;
  uint64_t verdict_hash = 0;
  friend bool operator==(const ApplyState&, const ApplyState&) = default;
};

struct Row {
  Bytes key;
  Bytes value;
};

// Takes the rows of a scan one by one. The views are valid during the call only.
class RowSink {
 public:
  virtual ~RowSink() = default;
  virtual void Add(ByteView key, ByteView value) = 0;
};

struct ScanRequest {
  ByteView start;  // inclusive
  ByteView end;    // exclusive; empty = no end
  bool reverse = false;
  Version version;
  uint32_t rows_max = 1024;      // >= 1
  uint64_t bytes_max = 1 << 20;  // of keys and values; one row is always returned
  // A page ends, be it empty, after about so many stored versions were looked at, be it that nobody
  // sees them; one counts once more for each kVersionStepBytes of its value.
  uint32_t steps_max = 20'000;
  RowSink* sink = nullptr;  // if set, it gets the rows instead of the page
};
inline constexpr size_t kVersionStepBytes = 4096;

struct ScanPage {
  std::vector<Row> rows;
  bool more = false;  // go on with start = resume (forward) or end = resume (reverse)
  Bytes resume;
};

struct StoreStats {
  uint64_t memtable_bytes = 0;
  uint64_t table_bytes = 0;
  uint64_t block_cache_bytes = 0;
  uint64_t open_tables_bytes = 0;  // of memory, for tables that are open, beside the cache
  uint64_t estimated_keys = 0;
  uint64_t pending_compaction_bytes = 0;
  uint64_t garbage_versions = 0;  // dropped since the store was opened
  uint64_t ingested_bytes = 0;    // of rows that bypassed the memtable, since then
  bool write_stopped = false;
};

struct CheckpointFile {
  std::string name;  // in the checkpoint's folder
  uint64_t bytes = 0;
  uint32_t crc = 0;  // CRC-32C of its content, where possible computed when the file was written
};

// A copy of the store as of one moment, in a folder of its own. A store opened on that folder
// (moved to where it is wanted) has exactly that content.
struct Checkpoint {
  ApplyState state;
  std::vector<CheckpointFile> files;
};

struct StoredVerdicts {
  LogIndex index;
  Bytes bytes;
};

class Store {
 public:
  // Any thread; nothing may be running. What was not flushed is lost.
  virtual ~Store() = default;
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  // Writes a batch atomically; afterwards reads see it. Any error is final: the process must end.
  virtual Status Apply(const ApplyBatch& batch) = 0;
  // Writes everything applied so far to disk and waits for it. Errors as Apply's.
  virtual Status Flush() = 0;

  // Flushes, collects all garbage below the horizon, and waits. As Flush. A store collects in
  // pieces by itself; this is for tests, which call no Apply meanwhile.
  virtual Status Compact() = 0;

  // The newest value of `key` at or below `version`; none if there is none or it was deleted.
  // kBelowHorizon if the version's neighbours may be gone; requires version <= applied version
  // (kUnavailable otherwise: wait and ask again).
  virtual Result<std::optional<Bytes>> Get(ByteView key, Version version) const = 0;
  // Get for several keys, in order, as of one state: for the first ones, whose values have up to
  // `bytes_max` bytes together, and for one at least.
  virtual Result<std::vector<std::optional<Bytes>>> MultiGet(const std::vector<ByteView>& keys,
                                                             Version version,
                                                             uint64_t bytes_max) const = 0;
  // One page of rows in key order (descending when reverse). Errors as Get's.
  virtual Result<ScanPage> Scan(const ScanRequest& request) const = 0;

  // The verdicts stored for an entry; kNotFound if it had none.
  virtual Result<Bytes> VerdictsOf(LogIndex index) const = 0;

  // The same for all entries of [begin, end) that had some, ascending. Trimmed ones may be there
  // again after a restart.
  virtual Result<std::vector<StoredVerdicts>> VerdictsBetween(LogIndex begin,
                                                              LogIndex end) const = 0;
  // Verdicts of entries up to `index` are not needed any more. They may come back after a crash.
  virtual Status TrimVerdicts(LogIndex index) = 0;

  // Makes a checkpoint of something between what was applied at the call and at the return, in
  // `directory`, which must not exist and whose parent must (on the store's file system). Blocks,
  // but reads and writes go on. Not durable.
  virtual Result<Checkpoint> MakeCheckpoint(const std::string& directory) = 0;

  // The files that hold the data, in the store's directory: never changed, gone once they are not
  // needed. For whoever checks them. Reads the store's list of them from disk, too: kCorruption if
  // that is damaged.
  virtual Result<std::vector<CheckpointFile>> DataFiles() const = 0;

  // As of the last Apply that returned.
  virtual ApplyState applied() const = 0;
  // As of the last completed Flush or, before one, of the opening: the log is needed from here on.
  virtual LogIndex flushed_index() const = 0;
  virtual StoreStats stats() const = 0;

 protected:
  Store() = default;
};

// Opens or makes the store. kInvalidArgument for another cluster's directory or one that is in use,
// kUnsupported for a newer format, kCorruption, kIoError, kResourceExhausted (disk full).
using StoreFactory = std::function<Result<std::unique_ptr<Store>>(const Options&)>;

// For the stores' own use: whether a read at that version is answered (kBelowHorizon,
// kUnavailable).
Status CheckReadable(Version version, const ApplyState& applied);
// For the same: a page of a scan, and its bounds. Each key is begun, its versions are counted, one
// at least, and it is added if the read sees a row. False: the page has ended, and says that the
// next one starts with that key. The first key always fits, so scans get on.
class PageFiller {
 public:
  PageFiller(const ScanRequest& request, ScanPage* page) : request_(request), page_(page) {}
  bool Begin(ByteView key) { return steps_ == 0 || steps_ < request_.steps_max || EndBefore(key); }
  // A version was looked at.
  void Step(size_t value_bytes) { steps_ += 1 + value_bytes / kVersionStepBytes; }
  bool Add(ByteView key, ByteView value);

 private:
  bool EndBefore(ByteView key);

  const ScanRequest& request_;
  ScanPage* const page_;
  uint64_t steps_ = 0;
  uint64_t rows_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace borealis::mvcc
