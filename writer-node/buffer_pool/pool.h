// The buffer pool of a writer (docs/design/buffer-pool.md): answers reads from its pages, asks a
// member for the rest, and decides what to load.
//
// One for each writer. It must be the storage's first observer, so that no other one acts on a
// version that the pages lack. Loop thread only, except where noted; reads may block the fiber.
#pragma once

#include <deque>
#include <memory>

#include "common/env/fiber.h"
#include "common/env/latched.h"
#include "common/obs/metrics.h"
#include "writer-node/buffer_pool/admission.h"
#include "writer-node/buffer_pool/buffer_pool.h"
#include "writer-node/buffer_pool/page_cache.h"

namespace borealis::buffer_pool {

class Pool final : public Reader, private storage_client::StreamObserver {
 public:
  struct Options {
    size_t bytes_max = 0;  // 0 turns it off: every read goes to a member
    PageCache::Limits limits = {};
    // A planted bug for the tests: large transactions invalidate nothing.
    bool ignore_large_transactions = false;
  };

  // Borrows the storage and the registry.
  Pool(env::Loop& loop, storage_client::Storage* storage, obs::Registry* metrics,
       const Options& options);
  ~Pool() override;
  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;

  // Loads the pages around missed keys, one at a time, until its fiber is cancelled.
  void RunLoader();
  // Returns whether the loader has nothing to do.
  bool idle() const { return wanted_.empty(); }
  // Folds changes that no snapshot needs. To be called some ten times a second.
  void Maintain(Version oldest_snapshot);
  // Sets how much memory it may take for the time being, up to bytes_max(). Evicts at once.
  void SetCapacity(size_t bytes);

  size_t bytes_max() const { return options_.bytes_max; }
  // Returns the memory that it takes. Any thread.
  size_t bytes() const { return static_cast<size_t>(metrics_.bytes->value()); }

  // ---- Reader
  bool GetCached(Version version, ByteView key, std::optional<Bytes>* value) override;
  Result<std::optional<Bytes>> Get(Version version, ByteView key) override;
  Result<std::vector<std::optional<Bytes>>> MultiGet(Version version,
                                                     std::span<const Bytes> keys) override;
  Result<ScanPage> Scan(Version version, const ScanSpec& spec) override;
  Status ScanBorrowed(Version version, const ScanSpec& spec, BorrowedPage* page) override;
  Residency ResidencyOf(ByteView start, ByteView end) const override;

 private:
  struct Metrics {
    explicit Metrics(obs::Registry* registry);
    obs::Counter* hits;
    obs::Counter* misses;
    obs::Counter* loads;
    obs::Counter* evictions;
    obs::Gauge* bytes;
    obs::Gauge* capacity;
  };
  // A place that was missed: `key` and what follows it or, with `reverse`, what precedes it.
  struct Wanted {
    Bytes index;
    Bytes key;
    bool reverse = false;
  };

  void OnApplied(const wire::StreamRequest& request) override;
  void OnAdvanced(Version up_to) override;
  void OnGap(Version new_base) override;

  const PageCache& pages() const { return cache_.unlatched(); }
  bool enabled() const { return options_.bytes_max > 0; }
  // Waits briefly until the stream has reached `version`. Fails only if the fiber is cancelled.
  Status AwaitStream(Version version);
  // Reads the values at the positions `missing` from a member. Cuts `values` where its answer ends.
  Status Fetch(Version version, std::span<const Bytes> keys, const std::vector<size_t>& missing,
               std::vector<std::optional<Bytes>>* values);
  void OnPointMiss(ByteView key, const std::optional<Bytes>& value);
  Status ScanMissed(Version version, const ScanSpec& spec, BorrowedPage* page);
  void Keep(Version version, const ScanSpec& spec, const BorrowedPage& page, PageCache::Room room);
  void Want(ByteView index, ByteView key, bool reverse);
  bool HasRoomForLoad() const;
  void Load(const Wanted& wanted);
  // Loads from the near end of a range. Returns whether all of it was read.
  bool LoadRange(ScanSpec spec);
  void UpdateMetrics();

  storage_client::Storage* const storage_;
  const Options options_;
  const Metrics metrics_;
  PassThrough members_;
  // GetCached() changes only the counts of use. A holder of the loop lock may therefore read all
  // else, and keep views of rows, without the latch.
  env::Latched<PageCache> cache_;
  const std::unique_ptr<ScanHistory> scans_ = std::make_unique<ScanHistory>();
  std::deque<Wanted> wanted_;  // the first one is being loaded
  env::FiberEvent wake_loader_;
  std::optional<Version> stalled_at_;  // where the stream stood when a wait for it timed out
  uint64_t evictions_counted_ = 0;
};

}  // namespace borealis::buffer_pool
