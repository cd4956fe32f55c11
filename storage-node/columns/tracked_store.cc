// Wraps a store, so that the column cache learns of each batch that it applies.
#include <utility>

#include "storage-node/columns/cache.h"

namespace borealis::columns {
namespace {

class TrackedStore final : public mvcc::Store {
 public:
  TrackedStore(std::unique_ptr<mvcc::Store> store, Cache* cache)
      : store_(std::move(store)), cache_(cache) {
    cache_->Reset(store_->applied().version);
  }

  Status Apply(const mvcc::ApplyBatch& batch) override {
    RETURN_IF_ERROR(store_->Apply(batch));
    cache_->Record(batch);
    return Status::Ok();
  }

  Status Flush() override { return store_->Flush(); }
  Status Compact() override { return store_->Compact(); }
  Result<std::optional<Bytes>> Get(ByteView key, Version version) const override {
    return store_->Get(key, version);
  }
  Result<std::vector<std::optional<Bytes>>> MultiGet(const std::vector<ByteView>& keys,
                                                     Version version,
                                                     uint64_t bytes_max) const override {
    return store_->MultiGet(keys, version, bytes_max);
  }
  Result<mvcc::ScanPage> Scan(const mvcc::ScanRequest& request) const override {
    return store_->Scan(request);
  }
  Result<Bytes> VerdictsOf(LogIndex index) const override { return store_->VerdictsOf(index); }
  Result<std::vector<mvcc::StoredVerdicts>> VerdictsBetween(LogIndex begin,
                                                            LogIndex end) const override {
    return store_->VerdictsBetween(begin, end);
  }
  Status TrimVerdicts(LogIndex index) override { return store_->TrimVerdicts(index); }
  Result<mvcc::Checkpoint> MakeCheckpoint(const std::string& directory) override {
    return store_->MakeCheckpoint(directory);
  }
  Result<std::vector<mvcc::CheckpointFile>> DataFiles() const override {
    return store_->DataFiles();
  }
  mvcc::ApplyState applied() const override { return store_->applied(); }
  LogIndex flushed_index() const override { return store_->flushed_index(); }
  mvcc::StoreStats stats() const override { return store_->stats(); }

 private:
  const std::unique_ptr<mvcc::Store> store_;
  Cache* const cache_;
};

}  // namespace

mvcc::StoreFactory TrackStores(mvcc::StoreFactory open, Cache* cache) {
  return [open = std::move(open),
          cache](const mvcc::Options& options) -> Result<std::unique_ptr<mvcc::Store>> {
    ASSIGN_OR_RETURN(std::unique_ptr<mvcc::Store> store, open(options));
    return std::unique_ptr<mvcc::Store>(std::make_unique<TrackedStore>(std::move(store), cache));
  };
}

}  // namespace borealis::columns
