// The MVCC store of the simulator: in memory, on one thread, with what a crash leaves of it.
//
// It stands in for RocksDB, whose own threads no simulation can replay, and models what Store
// promises of a crash and no more: the disk shows the moment of one flush, everything or nothing.
// Flushes happen when asked for and, as RocksDB's do when its memory fills, at any other moment: a
// seed draws them. differential_test holds this store and RocksStore equal.
//
// The disk outlives the stores that are opened on it, one at a time. One thread.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "common/env/random.h"
#include "storage-node/mvcc/store.h"

namespace borealis::mvcc {

class MemoryDisk {
 public:
  // After each batch it is flushed with a chance of 1 to `flush_one_in`; 0: only when asked for.
  explicit MemoryDisk(uint64_t seed = 0, uint64_t flush_one_in = 0);
  ~MemoryDisk();
  MemoryDisk(const MemoryDisk&) = delete;
  MemoryDisk& operator=(const MemoryDisk&) = delete;

  // Opens a store on this disk; kInvalidArgument while another is open. The options' sizes mean
  // nothing here; in their directory only a checkpoint is looked for that was moved there: it takes
  // the place of what is here.
  Result<std::unique_ptr<Store>> Open(const Options& options);
  StoreFactory Factory() {
    return [this](const Options& options) { return Open(options); };
  }

  // The process or the machine dies: what was not flushed is gone, and the store that was open
  // answers kIoError from now on.
  void Crash();
  // An empty disk, as a new one.
  void Wipe();
  // The next batch or flush (not one that is drawn) fails with that status, and so does all that
  // the open store is asked to write after it.
  void FailNextWrite(Status status) { fault_ = std::move(status); }

  // As of the last flush.
  const ApplyState& flushed() const { return flushed_; }

 private:
  friend class MemoryStore;
  // Where a value stands among those of its key, as RocksStore's stamps sort.
  struct Stamp {
    Version version;
    bool whole = true;  // not of a large transaction, whose rows come before the version they name
    friend auto operator<=>(const Stamp&, const Stamp&) = default;
  };
  struct Value {
    Stamp stamp;
    bool is_delete = false;
    Bytes bytes;
    LargeRecord record = {};
  };
  using Versions = std::vector<Value>;  // ascending by stamp
  using Rows = std::map<Bytes, Versions, std::less<>>;
  // What to put back when the change since the last flush is lost.
  struct Undo {
    Rows::iterator row;
    Stamp stamp;
    std::unique_ptr<Value> before;  // null: there was none
  };

  Status Apply(const ApplyBatch& batch);
  Bytes Encode() const;
  Status Decode(ByteView bytes);
  Status TakeUpCheckpoint(const Options& options);
  void Write(const Mutation& mutation);
  static Versions::iterator Find(Versions* versions, const Stamp& stamp);
  // The version that a value has; none when it is of a large transaction that is open (nullopt) or
  // was aborted (0).
  std::optional<Version> VersionOf(const Value& value) const;
  void MarkFlushed();
  void DropUnflushed();
  // After one in this many flushes (the horizon is a flush's), or when asked for.
  static constexpr uint64_t kCollectOneIn = 16;
  void CollectGarbage();

  env::SeededRandom random_;
  const uint64_t flush_one_in_;
  bool made_ = false;
  ClusterId cluster_;
  Rows rows_;
  // For the way to one row; its keys borrow those of rows_. Never iterated.
  std::unordered_map<ByteView, Rows::iterator> row_index_;
  std::map<LogIndex, Bytes> verdicts_;
  std::map<LargeRecord, Version> records_;  // ended: committed at a version, or aborted
  ApplyState applied_;
  ApplyState flushed_;
  std::vector<Undo> undo_;  // since the last flush, in order
  std::vector<std::pair<LogIndex, std::optional<Bytes>>> verdicts_undo_;  // the same
  std::vector<LargeRecord> records_undo_;                                 // the same
  Status fault_;
  uint64_t generation_ = 1;  // raised by a crash: stores opened before are dead
  bool open_ = false;
  uint64_t garbage_ = 0;
};

}  // namespace borealis::mvcc
