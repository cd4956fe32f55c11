#include "storage-node/columns/builder.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/env/priority.h"
#include "common/wire/keys.h"

namespace borealis::columns {
namespace {

constexpr size_t kSegmentStoredBytesMax = 8u << 20;
constexpr uint32_t kBuildPageRows = 4096;
// Bounds the time of a segment where most keys are deleted ones.
constexpr size_t kBuildPagesMax = 64;
constexpr size_t kQueuedTablesMax = 4096;
constexpr env::Duration kIdleCheckInterval = std::chrono::minutes(1);

}  // namespace

void Builder::Start() {
  thread_ = env::Thread("columns", [this] { Run(); });
}

void Builder::Stop() {
  {
    const std::lock_guard lock(mu_);
    stopping_ = true;
  }
  wake_.notify_all();
  if (thread_.joinable()) thread_.Join();
}

void Builder::Request(ByteView start, ByteView end, const ColumnIds& columns) {
  if (cache_->budget_bytes() == 0) return;
  cache_->Want(wire::IndexPrefixOf(start), columns);
  const std::lock_guard lock(mu_);
  Enqueue({Bytes(start), Bytes(end)});
  wake_.notify_all();
}

void Builder::Enqueue(Range range) {
  for (Range& queued : queue_) {
    if (wire::IndexPrefixOf(queued.start) != wire::IndexPrefixOf(range.start)) continue;
    queued = {std::min(queued.start, range.start), std::max(queued.end, range.end)};
    return;
  }
  if (queue_.size() < kQueuedTablesMax) queue_.push_back(std::move(range));
}

void Builder::BuildNow(ByteView start, ByteView end, const ColumnIds& columns,
                       const std::function<bool()>& go_on) {
  if (cache_->budget_bytes() == 0) return;
  cache_->Want(wire::IndexPrefixOf(start), columns);
  Range range{Bytes(start), Bytes(end)};
  for (bool more = true; more && go_on();) more = BuildNext(&range);
}

void Builder::Run() {
  env::LowerThreadPriority();
  std::unique_lock lock(mu_);
  while (!stopping_) {
    if (queue_.empty()) {
      wake_.wait_for(lock, kIdleCheckInterval);
      cache_->DropIdle();
      continue;
    }
    Range range = std::move(queue_.front());
    queue_.pop_front();
    lock.unlock();
    const bool more = BuildNext(&range);
    lock.lock();
    if (more) Enqueue(std::move(range));
  }
}

// A build that fails is not repeated until a scan asks again. That scan reads the same rows from
// the store, and reports what is wrong with them.
bool Builder::BuildNext(Range* range) {
  const std::lock_guard lock(build_mu_);
  const std::optional<BuildOrder> order = cache_->BeginBuild(range->start, range->end);
  if (!order) return false;
  Result<Segment> segment = Read(*order, &range->start);
  const bool installed = cache_->FinishBuild(
      segment.ok() ? std::make_shared<const Segment>(std::move(*segment)) : nullptr, range->start);
  return installed && range->start < range->end;
}

Result<Segment> Builder::Read(const BuildOrder& order, Bytes* end) const {
  // Between other segments it takes a few more rows, rather than leave those to a tiny segment.
  const size_t rows_max = order.ends_table ? segment_rows_ : segment_rows_ + segment_rows_ / 2;
  SegmentBuilder rows;
  mvcc::ScanRequest scan;
  scan.end = order.end;
  scan.version = order.version;
  scan.sink = &rows;
  *end = order.start;
  for (size_t pages = 0; pages < kBuildPagesMax; ++pages) {
    scan.start = *end;
    scan.rows_max = static_cast<uint32_t>(std::min<size_t>(rows_max - rows.rows(), kBuildPageRows));
    ASSIGN_OR_RETURN(const mvcc::ScanPage page, store_->Scan(scan));
    *end = page.more ? page.resume : order.end;
    if (!page.more || rows.rows() >= rows_max || rows.bytes() >= kSegmentStoredBytesMax) break;
  }
  return rows.Finish(order.columns);
}

}  // namespace borealis::columns
