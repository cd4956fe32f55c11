// The replica's part in read leases (docs/design/read-leases.md): it lets the log allow them,
// grants them after a round, and holds back the commit index for their holders.
#include <algorithm>
#include <utility>

#include "common/wire/log_entry.h"
#include "storage-node/replica/replica.h"

namespace borealis::replica {
namespace {

// After so long without an ask the log forbids leases again, and new leaders need not wait.
constexpr env::Duration kLeasesIdleMax = std::chrono::seconds(10);
// A new leader with more undecided bytes than this waits instead of reading them.
constexpr size_t kLeaseSearchBytesMax = 32u << 20;

bool IsLeaseSwitch(const raft::Entry& entry) {
  if (entry.type != raft::EntryType::kData) return false;
  const Result<wire::EntryView> view = wire::ParseEntry(entry.payload.view());
  return view.ok() && view->type == wire::EntryType::kReadLeases;
}

}  // namespace

// A lease is granted only after the entry that allows it was committed, so every later leader has
// that entry, decided or not. All of a new leader's log is durable, since its own vote is.
bool Replica::MayInheritLeases() const {
  if (machine_->read_leases()) return true;
  const LogIndex end = log_->LastIndex().Next();
  size_t bytes = 0;
  // The log returns the entries of one segment at a time.
  for (LogIndex next = machine_->index().Next(); next < end;) {
    if (bytes >= kLeaseSearchBytesMax) return true;
    const auto entries = log_->Entries(next, end, kLeaseSearchBytesMax - bytes);
    if (!entries.ok() || std::ranges::any_of(*entries, IsLeaseSwitch)) return true;
    for (const raft::Entry& entry : *entries) bytes += entry.Size();
    next = entries->back().index.Next();
  }
  return false;
}

// Runs before the first entry of a term is sent or written, so before anything can be committed.
void Replica::ResetLeases() {
  grantor_.reset();
  if (is_leader()) {
    lease_asked_at_ = env_.loop->clock().Monotonic();
    grantor_.emplace(term(), MayInheritLeases(), lease_asked_at_);
  }
  LimitCommits();
}

void Replica::LimitCommits() {
  raft_->SetCommitLimit(grantor_ ? grantor_->CommitLimit() : std::nullopt);
  const auto expiry = grantor_ ? grantor_->NextExpiry() : std::nullopt;
  if (!expiry || std::exchange(lease_timer_set_, true)) return;
  const env::Duration left = *expiry - env_.loop->clock().Monotonic();
  env_.loop->RunAfter(std::max(left, env::Duration(0)), [alive = alive_] {
    Replica* self = *alive;
    if (self == nullptr) return;
    self->lease_timer_set_ = false;
    if (!self->grantor_) return;
    self->metrics_.lease_expiries->Add(
        self->grantor_->Expire(self->env_.loop->clock().Monotonic()));
    self->LimitCommits();
    self->SchedulePump();
  });
}

void Replica::OnLeaseMessage(uint64_t connection, const wire::LeaseMessage& message) {
  if (!grantor_ || !leading_machine()) return;
  switch (message.type) {
    case wire::LeaseMessage::Type::kAsk:
      return OnLeaseAsked(connection, message.asked_at);
    case wire::LeaseMessage::Type::kAcknowledge:
      grantor_->OnAcknowledged(connection, message.term, message.index);
      break;
    case wire::LeaseMessage::Type::kRelease:
      grantor_->OnReleased(connection);
      break;
  }
  LimitCommits();
  if (raft_->HasReady()) SchedulePump();
}

void Replica::OnLeaseAsked(uint64_t connection, uint64_t asked_at) {
  lease_asked_at_ = env_.loop->clock().Monotonic();
  if (!machine_->read_leases()) return SwitchLeases(true);
  ReadIndex([this, connection, asked_at](const wire::ReadIndexReply& read) {
    if (!read.is_leader || !grantor_ || !machine_->read_leases() || lease_switch_proposed_) return;
    grantor_->Grant(connection, asked_at, raft_->last_index(), env_.loop->clock().Monotonic());
    LimitCommits();
  });
}

void Replica::SwitchLeases(bool allowed) {
  if (machine_->level() < wire::kLevel2 || std::exchange(lease_switch_proposed_, true)) return;
  ProposeOther(wire::EncodeReadLeases(allowed),
               [this](const Result<apply::Decided>&) { lease_switch_proposed_ = false; });
}

void Replica::TickLeases() {
  if (!grantor_ || !leading_machine() || !machine_->read_leases()) return;
  const bool idle = env_.loop->clock().Monotonic() - lease_asked_at_ > kLeasesIdleMax;
  if (idle && grantor_->holders() == 0) SwitchLeases(false);
}

void Replica::NotifyLeaseHolders() {
  if (!grantor_ || grantor_->holders() == 0 || !lease_sink_ || !leading_machine()) return;
  grantor_->Notify({raft_->last_index(), machine_->index(), machine_->version()}, lease_sink_);
  SendNotices();  // holders are about to read at that version, so their streams must bring it
}

}  // namespace borealis::replica
