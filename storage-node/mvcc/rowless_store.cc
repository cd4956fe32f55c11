#include "storage-node/mvcc/rowless_store.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <mutex>
#include <utility>

namespace borealis::mvcc {
namespace {

class RowlessStore final : public Store {
 public:
  RowlessStore(const ApplyState& applied, std::vector<StoredVerdicts> verdicts)
      : applied_(applied),
        verdicts_(std::make_move_iterator(verdicts.begin()),
                  std::make_move_iterator(verdicts.end())) {}

  Status Apply(const ApplyBatch& batch) override {
    const std::lock_guard lock(mu_);
    for (const EntryVerdicts& entry : batch.verdicts) {
      verdicts_.push_back({entry.index, Bytes(entry.bytes)});
    }
    applied_ = {batch.applied_index, batch.applied_version, batch.horizon, batch.verdict_hash};
    return Status::Ok();
  }
  Status Flush() override { return Status::Ok(); }
  Status Compact() override { return Status::Ok(); }

  Result<std::optional<Bytes>> Get(ByteView, Version) const override { return NoRows(); }
  Result<std::vector<std::optional<Bytes>>> MultiGet(const std::vector<ByteView>&, Version,
                                                     uint64_t) const override {
    return NoRows();
  }
  Result<ScanPage> Scan(const ScanRequest&) const override { return NoRows(); }

  Result<Bytes> VerdictsOf(LogIndex index) const override {
    const std::lock_guard lock(mu_);
    const auto found = From(index);
    if (found == verdicts_.end() || found->index != index)
      return NotFound("the entry has no verdicts");
    return found->bytes;
  }
  Result<std::vector<StoredVerdicts>> VerdictsBetween(LogIndex begin, LogIndex end) const override {
    const std::lock_guard lock(mu_);
    return std::vector<StoredVerdicts>(From(begin), From(std::max(begin, end)));
  }
  Status TrimVerdicts(LogIndex index) override {
    const std::lock_guard lock(mu_);
    verdicts_.erase(verdicts_.begin(), From(index.Next()));
    return Status::Ok();
  }

  Result<Checkpoint> MakeCheckpoint(const std::string&) override {
    return Checkpoint{applied(), {}};
  }
  Result<std::vector<CheckpointFile>> DataFiles() const override {
    return std::vector<CheckpointFile>();
  }
  ApplyState applied() const override {
    const std::lock_guard lock(mu_);
    return applied_;
  }
  LogIndex flushed_index() const override { return applied().index; }
  StoreStats stats() const override { return {}; }

 private:
  std::deque<StoredVerdicts>::const_iterator From(LogIndex index) const {
    return std::ranges::lower_bound(verdicts_, index, {}, &StoredVerdicts::index);
  }

  mutable std::mutex mu_;
  ApplyState applied_;                   // guarded by mu_
  std::deque<StoredVerdicts> verdicts_;  // guarded by mu_
};

}  // namespace

std::unique_ptr<Store> MakeRowlessStore(const ApplyState& applied,
                                        std::vector<StoredVerdicts> verdicts) {
  return std::make_unique<RowlessStore>(applied, std::move(verdicts));
}

Status NoRows() {
  return Unavailable("this member is log-only and has no rows");
}

}  // namespace borealis::mvcc
