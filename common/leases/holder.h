// A writer's side of read leases: docs/design/read-leases.md.
//
// While the lease lasts, the leader commits no entry that this holder has not acknowledged, so the
// version at the announced index covers every commit. The class is pure: its user carries the
// messages, and passes the time of a clock that counts suspension. Not thread-safe.
#pragma once

#include <chrono>
#include <optional>

#include "common/env/clock.h"
#include "common/wire/leases.h"

namespace borealis::leases {

class Holder {
 public:
  // The length of a lease, counted from the moment of asking.
  static constexpr env::Duration kLease = std::chrono::milliseconds(200);

  struct Position {
    Term term;
    LogIndex index;
  };
  // Returns the entry that a strong read has to see, or none without a lease. `now` must have been
  // read after the read began.
  std::optional<Position> Needed(env::MonotonicTime now) const;
  // Returns a version that covers the entry, or none while it is not known to be decided.
  std::optional<Version> VersionAt(const Position& position) const;

  // These record a strong read that used the lease, or that a round has just answered. They return
  // the ask to send to the leader, if one is due.
  std::optional<wire::LeaseMessage> OnLeasedRead(env::MonotonicTime now);
  std::optional<wire::LeaseMessage> OnRound(env::MonotonicTime now);
  // Returns the acknowledgement to send back, if the notice wants one.
  std::optional<wire::LeaseMessage> OnNotice(const wire::LeaseNotice& notice);
  // Ends the lease for good, and returns the message that says so.
  wire::LeaseMessage Release();

 private:
  std::optional<wire::LeaseMessage> AskIfDue(env::MonotonicTime now);

  Term term_;
  LogIndex announced_;
  LogIndex decided_;
  Version version_;  // at decided_
  env::MonotonicTime until_{};
  std::optional<env::MonotonicTime> asked_at_;  // of an ask that was not granted yet
  std::optional<env::MonotonicTime> last_read_;
  bool released_ = false;
};

}  // namespace borealis::leases
