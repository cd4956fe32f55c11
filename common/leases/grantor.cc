#include "common/leases/grantor.h"

#include <algorithm>
#include <utility>

#include "common/base/mutant.h"

namespace borealis::leases {

// An earlier lease was asked for before a quorum confirmed its leader, and so before a quorum
// elected this one.
Grantor::Grantor(Term term, bool inherits, env::MonotonicTime now) : term_(term) {
  if (inherits && !MutantIs(Mutant::kNewLeaderIgnoresLeases)) inherited_until_ = now + kHonoured;
}

// A new holder need not acknowledge `last`: it learns of it with the grant, before it can read.
void Grantor::Grant(uint64_t connection, uint64_t asked_at, LogIndex last, env::MonotonicTime now) {
  Lease& lease = holders_.try_emplace(connection, Lease{.acknowledged = last}).first->second;
  lease.until = now + kHonoured;
  lease.untold_grant = asked_at;
}

void Grantor::OnAcknowledged(uint64_t connection, Term term, LogIndex index) {
  const auto found = holders_.find(connection);
  if (found == holders_.end() || term != term_) return;
  Lease& lease = found->second;
  lease.acknowledged = std::max(lease.acknowledged, std::min(index, lease.told_announced));
}

size_t Grantor::Expire(env::MonotonicTime now) {
  if (inherited_until_ && now >= *inherited_until_) inherited_until_.reset();
  size_t silent = 0;
  std::erase_if(holders_, [&](const auto& holder) {
    const Lease& lease = holder.second;
    if (now < lease.until) return false;
    silent += lease.acknowledged < lease.told_announced ? 1 : 0;
    return true;
  });
  return silent;
}

void Grantor::Notify(const LogState& log, const Send& send) {
  for (auto& [connection, lease] : holders_) {
    const bool appended = log.last > lease.told_announced;
    if (!appended && log.decided == lease.told_decided && !lease.untold_grant) continue;
    const std::optional<uint64_t> grant = std::exchange(lease.untold_grant, std::nullopt);
    lease.told_announced = log.last;
    lease.told_decided = log.decided;
    send(connection, {.grants = grant.has_value(),
                      .acknowledge = appended && log.last > lease.acknowledged,
                      .asked_at = grant.value_or(0),
                      .term = term_,
                      .announced = log.last,
                      .decided = log.decided,
                      .version = log.version});
  }
}

std::optional<LogIndex> Grantor::CommitLimit() const {
  if (inherited_until_) return LogIndex();
  std::optional<LogIndex> limit;
  if (MutantIs(Mutant::kCommitIgnoresHolders)) return limit;
  for (const auto& [connection, lease] : holders_) {
    if (!limit || lease.acknowledged < *limit) limit = lease.acknowledged;
  }
  return limit;
}

std::optional<env::MonotonicTime> Grantor::NextExpiry() const {
  std::optional<env::MonotonicTime> next = inherited_until_;
  for (const auto& [connection, lease] : holders_) {
    if (!next || lease.until < *next) next = lease.until;
  }
  return next;
}

}  // namespace borealis::leases
