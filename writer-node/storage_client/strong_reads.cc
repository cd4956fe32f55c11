#include "writer-node/storage_client/strong_reads.h"

#include <algorithm>
#include <utility>

namespace borealis::storage_client {
namespace {

// A read under a lease waits this long for an announced entry to be decided. Then it takes a round,
// which does not wait for slow disks or for other holders.
constexpr env::Duration kLeaseWaitMax = std::chrono::milliseconds(5);

}  // namespace

StrongReads::StrongReads(env::Loop& loop, Members* members, AppliedStream* stream,
                         obs::Registry* metrics, const env::Clock* lease_clock)
    : loop_(loop),
      members_(members),
      stream_(stream),
      lease_clock_(lease_clock),
      round_wanted_(loop),
      noticed_(loop),
      rounds_(metrics->AddCounter("borealis_writer_read_index_total",
                                  "ReadIndex rounds asked of the leader")),
      lease_reads_(metrics->AddCounter("borealis_writer_lease_reads_total",
                                       "Strong reads that a read lease served without a round")) {}

Result<Version> StrongReads::Read(env::Duration timeout) {
  if (lease_clock_ != nullptr) {
    if (const std::optional<Version> version = ReadUnderLease()) return *version;
  }
  // The round that is in flight may have left before this read began, so it joins the next one.
  if (next_ == nullptr) {
    next_ = std::make_shared<Round>(loop_);
    round_wanted_.Notify();
  }
  const std::shared_ptr<Round> round = next_;
  round->deadline = std::max(round->deadline, loop_.clock().Monotonic() + timeout);
  const Status waited = round->answered.WaitFor(std::max(timeout, env::Duration(0)));
  if (waited.code() == Code::kCancelled) return waited;
  if (!round->version) return Unavailable("no quorum of storage members answered in time");
  return *round->version;
}

// The lease only has to hold at one moment after the read began. What was announced by then covers
// all earlier commits, however long the read waits for its version.
std::optional<Version> StrongReads::ReadUnderLease() {
  const env::MonotonicTime began = lease_clock_->Monotonic();
  const std::optional<leases::Holder::Position> needed = holder_.Needed(began);
  if (!needed) return std::nullopt;
  SendToLeader(grantor_, holder_.OnLeasedRead(began));
  std::optional<Version> version;
  while (!(version = holder_.VersionAt(*needed))) {
    const env::Duration left = began + kLeaseWaitMax - lease_clock_->Monotonic();
    if (left.count() <= 0 || !noticed_.WaitFor(left).ok()) return std::nullopt;
  }
  lease_reads_.Add();
  stream_->NoteVersion(*version);
  return version;
}

Result<Version> StrongReads::AskLeader(env::MonotonicTime deadline) {
  rounds_.Add();
  ASSIGN_OR_RETURN(const Bytes payload,
                   members_->CallLeader(wire::FrameType::kReadIndex, Bytes(),
                                        wire::FrameType::kReadIndexReply, deadline));
  ASSIGN_OR_RETURN(const wire::ReadIndexReply reply, wire::DecodeReadIndexReply(payload));
  stream_->NoteVersion(reply.version);
  if (lease_clock_ != nullptr) {
    SendToLeader(members_->leader(), holder_.OnRound(lease_clock_->Monotonic()));
  }
  return reply.version;
}

void StrongReads::Run() {
  while (!env::FiberCancelled()) {
    if (next_ == nullptr) {
      if (!round_wanted_.Wait().ok()) return;
      continue;
    }
    const std::shared_ptr<Round> round = std::exchange(next_, nullptr);
    round->version = AskLeader(round->deadline);
    round->answered.NotifyAll();
  }
}

void StrongReads::Stop() {
  const std::shared_ptr<Round> round = std::exchange(next_, nullptr);
  if (round == nullptr) return;
  round->version = Result<Version>(Cancelled("stopping"));
  round->answered.NotifyAll();
}

void StrongReads::SendToLeader(MemberId leader, const std::optional<wire::LeaseMessage>& message) {
  if (!message) return;
  members_->Send(leader, wire::FrameType::kLeaseMessage, members_->NextRequestId(),
                 wire::EncodeLeaseMessage(*message));
}

// A notice that is dropped is not acknowledged either, so the leader waits for the lease to end.
void StrongReads::OnNotice(MemberId from, ByteView payload) {
  const Result<wire::LeaseNotice> notice = wire::DecodeLeaseNotice(payload);
  if (!notice.ok()) return;
  if (notice->grants) grantor_ = from;
  SendToLeader(from, holder_.OnNotice(*notice));
  noticed_.NotifyAll();
}

void StrongReads::ReleaseLease() {
  SendToLeader(grantor_, holder_.Release());
}

}  // namespace borealis::storage_client
