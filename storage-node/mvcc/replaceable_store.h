// A store that can be exchanged for another while it is in use: what a snapshot does to a member.
// Everybody keeps a pointer to this one; calls wait while it is replaced. Thread rule as Store's.
#pragma once

#include <functional>
#include <shared_mutex>
#include <type_traits>

#include "storage-node/mvcc/store.h"

namespace borealis::mvcc {

class ReplaceableStore final : public Store {
 public:
  // `on_damage` is told of every answer kCorruption, in the call and before its caller is.
  explicit ReplaceableStore(std::unique_ptr<Store> store,
                            std::function<void(const Status&)> on_damage = nullptr)
      : on_damage_(std::move(on_damage)), store_(std::move(store)) {}

  // Closes the store, then opens another. After an error there is none, and every call answers
  // kIoError (or nothing): the process must end.
  Status Replace(const std::function<Result<std::unique_ptr<Store>>()>& open) {
    const std::unique_lock lock(mu_);
    store_.reset();
    ASSIGN_OR_RETURN(store_, open());
    return Status::Ok();
  }

  // Puts a store that is made from the present one in its place, between two batches. Closing the
  // old one holds up nobody else. After an error nothing has changed.
  Status Convert(const std::function<Result<std::unique_ptr<Store>>(const Store&)>& make) {
    std::unique_ptr<Store> other;
    const std::unique_lock lock(mu_);
    ASSIGN_OR_RETURN(other, make(*store_));
    store_.swap(other);
    return Status::Ok();
  }

  Status Apply(const ApplyBatch& batch) override {
    return With([&](Store& s) { return s.Apply(batch); });
  }
  Status Flush() override {
    return With([](Store& s) { return s.Flush(); });
  }
  Status Compact() override {
    return With([](Store& s) { return s.Compact(); });
  }
  Result<std::optional<Bytes>> Get(ByteView key, Version version) const override {
    return With([&](Store& s) { return s.Get(key, version); });
  }
  Result<std::vector<std::optional<Bytes>>> MultiGet(const std::vector<ByteView>& keys,
                                                     Version version,
                                                     uint64_t bytes_max) const override {
    return With([&](Store& s) { return s.MultiGet(keys, version, bytes_max); });
  }
  Result<ScanPage> Scan(const ScanRequest& request) const override {
    return With([&](Store& s) { return s.Scan(request); });
  }
  Result<Bytes> VerdictsOf(LogIndex index) const override {
    return With([&](Store& s) { return s.VerdictsOf(index); });
  }
  Result<std::vector<StoredVerdicts>> VerdictsBetween(LogIndex begin, LogIndex end) const override {
    return With([&](Store& s) { return s.VerdictsBetween(begin, end); });
  }
  Status TrimVerdicts(LogIndex index) override {
    return With([&](Store& s) { return s.TrimVerdicts(index); });
  }
  Result<Checkpoint> MakeCheckpoint(const std::string& directory) override {
    return With([&](Store& s) { return s.MakeCheckpoint(directory); });
  }
  Result<std::vector<CheckpointFile>> DataFiles() const override {
    return With([](Store& s) { return s.DataFiles(); });
  }
  ApplyState applied() const override {
    return With([](Store& s) { return s.applied(); });
  }
  LogIndex flushed_index() const override {
    return With([](Store& s) { return s.flushed_index(); });
  }
  StoreStats stats() const override {
    return With([](Store& s) { return s.stats(); });
  }

 private:
  template <typename Call>
  std::invoke_result_t<Call, Store&> With(Call call) const {
    using Answer = std::invoke_result_t<Call, Store&>;
    const std::shared_lock lock(mu_);
    if constexpr (std::is_constructible_v<Answer, Status>) {
      if (store_ == nullptr) return IoError("the store could not be replaced");
      Answer answer = call(*store_);
      if (answer.code() == Code::kCorruption && on_damage_) on_damage_(StatusOf(answer));
      return answer;
    } else {
      return store_ != nullptr ? call(*store_) : Answer{};
    }
  }

  static const Status& StatusOf(const Status& status) { return status; }
  template <typename T>
  static const Status& StatusOf(const Result<T>& result) {
    return result.status();
  }

  const std::function<void(const Status&)> on_damage_;
  mutable std::shared_mutex mu_;
  std::unique_ptr<Store> store_;  // guarded by mu_
};

}  // namespace borealis::mvcc
