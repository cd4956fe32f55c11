// The log on disk: segments of checksummed records with Raft's entries and hard state.
// Format, recovery rule and crash argument: docs/formats/log.md.
//
// Threads: one thread at a time writes (WriteBatches, TrimPrefix; LogWriter sees to it); the
// LogReader methods, counters() and the like may be called from any thread at the same time.
//
// Errors: the first failed write, sync, or short write is final. It is never retried, every later
// write answers the same status, nothing after it counts as durable, and the owner ends the
// process.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage-node/raft/log_reader.h"
#include "storage-node/raft/types.h"

namespace borealis::env {
class Clock;
class FileSystem;
}  // namespace borealis::env

namespace borealis::log {

struct Options {
  std::string dir;  // of this log alone; made if it is not there
  ClusterId cluster_id;
  MemberId member_id;
  uint64_t first_boot = 1;             // the boot number of a new log (raft::FirstBoot)
  size_t segment_bytes = 32u << 20;    // including its header; at least 64 KiB
  size_t spare_segments_max = 2;       // recycled segments kept for use; others are removed
  size_t cache_bytes_max = 16u << 20;  // recent entries kept in memory for Entries()
};

// One write: everything in it becomes durable together or, after a crash, may be missing
// altogether.
struct Batch {
  std::optional<raft::HardState> hard_state;
  std::vector<raft::PeerMemory> peer_memory;
  // Consecutive. An index at or below LastIndex() replaces the log from there on.
  std::vector<raft::Entry> entries;
  bool must_sync = true;  // false: written, made durable by a later batch
};

// A membership: the payload of a kConfig entry and that entry's index (0: the one that the log
// began with). Opaque here.
struct StoredConfig {
  LogIndex index;
  Bytes payload;
  friend bool operator==(const StoredConfig&, const StoredConfig&) = default;
};

// What Open found. Give it to raft::Options.
struct Recovered {
  uint64_t boot_number = 0;  // of this opening: one more each time
  raft::HardState hard_state;
  std::vector<raft::PeerMemory> peer_memory;
  uint64_t torn_bytes_cut = 0;  // > 0: an unacknowledged tail was cut
  // The log begins after this position: index 0, or what was trimmed or replaced by a snapshot.
  LogIndex base_index;
  Term base_term;
  // The membership as of base_index; without a payload when there never was one.
  StoredConfig base_config;
};

// Monotone, readable from any thread at any time.
struct Counters {
  std::atomic<uint64_t> batches{0};
  std::atomic<uint64_t> entries{0};
  std::atomic<uint64_t> bytes{0};  // written, headers and padding included
  std::atomic<uint64_t> syncs{0};
  std::atomic<uint64_t> segments_created{0};
  std::atomic<uint64_t> segments_recycled{0};
  std::atomic<uint64_t> reads_from_disk{0};
  std::atomic<uint64_t> sync_us{0};    // that they took together
  std::atomic<int64_t> sync_began{0};  // of the one that runs: MonotonicTime; 0: none does
  // sync_latency[i]: fdatasyncs that took less than 2^i * 16 us (the last: all longer ones).
  std::array<std::atomic<uint64_t>, 16> sync_latency{};
  // batch_bytes[i]: batches of less than 2^i * 256 bytes (the last: all larger ones).
  std::array<std::atomic<uint64_t>, 16> batch_bytes{};
};

// A segment that nobody writes to any more. It may go at any time (TrimPrefix, ResetTo).
struct SealedSegment {
  uint64_t sequence = 0;  // never used again
  std::string path;
  std::string next_path;  // of the one after it, whose header says where this one ends
  uint64_t file_bytes = 0;
};

class Log : public raft::LogReader {
 public:
  // Opens or creates the log, and raises the boot number on disk. An unacknowledged torn tail is
  // cut. kCorruption names file and offset: bytes that were known to be durable are damaged (this
  // member must not vote or acknowledge). kInvalidArgument when the log belongs to another cluster
  // or member, kUnsupported for a format of a later version, kUnavailable when another process has
  // it open, kIoError. `fs` and `clock` (for latencies) are borrowed and outlive the log.
  static Result<std::unique_ptr<Log>> Open(env::FileSystem* fs, const env::Clock* clock,
                                           Options options);
  ~Log() override;

  const Recovered& recovered() const;

  // Appends the batches as one write and, if any of them must_sync, makes them and everything
  // before durable with one fdatasync. kInvalidArgument, with nothing written, for entries that
  // leave a gap, begin before FirstIndex(), or have a payload above raft::kPayloadBytesMax;
  // otherwise see "Errors" above.
  Status WriteBatches(const std::vector<const Batch*>& batches);
  Status WriteBatch(const Batch& batch) { return WriteBatches({&batch}); }

  // Entries before `index` are not needed any more: whole segments below it are recycled. What
  // remains readable starts at FirstIndex(). kInvalidArgument beyond LastIndex() + 1.
  Status TrimPrefix(LogIndex index);

  // The index to give to TrimPrefix so that the segments that remain have at most `keep_bytes` (the
  // active one always remains).
  LogIndex TrimPoint(uint64_t keep_bytes) const;
  // The index after the oldest segment's last entry: TrimPrefix up to there drops that one at most.
  LogIndex FirstSegmentEnd() const;

  // The membership in force at `index`, also if its entry was trimmed; without a payload when there
  // is none. Requires index >= FirstIndex() - 1.
  StoredConfig ConfigAt(LogIndex index) const;

  // Drops every entry: the log begins after (index, term), with the membership `config` (its index
  // is at most `index`). Hard state and peer memory stay, but for a commit index below `index`,
  // which is raised to it. Durable when it returns; after a crash the log is the one before or the
  // new one. No effect if the log is just that already. Writer's thread. Also gives a new log its
  // first membership: ResetTo(0, 0, {0, ...}).
  Status ResetTo(LogIndex index, Term term, const StoredConfig& config);

  // Whether the file for the next segment lags behind what was written to this one.
  bool SpareWanted() const;
  // If so: zero-fills that much of it, so that beginning the next segment will cost no more than
  // its header. From any thread, beside a writing one. A failure is no error: the file is then made
  // when it is needed, and that may fail.
  void PrepareSpare();

  // raft::LogReader. Reads check each record's CRC: kCorruption with file and offset.
  LogIndex FirstIndex() const override;
  LogIndex LastIndex() const override;
  Result<Term> TermOf(LogIndex index) const override;
  Result<std::vector<raft::Entry>> Entries(LogIndex begin, LogIndex end,
                                           size_t max_bytes) const override;

  // Oldest first. scrub.h checks them.
  std::vector<SealedSegment> SealedSegments() const;

  const Counters& counters() const;
  uint64_t DiskBytes() const;  // of all segments and spares

 private:
  class Impl;
  explicit Log(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace borealis::log
