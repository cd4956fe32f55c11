// A simulated writer's read lease. It uses the shipped holder.
#include "tests/sim/writer.h"

namespace borealis::sim {

using wire::FrameType;

void Writer::SendLeaseMessage(MemberId to, const std::optional<wire::LeaseMessage>& message) {
  const auto client = process_->clients.find(to);
  if (!message || client == process_->clients.end()) return;
  rpc::Channel* channel = client->second->channel();
  if (channel == nullptr) return;
  channel->Send(static_cast<uint8_t>(FrameType::kLeaseMessage), process_->next_request++,
                wire::EncodeLeaseMessage(*message));
}

// The holder's clock is 10% slow, which the leader allows for.
env::MonotonicTime Writer::LeaseTime() {
  return env::MonotonicTime(world_.Now().time_since_epoch() * 9 / 10);
}

void Writer::ReadUnderLease() {
  constexpr uint64_t kPauseMaxUs = 20'000;
  Process& p = *process_;
  p.loop->RunAfter(env::Duration(static_cast<int64_t>(1 + p.random->Uniform(kPauseMaxUs))),
                   [this] { ReadUnderLease(); });
  const auto needed = p.lease.Needed(LeaseTime());
  if (!needed) return;
  SendLeaseMessage(p.leader, p.lease.OnLeasedRead(LeaseTime()));
  const std::optional<Version> version = p.lease.VersionAt(*needed);
  if (!version) return;
  ++world_.leased_reads;
  world_.strong_reads.OnAnswer(world_.strong_reads.Ask(), *version);
}

void Writer::OnRoundAnswered(MemberId leader) {
  if (holds_leases()) SendLeaseMessage(leader, process_->lease.OnRound(LeaseTime()));
}

void Writer::OnLeaseNotice(MemberId from, ByteView payload) {
  const auto notice = wire::DecodeLeaseNotice(payload);
  if (!notice.ok()) return world_.findings.Fail("strong_reads", "a lease notice cannot be decoded");
  SendLeaseMessage(from, process_->lease.OnNotice(*notice));
}

}  // namespace borealis::sim
