#include "writer-node/session/sequence_cache.h"

#include <algorithm>
#include <utility>

#include "common/env/loop_lock.h"

namespace borealis::session {
namespace {

// A statement draws its first values one by one, so that small ones never leave a gap. Then each
// batch is twice what it used of the one before.
constexpr uint64_t kSingleDraws = 4;
constexpr uint64_t kBatchValuesMax = 4096;
// A slow statement must not use values that others have long overtaken, or that setval has voided.
constexpr env::Duration kBatchTimeMax = std::chrono::milliseconds(100);

}  // namespace

Result<int64_t> SequenceCache::Next(txn::Txn* txn, const catalog::SequenceDescriptor& sequence) {
  env::AssertLoopLock();
  const bool cached = sequence.cache > 1;
  Held& held = (cached ? of_session_ : of_statement_)[sequence.id];
  if (held.epoch != sequence.epoch) held = {};
  if (!cached && held.run.count > 0 && clock_->Monotonic() - held.drawn > kBatchTimeMax) {
    catalog_->ReturnValues(sequence.id, std::exchange(held.run, {}));
  }
  if (held.run.count == 0) {
    const uint64_t batch =
        held.used < kSingleDraws ? 1 : std::min(2 * held.used_of_run, kBatchValuesMax);
    const uint64_t count = cached ? static_cast<uint64_t>(sequence.cache) : batch;
    ASSIGN_OR_RETURN(held.run, catalog_->DrawValues(txn, sequence, count));
    held.epoch = sequence.epoch;
    held.drawn = clock_->Monotonic();
    held.used_of_run = 0;
  }
  ++held.used;
  ++held.used_of_run;
  return held.run.TakeFront(1).first;
}

void SequenceCache::EndStatement() {
  if (of_statement_.empty()) return;
  for (const auto& [id, held] : std::exchange(of_statement_, {})) {
    if (held.run.count == 0) continue;
    const env::LockedSection locked;
    catalog_->ReturnValues(id, held.run);
  }
}

void SequenceCache::Forget(TableId sequence) {
  of_statement_.erase(sequence);
  of_session_.erase(sequence);
}

void SequenceCache::Clear() {
  EndStatement();
  of_session_.clear();
}

}  // namespace borealis::session
