#include "common/leases/holder.h"

#include <algorithm>
#include <utility>

#include "common/base/mutant.h"

namespace borealis::leases {
namespace {

constexpr env::Duration kAskAgainAfter = std::chrono::milliseconds(20);

}  // namespace

std::optional<Holder::Position> Holder::Needed(env::MonotonicTime now) const {
  const bool held = MutantIs(Mutant::kLeaseUsedAfterEnd) ? static_cast<bool>(term_) : now < until_;
  if (!held || released_) return std::nullopt;
  return Position{term_, announced_};
}

// Indexes of different terms may name different entries.
std::optional<Version> Holder::VersionAt(const Position& position) const {
  if (position.term != term_ || position.index > decided_) return std::nullopt;
  return version_;
}

std::optional<wire::LeaseMessage> Holder::AskIfDue(env::MonotonicTime now) {
  if (released_ || until_ - now > kLease / 2) return std::nullopt;
  asked_at_ = now;
  return wire::LeaseMessage{.type = wire::LeaseMessage::Type::kAsk,
                            .asked_at = static_cast<uint64_t>(now.time_since_epoch().count())};
}

// Each ask follows something that came from the leader: a grant here, a round's answer below. A
// writer that can send but not receive therefore stops asking, and stops holding up commits.
std::optional<wire::LeaseMessage> Holder::OnLeasedRead(env::MonotonicTime now) {
  last_read_ = now;
  return asked_at_ ? std::nullopt : AskIfDue(now);
}

// A lease costs messages with each commit, so it is not taken for reads that are rarer than it
// lasts, such as a readiness probe's.
std::optional<wire::LeaseMessage> Holder::OnRound(env::MonotonicTime now) {
  const std::optional<env::MonotonicTime> previous = std::exchange(last_read_, now);
  if (!previous || now - *previous >= kLease) return std::nullopt;
  if (asked_at_ && now - *asked_at_ < kAskAgainAfter) return std::nullopt;
  return AskIfDue(now);
}

std::optional<wire::LeaseMessage> Holder::OnNotice(const wire::LeaseNotice& notice) {
  if (notice.term < term_) return std::nullopt;
  if (notice.term > term_) {
    term_ = notice.term;
    announced_ = decided_ = LogIndex();
    until_ = {};
  }
  announced_ = std::max(announced_, notice.announced);
  if (notice.decided > decided_) {
    decided_ = notice.decided;
    version_ = notice.version;
  }
  if (notice.grants) {
    const env::MonotonicTime asked(env::Duration(static_cast<int64_t>(notice.asked_at)));
    until_ = std::max(until_, asked + kLease);
    asked_at_.reset();
  }
  if (!notice.acknowledge) return std::nullopt;
  return wire::LeaseMessage{
      .type = wire::LeaseMessage::Type::kAcknowledge, .term = term_, .index = announced_};
}

wire::LeaseMessage Holder::Release() {
  released_ = true;
  return {.type = wire::LeaseMessage::Type::kRelease};
}

}  // namespace borealis::leases
