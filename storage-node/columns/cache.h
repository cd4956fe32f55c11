// Keeps a member's column segments, and the changes of their rows (docs/design/columns.md).
//
// Why a scan of them is exact. Each segment covers a range of keys, and has the rows that the store
// has there at the segment's version B. Its log has every mutation of the range that was recorded
// after B. So for any version V from B to the last recorded one, the segment's rows, overlaid with
// the last change of each key that V sees, are the store's rows at V. For any other V the cache
// offers nothing, and the scan reads the store.
//
// - No mutation is missed. Every batch is recorded after the store has applied it. A build takes
//   the last recorded version as B and opens its log in one critical section, and only then reads
//   the store at B.
// - The store has no other way to change what a version sees. It has no range deletes: DROP and
//   TRUNCATE delete key by key, and an ingested batch is a batch like any other. A store that is
//   opened, as after a snapshot is installed, empties the cache and fails the build under way.
// - Rows of a large transaction are applied before they have a version, so a log that opens between
//   its first chunk and its commit may lack some of them. The commit drops each such segment that
//   overlaps its keys, before any scan can ask for its version.
// - Segments hold stored values and no schema, so DDL cannot outdate them. Defaults of added
// columns
//   come with each request (segment_view.h).
// - A log is never cut short. If it outgrows its bound, its segment is dropped.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "common/env/clock.h"
#include "common/obs/metrics.h"
#include "storage-node/columns/change_log.h"
#include "storage-node/columns/segment.h"

namespace borealis::columns {

// What a scan wants to read. Borrows all. The range must be within one index.
struct Wanted {
  ByteView start;
  ByteView end;  // exclusive
  Version version;
  const ColumnIds* columns = nullptr;
};

// The first part of a wanted range.
struct Stretch {
  Bytes end;
  std::shared_ptr<const Segment> segment;  // null: the store has to be read
  ChangeLog changes;
};

struct Coverage {
  bool complete = false;  // segments can serve the whole range
  uint64_t rows = 0;      // of the segments that can serve a part of it
};

// A segment that is being built: its rows are the first of [start, end) at `version`.
struct BuildOrder {
  Bytes start;
  Bytes end;
  Version version;
  ColumnIds columns;
  bool ends_table = false;  // no segment follows
};

// Is thread-safe. A table is named by the key prefix of its primary index.
class Cache {
 public:
  // The budget bounds segments and logs together. Borrows the clock and the registry.
  Cache(uint64_t budget_bytes, const env::Clock& clock, obs::Registry* metrics);

  // Forgets everything, because a store was opened that has applied `version`.
  void Reset(Version version);
  // Takes note of a batch that the store has applied. Requires all batches, in order.
  void Record(const mvcc::ApplyBatch& batch);

  Stretch Find(const Wanted& wanted);
  Coverage CoverageOf(const Wanted& wanted);
  // Returns the start of every `stride`th segment within the range, up to `count_max` of them.
  std::vector<Bytes> Boundaries(const Wanted& wanted, size_t stride, size_t count_max);
  // Counts rows that a scan has taken from segments.
  void CountScanned(uint64_t rows) { scanned_rows_->Add(rows); }

  // Notes that the table should have segments with these columns.
  void Want(ByteView table, const ColumnIds& columns);
  // Begins to build the first segment of [from, to) that is missing or worn. Returns none if there
  // is none or no room, or if the table is not wanted. Only one build may be under way, and
  // FinishBuild() must follow.
  std::optional<BuildOrder> BeginBuild(ByteView from, ByteView to);
  // Installs the segment, which has the rows before `end`. Returns false if it is null, does not
  // fit, or has been outdated meanwhile.
  bool FinishBuild(std::shared_ptr<const Segment> segment, ByteView end);
  // Drops the tables that no scan has used for a long time.
  void DropIdle();

  uint64_t budget_bytes() const { return budget_bytes_; }

 private:
  struct Slot {
    Bytes end;
    Version version;
    uint64_t serial = 0;  // rises with each log that is opened
    std::shared_ptr<const Segment> segment = {};
    ChangeLog changes = {};
    size_t charged_bytes = 0;
  };
  using Slots = std::map<Bytes, Slot, std::less<>>;  // by first key; their ranges are apart
  struct Table {
    ColumnIds columns;  // that scans have asked for
    env::MonotonicTime used;
    size_t refused_bytes = 0;  // of the last segment, if it did not fit
  };
  struct Span {
    Bytes first;
    Bytes last;
  };
  // A large transaction that has not ended.
  struct OpenRecord {
    // The first log that may lack some of its rows. None if it began before the store was opened.
    std::optional<uint64_t> serial;
    std::map<Bytes, Span, std::less<>> spans;  // of its keys, by index
  };

  // All of these require mu_.
  void RecordMutation(const mvcc::Mutation& mutation);
  void RecordEnd(const mvcc::EndedRecord& ended);
  Slots::iterator FirstEndingAfter(ByteView key);
  static bool Serves(const Slot& slot, const Wanted& wanted);
  bool Admit(const Wanted& wanted);
  Slots::iterator Drop(Slots::iterator slot);
  void DropRange(ByteView start, ByteView end);
  void Recharge(Slot* slot);
  bool MakeRoom(size_t bytes, ByteView table);
  void UpdateGauges();

  const uint64_t budget_bytes_;
  const env::Clock& clock_;
  obs::Gauge* const bytes_gauge_;
  obs::Gauge* const segments_gauge_;
  obs::Counter* const built_;
  obs::Counter* const dropped_;
  obs::Counter* const scanned_rows_;

  std::mutex mu_;  // guards all that follows
  Version recorded_;
  uint64_t next_serial_ = 0;
  uint64_t used_bytes_ = 0;  // the sum of charged_bytes
  Slots slots_;
  std::optional<std::pair<Bytes, Slot>> building_;  // none once the build is outdated
  std::map<Bytes, Table, std::less<>> tables_;
  std::map<LargeRecord, OpenRecord> open_records_;
};

// Returns a factory of the same stores that reports to the cache, which must outlive them. At most
// one of them may be open at a time.
mvcc::StoreFactory TrackStores(mvcc::StoreFactory open, Cache* cache);

}  // namespace borealis::columns
