#include "writer-node/buffer_pool/pool.h"

#include <algorithm>
#include <utility>

#include "common/base/io_counts.h"
#include "common/base/test_build.h"
#include "common/base/work_context.h"
#include "common/env/give_way.h"
#include "common/env/loop_lock.h"
#include "common/wire/keys.h"

namespace borealis::buffer_pool {
namespace {

// The stream is usually ahead of the members' stores, so waiting for it beats asking a member.
constexpr storage_client::Milliseconds kStreamWait{50};
constexpr size_t kValueBytesAtOnce = 4u << 20;  // of one MultiGet, as on a member
constexpr size_t kWantedMax = 64;
// The keys of a batch are often neighbours, and cheap to miss together: one in so many counts.
constexpr size_t kKeysPerCountedMiss = 16;
// While there is room, a load brings so many pages. A scan's piece up to that size is a short one.
constexpr size_t kPagesPerRoomyLoad = 4;
constexpr size_t kFoldsPerBatch = 2;
constexpr size_t kFoldsPerMaintenance = 64;

}  // namespace

Pool::Metrics::Metrics(obs::Registry* registry)
    : hits(&registry->AddCounter("borealis_writer_buffer_pool_hits_total",
                                 "Keys and pieces of scans that were read from the buffer pool.")),
      misses(&registry->AddCounter("borealis_writer_buffer_pool_misses_total",
                                   "Keys and pieces of scans that the buffer pool lacked.")),
      loads(&registry->AddCounter("borealis_writer_buffer_pool_loads_total",
                                  "Reads of a member that only served to fill the buffer pool.")),
      evictions(&registry->AddCounter("borealis_writer_buffer_pool_evictions_total",
                                      "Pages that left the buffer pool for lack of memory.")),
      bytes(&registry->AddGauge("borealis_writer_buffer_pool_bytes",
                                "Memory that the buffer pool takes.")),
      capacity(&registry->AddGauge("borealis_writer_buffer_pool_capacity_bytes",
                                   "Memory that the buffer pool may take at present.")) {}

Pool::Pool(env::Loop& loop, storage_client::Storage* storage, obs::Registry* metrics,
           const Options& options)
    : storage_(storage),
      options_(options),
      metrics_(metrics),
      members_(storage),
      cache_(options.limits, options.bytes_max, storage->local_version()),
      wake_loader_(loop) {
  if (enabled()) storage_->AddObserver(this);
  UpdateMetrics();
}

Pool::~Pool() {
  storage_->RemoveObserver(this);
}

void Pool::UpdateMetrics() {
  metrics_.bytes->Set(static_cast<double>(pages().bytes()));
  metrics_.capacity->Set(static_cast<double>(pages().capacity()));
  if (pages().evictions() == evictions_counted_) return;
  metrics_.evictions->Add(pages().evictions() - evictions_counted_);
  evictions_counted_ = pages().evictions();
}

void Pool::Maintain(Version oldest_snapshot) {
  cache_->SetFloor(oldest_snapshot);
  cache_->FoldSome(kFoldsPerMaintenance);
  UpdateMetrics();
}

void Pool::SetCapacity(size_t bytes) {
  env::AssertLoopLock();
  cache_->SetCapacity(std::min(bytes, options_.bytes_max));
  UpdateMetrics();
}

// ---- the stream

void Pool::OnApplied(const wire::StreamRequest& request) {
  if (kTestBuild && options_.ignore_large_transactions) {
    return cache_->Apply({request.version, request.txn, request.own, request.accesses});
  }
  cache_->Apply(request);
}

void Pool::OnAdvanced(Version /*up_to*/) {
  cache_->FoldSome(kFoldsPerBatch);
  UpdateMetrics();
}

void Pool::OnGap(Version new_base) {
  cache_->Reset(new_base);
  UpdateMetrics();
}

// After a wait in vain no read waits until the stream has moved again.
Status Pool::AwaitStream(Version version) {
  const Version reached = pages().applied();
  if (stalled_at_ == reached) return Status::Ok();
  Status status = storage_->WaitForLocal(version, kStreamWait);
  if (status.code() == Code::kCancelled) return status;
  if (!status.ok()) stalled_at_ = pages().applied();
  return Status::Ok();
}

// ---- points

bool Pool::GetCached(Version version, ByteView key, std::optional<Bytes>* value) {
  if (!enabled() || !IsPoolable(key)) return false;
  const auto cache = cache_.Lock();
  std::optional<ByteView> held;
  if (!cache->Get(version, key, &held)) return false;
  *value = held;
  metrics_.hits->Add();
  CountIo(&IoCounts::pool_hits);
  return true;
}

Result<std::optional<Bytes>> Pool::Get(Version version, ByteView key) {
  env::AssertLoopLock();
  if (!enabled() || !IsPoolable(key)) return members_.Get(version, key);
  if (version > pages().applied() && pages().Holds(key)) RETURN_IF_ERROR(AwaitStream(version));
  if (std::optional<ByteView> held; cache_->Get(version, key, &held)) {
    metrics_.hits->Add();
    CountIo(&IoCounts::pool_hits);
    return std::optional<Bytes>(held);
  }
  metrics_.misses->Add();
  Result<std::optional<Bytes>> value = members_.Get(version, key);
  if (value.ok()) OnPointMiss(key, *value);
  return value;
}

Result<std::vector<std::optional<Bytes>>> Pool::MultiGet(Version version,
                                                         std::span<const Bytes> keys) {
  env::AssertLoopLock();
  if (!enabled() || keys.empty()) return members_.MultiGet(version, keys);
  if (keys.size() > 1) env::GiveWay();
  if (version > pages().applied() && pages().Holds(keys[0])) RETURN_IF_ERROR(AwaitStream(version));
  std::vector<std::optional<Bytes>> values;
  values.reserve(keys.size());
  std::vector<size_t> missing;
  for (size_t bytes = 0; values.size() < keys.size() && bytes < kValueBytesAtOnce;) {
    const Bytes& key = keys[values.size()];
    std::optional<ByteView> held;
    if (!IsPoolable(key) || !cache_->Get(version, key, &held)) missing.push_back(values.size());
    bytes += held ? held->size() : 0;
    values.emplace_back(held);
  }
  metrics_.hits->Add(values.size() - missing.size());
  CountIo(&IoCounts::pool_hits, values.size() - missing.size());
  if (!missing.empty()) RETURN_IF_ERROR(Fetch(version, keys, missing, &values));
  return values;
}

Status Pool::Fetch(Version version, std::span<const Bytes> keys, const std::vector<size_t>& missing,
                   std::vector<std::optional<Bytes>>* values) {
  std::vector<Bytes> some;
  if (missing.size() < keys.size()) {
    some.reserve(missing.size());
    for (const size_t at : missing) some.push_back(keys[at]);
    keys = some;
  }
  ASSIGN_OR_RETURN(auto fetched, members_.MultiGet(version, keys));
  size_t misses = 0;
  for (size_t i = 0; i < fetched.size(); ++i) {
    if (IsPoolable(keys[i]) && misses++ % kKeysPerCountedMiss == 0)
      OnPointMiss(keys[i], fetched[i]);
    (*values)[missing[i]] = std::move(fetched[i]);
  }
  metrics_.misses->Add(misses);
  if (fetched.size() < missing.size()) values->resize(missing[fetched.size()]);
  return Status::Ok();
}

void Pool::OnPointMiss(ByteView key, const std::optional<Bytes>& value) {
  if (value && value->size() > pages().limits().value_bytes_max) return;
  Want(wire::IndexPrefixOf(key), key, /*reverse=*/false);
}

// ---- ranges

Result<ScanPage> Pool::Scan(Version version, const ScanSpec& spec) {
  BorrowedPage page;
  RETURN_IF_ERROR(ScanBorrowed(version, spec, &page));
  return page.Copy();
}

Status Pool::ScanBorrowed(Version version, const ScanSpec& spec, BorrowedPage* page) {
  env::AssertLoopLock();
  if (!enabled() || !IsPoolable(spec.start, spec.end)) {
    return storage_->ScanBorrowed(version, spec, page);
  }
  // A long scan of the pool must let others run, and end with its fiber, as one of a member does.
  env::GiveWay();
  if (env::FiberCancelled()) return Cancelled("the scan was cancelled");
  if (version > pages().applied() && pages().HoldsAny(spec.start, spec.end)) {
    RETURN_IF_ERROR(AwaitStream(version));
  }
  if (!cache_->Scan(version, spec, page)) return ScanMissed(version, spec, page);
  metrics_.hits->Add();
  CountIo(&IoCounts::pool_hits);
  return Status::Ok();
}

Status Pool::ScanMissed(Version version, const ScanSpec& spec, BorrowedPage* page) {
  metrics_.misses->Add();
  ScanSpec missed = spec;
  Bytes& far_end = spec.reverse ? missed.start : missed.end;
  far_end = pages().EndOfMiss(version, spec);
  RETURN_IF_ERROR(storage_->ScanBorrowed(version, missed, page));

  const Bytes& near_end = spec.reverse ? spec.end : spec.start;
  size_t bytes = 0;
  for (const RowView& row : page->rows) bytes += PackedRows::BytesOf(row);
  const size_t page_bytes = pages().limits().page_bytes;
  // An empty piece that ended early lies over many deleted rows, which no scan should walk again.
  if (bytes < page_bytes / 2 && !(page->more && page->rows.empty())) {
    Want(wire::IndexPrefixOf(spec.start), near_end, spec.reverse);
  } else {
    cache_->credit().OnMiss();
    const bool repeats = scans_->Repeats(near_end, page->more ? page->resume : far_end, bytes,
                                         pages().capacity() / 4 * 3);
    const bool evict =
        !pages().HasRoomFor(bytes + page_bytes) &&
        (repeats || (bytes <= kPagesPerRoomyLoad * page_bytes && cache_->credit().Spend()));
    Keep(version, missed, *page, evict ? PageCache::Room::kEvict : PageCache::Room::kFreeOnly);
  }
  if (!page->more && far_end != (spec.reverse ? spec.start : spec.end)) {
    page->more = true;
    page->resume = std::move(far_end);
  }
  return Status::Ok();
}

void Pool::Keep(Version version, const ScanSpec& spec, const BorrowedPage& page,
                PageCache::Room room) {
  const AccountScope shared;
  if (spec.reverse) {
    const std::vector<RowView> ascending(page.rows.rbegin(), page.rows.rend());
    cache_->Install(version, page.more ? page.resume : spec.start, spec.end, ascending, room);
  } else {
    cache_->Install(version, spec.start, page.more ? page.resume : spec.end, page.rows, room);
  }
  UpdateMetrics();
}

Residency Pool::ResidencyOf(ByteView start, ByteView end) const {
  return enabled() && IsPoolable(start, end) ? pages().ResidencyOf(start, end) : Residency();
}

// ---- loads

bool Pool::HasRoomForLoad() const {
  return pages().HasRoomFor((kPagesPerRoomyLoad + 1) * pages().limits().page_bytes);
}

void Pool::Want(ByteView index, ByteView key, bool reverse) {
  cache_->credit().OnMiss();
  if (wanted_.size() >= (HasRoomForLoad() ? kWantedMax : cache_->credit().loads_affordable()))
    return;
  wanted_.push_back({Bytes(index), Bytes(key), reverse});
  if (wanted_.size() == 1) wake_loader_.Notify();
}

void Pool::RunLoader() {
  while (!env::FiberCancelled()) {
    if (wanted_.empty()) {
      if (!wake_loader_.Wait().ok()) return;
      continue;
    }
    Load(wanted_.front());
    wanted_.pop_front();
  }
}

// Members scan forward much faster than backward, so a load starts at the missed key. If it reaches
// the next page, the hole was probably small, and its other part is loaded too.
void Pool::Load(const Wanted& wanted) {
  const std::optional<KeyRange> hole = pages().HoleAt(wanted.index, wanted.key, wanted.reverse);
  if (!hole) return;
  if (wanted.reverse) {
    LoadRange({hole->start, wanted.key, /*reverse=*/true});
  } else if (LoadRange({wanted.key, hole->end}) && hole->start < wanted.key) {
    LoadRange({hole->start, wanted.key});
  }
}

bool Pool::LoadRange(ScanSpec spec) {
  const bool roomy = HasRoomForLoad();
  if (!roomy && !cache_->credit().Spend()) return false;
  spec.bytes_max =
      static_cast<uint32_t>((roomy ? kPagesPerRoomyLoad : 1) * pages().limits().page_bytes);
  metrics_.loads->Add();
  const Version version = pages().applied();
  BorrowedPage page;
  // No statement waits for a load. If it fails, a later miss asks for it again.
  if (!storage_->ScanBorrowed(version, spec, &page).ok()) return false;
  Keep(version, spec, page, PageCache::Room::kEvict);
  return !page.more;
}

}  // namespace borealis::buffer_pool
