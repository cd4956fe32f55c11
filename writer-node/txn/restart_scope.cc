#include "writer-node/txn/restart_scope.h"

#include <utility>

#include "writer-node/txn/locker.h"
#include "writer-node/txn/txn.h"

namespace borealis::txn {

RestartScope::RestartScope(Txn* txn, bool auto_commit, bool redraws)
    : txn_(txn),
      id_(++txn->scopes_.newest),
      first_drawn_(txn->scopes_.next_drawn),
      redraws_(redraws),
      was_following_(std::exchange(txn->scopes_.following, false)) {
  if (txn_->scopes_.open++ == 0) txn_->scopes_.auto_commit = auto_commit;
}

RestartScope::~RestartScope() {
  Txn::Scopes& scopes = txn_->scopes_;
  scopes.changed.erase(scopes.changed.lower_bound(id_), scopes.changed.end());
  if (--scopes.open == 0) scopes = {.newest = scopes.newest};
  scopes.following = was_following_;
}

void RestartScope::BeginTurn() {
  Txn::Scopes& scopes = txn_->scopes_;
  scopes.changed.erase(scopes.changed.lower_bound(id_), scopes.changed.end());
  scopes.next_drawn = first_drawn_;
  if (!redraws_) scopes.drawn.resize(first_drawn_);
}

// A row counts for the newest scope at the time of its lock. That is this one, or one that was
// nested in it and has ended.
Status RestartScope::Settle() {
  RETURN_IF_ERROR(txn_->AwaitLocks());
  const auto changed = txn_->scopes_.changed.lower_bound(id_);
  if (changed == txn_->scopes_.changed.end()) return Status::Ok();
  Status stale = txn_->StaleStatement();
  txn_->conflict_ = changed->second;
  return stale;
}

std::optional<int64_t> Txn::RedrawValue(uint32_t sequence) {
  if (scopes_.next_drawn == scopes_.drawn.size()) return std::nullopt;
  const auto [from, value] = scopes_.drawn[scopes_.next_drawn];
  if (from != sequence) {
    scopes_.drawn.resize(scopes_.next_drawn);
    return std::nullopt;
  }
  ++scopes_.next_drawn;
  return value;
}

void Txn::NoteDrawnValue(uint32_t sequence, int64_t value) {
  constexpr size_t kDrawnMax = 1 << 16;
  if (scopes_.open == 0 || scopes_.sequence_set || scopes_.drawn.size() == kDrawnMax) return;
  scopes_.drawn.emplace_back(sequence, value);
  scopes_.next_drawn = scopes_.drawn.size();
}

void Txn::NoteSequenceSet() {
  scopes_.sequence_set = scopes_.open > 0;
  scopes_.drawn.resize(scopes_.next_drawn);
  for (auto& [sequence, value] : scopes_.drawn) sequence = 0;
}

}  // namespace borealis::txn
