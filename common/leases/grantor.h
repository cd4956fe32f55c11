// The leader's side of read leases: docs/design/read-leases.md.
//
// One Grantor lives for one term of leadership. It knows the holders, says how far the log may be
// committed, and makes their notices. A holder is a connection: one that breaks is waited out,
// because the writer may not have noticed. Pure and not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "common/env/clock.h"
#include "common/wire/leases.h"

namespace borealis::leases {

class Grantor {
 public:
  // How long a lease is honoured. The excess over Holder::kLease allows for clock rates.
  static constexpr env::Duration kHonoured = std::chrono::milliseconds(250);

  struct LogState {
    LogIndex last;
    LogIndex decided;
    Version version;
  };
  using Send = std::function<void(uint64_t connection, const wire::LeaseNotice&)>;

  // `inherits` says that leases of earlier leaders may still run.
  Grantor(Term term, bool inherits, env::MonotonicTime now);

  // Requires that a quorum has confirmed this leader since the ask arrived. The next Notify()
  // tells the holder.
  void Grant(uint64_t connection, uint64_t asked_at, LogIndex last, env::MonotonicTime now);
  void OnAcknowledged(uint64_t connection, Term term, LogIndex index);
  void OnReleased(uint64_t connection) { holders_.erase(connection); }
  // Ends what has run out, and returns how many of those holders were holding up an entry.
  size_t Expire(env::MonotonicTime now);
  // Sends a notice to each holder for whom there is news.
  void Notify(const LogState& log, const Send& send);

  // Returns the highest index that may be committed, or none if any may.
  std::optional<LogIndex> CommitLimit() const;
  // Returns when Expire() will next have something to end.
  std::optional<env::MonotonicTime> NextExpiry() const;
  size_t holders() const { return holders_.size(); }

 private:
  struct Lease {
    env::MonotonicTime until = {};
    LogIndex acknowledged = {};
    LogIndex told_announced = {};
    LogIndex told_decided = {};
    std::optional<uint64_t> untold_grant = {};
  };

  const Term term_;
  std::optional<env::MonotonicTime> inherited_until_;
  std::map<uint64_t, Lease> holders_;
};

}  // namespace borealis::leases
