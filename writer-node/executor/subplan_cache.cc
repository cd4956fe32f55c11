#include "writer-node/executor/subplan_cache.h"

#include "common/sql/row.h"
#include "writer-node/executor/give_way.h"

namespace borealis::executor {

SubplanCache::SubplanCache(ExecState* state, const std::vector<planner::ParamBinding>& bindings)
    : state_(state), bindings_(bindings), memory_(state) {
  if (state->context.session == nullptr) return;
  const auto enabled = state->context.session->GetSetting("enable_memoize", true);
  stopped_ = enabled.ok() && *enabled == "off";
}

const Datum* SubplanCache::Find() {
  constexpr size_t kValueBytesMax = 1024;
  key_.clear();
  // Without volatile calls, routines and changes, equal parameters give equal results.
  if (stopped_ || !state_->allows_batches() || !state_->plan.read_only) return nullptr;
  for (const planner::ParamBinding& binding : bindings_) {
    const Datum& value = state_->params[static_cast<size_t>(binding.number - 1)];
    // The encoding of a record lacks its type, and an array may hold records.
    if (value.kind() >= sql::DatumKind::kArray || value.memory_bytes() > kValueBytesMax) {
      key_.clear();
      return nullptr;
    }
    sql::EncodeDatum(value, &key_);
  }
  const auto found = results_.find(key_);
  if (found == results_.end()) return nullptr;
  ++hits_;
  return &found->second;
}

SqlStatus SubplanCache::Add(const Datum& result) {
  constexpr size_t kMissesPerHitMax = 4;
  if (key_.empty()) return {};
  const size_t bytes = sizeof(Bytes) + key_.size() + result.memory_bytes() + kHashEntryBytes;
  // It is only a cache, so it must leave the statement's memory to others.
  const size_t allowance = std::min(state_->work_memory(), state_->free_memory() / 16);
  const size_t held = memory_.bytes() + bytes;
  if (held > allowance || state_->ShouldSpill(held, allowance)) {
    stopped_ = hits_ * kMissesPerHitMax <= results_.size();
    hits_ = 0;
    ClearInSlices(&results_);
    memory_.ReleaseAll();
    return {};
  }
  results_.emplace(key_, result);
  return memory_.Charge(bytes);
}

}  // namespace borealis::executor
