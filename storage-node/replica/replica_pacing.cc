// The timers behind Raft's pacing, and which members count as having readers
// (docs/design/raft.md, "Prompt and deferred peers").
#include <algorithm>
#include <utility>

#include "storage-node/replica/replica.h"

namespace borealis::replica {
namespace {

constexpr env::Duration kNoticeDelay = std::chrono::microseconds(200);
// A member that feeds no stream has readers for so long after so many reads waited within a tick.
constexpr env::Duration kReadersLinger = std::chrono::seconds(2);
constexpr uint64_t kReadWaitsMin = 3;

}  // namespace

void Replica::ScheduleHeldBack() {
  if (!raft_->HoldsBack() || std::exchange(held_back_due_, true)) return;
  env_.loop->RunAfter(options_.append_delay, [alive = alive_] {
    Replica* self = *alive;
    if (self == nullptr) return;
    self->held_back_due_ = false;
    self->raft_->SendHeldBack();
    self->SchedulePump();
  });
}

void Replica::SetFeedsStream(bool feeds) {
  feeds_stream_ = feeds;
  raft_->SetFeeding(feeds_stream_ || reader_ticks_ > 0);
}

void Replica::TickReaders() {
  const bool busy = applier_->TakeWaitCount() >= kReadWaitsMin;
  reader_ticks_ =
      busy ? static_cast<int>(kReadersLinger / options_.tick) : std::max(reader_ticks_ - 1, 0);
  SetFeedsStream(feeds_stream_);
}

// A commit notice would wake a peer just when the client has its verdict and sends the next commit.
// So it waits a moment for that commit's append, or for the heartbeat of a strong read, which both
// carry the commit index. A notice that is lost or late does no harm.
void Replica::HoldNotice(raft::Message message) {
  const MemberId to = message.to;
  notices_.insert_or_assign(to, std::move(message));
  if (std::exchange(notices_due_, true)) return;
  env_.loop->RunAfter(kNoticeDelay, [alive = alive_] {
    Replica* self = *alive;
    if (self == nullptr) return;
    self->notices_due_ = false;
    self->SendNotices();
  });
}

void Replica::SendNotices() {
  for (const auto& [peer, notice] : std::exchange(notices_, {})) Send(notice);
}

}  // namespace borealis::replica
