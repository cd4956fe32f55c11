#include "writer-node/storage_client/lock_link.h"

#include <utility>

namespace borealis::storage_client {
namespace {

constexpr locks::Milliseconds kLinkTick{25};
// Short enough to find a new leader while that still waits for declarations.
constexpr locks::Milliseconds kLeaderSilenceMax{700};

}  // namespace

LockLink::LockLink(env::Loop& loop, Members* members, obs::Registry* metrics,
                   Incarnation incarnation)
    : loop_(loop),
      members_(members),
      requests_(metrics->AddCounter("borealis_writer_lock_requests_total",
                                    "Requests for row and table locks sent to the leader")),
      loans_(metrics->AddCounter(
          "borealis_writer_lock_loans_total",
          "Keys of its delegated ranges that this writer has lent to the leader")),
      spans_(metrics->AddGauge("borealis_writer_lock_ranges",
                               "Key ranges whose row locks are delegated to this writer")),
      client_(incarnation, [this] { ScheduleFlush(); }) {
  Tick();
}

LockLink::~LockLink() {
  *alive_ = false;
  loop_.Cancel(timer_);
}

void LockLink::Tick() {
  timer_ = loop_.RunAfter(kLinkTick, [this] { Tick(); });
  client_.Tick(kLinkTick);
  loans_.Add(client_.keys_lent() - std::exchange(loans_counted_, client_.keys_lent()));
  spans_.Set(static_cast<double>(client_.span_count()));
  if (client_.connected() && client_.silence() > kLeaderSilenceMax) {
    if (loop_.clock().Monotonic() - members_->last_answer(member_) > kLeaderSilenceMax) {
      members_->Suspect(member_);
    }
    client_.Disconnect();
  }
  const MemberId leader = members_->leader();
  if (!client_.connected() || (leader && leader != member_)) Connect();
}

void LockLink::Connect() {
  member_ = members_->LeaderOrProbe();
  if (member_) {
    client_.Connect();
  } else {
    client_.Disconnect();
  }
}

void LockLink::ScheduleFlush() {
  loop_.PostAtTurnEnd([this, alive = alive_] {
    if (!*alive) return;
    const std::optional<wire::LockFrame> frame = client_.TakeFrame();
    if (!frame) return;
    requests_.Add(client_.requests_sent() - requests_counted_);
    requests_counted_ = client_.requests_sent();
    if (!members_->Send(member_, wire::FrameType::kLockRequests, members_->NextRequestId(),
                        wire::EncodeLockFrame(*frame))) {
      client_.Disconnect();
    }
  });
}

void LockLink::OnDown(MemberId id) {
  if (id == member_) client_.Disconnect();
}

void LockLink::OnFrame(MemberId from, ByteView payload) {
  if (from != member_) return;
  const Result<wire::LockFrame> frame = wire::DecodeLockFrame(payload);
  if (!frame.ok()) return client_.Disconnect();
  if (client_.OnFrame(*frame)) return;
  members_->set_leader(frame->leader);
}

}  // namespace borealis::storage_client
