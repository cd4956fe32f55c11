#include "storage-node/mvcc/rocks_write_pacer.h"

#include <algorithm>
#include <utility>

namespace borealis::mvcc::rocks {
namespace {

constexpr int64_t kPiecesPerSecond = 100;
constexpr uint64_t kSlowestPace = kPiecesPerSecond * kWritePieceBytes;
constexpr uint64_t kDoublingsMax = 10;     // beyond any disk
constexpr uint64_t kLevel0FilesUsual = 4;  // RocksDB begins to merge them at this number
constexpr uint64_t kBacklogSecondsMax = 60;

// Doubles the pace for each one by which `count` exceeds `usual`.
uint64_t Doubled(uint64_t pace, uint64_t count, uint64_t usual) {
  return pace << std::min(count - std::min(count, usual), kDoublingsMax);
}

}  // namespace

uint64_t FlushPace(const Backlog& backlog) {
  return backlog.full_memtables > 1 ? kSlowestPace << kDoublingsMax : 2 * kSlowestPace;
}

uint64_t CompactionPace(const Backlog& backlog) {
  const uint64_t pace = std::max(kSlowestPace, backlog.compaction_bytes / kBacklogSecondsMax);
  return Doubled(pace, backlog.level0_files, kLevel0FilesUsual);
}

WritePacer::WritePacer(std::function<Backlog()> backlog)
    : backlog_(std::move(backlog)),
      limiter_(rocksdb::NewGenericRateLimiter(kSlowestPace, 1'000'000 / kPiecesPerSecond)) {}

// RocksDB writes compactions at IO_LOW and flushes at IO_HIGH, and both at IO_USER while it holds
// up the writing of rows.
void WritePacer::Request(int64_t bytes, rocksdb::Env::IOPriority priority,
                         rocksdb::Statistics* statistics) {
  if (hurries_ > 0 || priority == rocksdb::Env::IO_USER) return;
  const Backlog backlog = backlog_();
  const uint64_t pace =
      priority == rocksdb::Env::IO_LOW ? CompactionPace(backlog) : FlushPace(backlog);
  const uint64_t charged = static_cast<uint64_t>(bytes) * kSlowestPace / pace;
  limiter_->Request(static_cast<int64_t>(charged), priority, statistics);
}

}  // namespace borealis::mvcc::rocks
