#include "writer-node/storage_client/members.h"

#include <algorithm>

#include "common/base/checksum.h"
#include "common/env/loop_lock.h"
#include "common/wire/holdings.h"

namespace borealis::storage_client {
namespace {

// A hung leader is left after this long for another member, which knows better. Idempotent requests
// only.
constexpr env::Duration kAttemptTimeout = std::chrono::milliseconds(500);
// Doubled at each attempt without an answer: where all disks are slow an answer must get through in
// the end.
constexpr env::Duration kAttemptTimeoutMax = std::chrono::seconds(4);
// Between attempts that were refused at once (an election is under way).
constexpr env::Duration kPause = std::chrono::milliseconds(10);
// Between two questions to a suspect.
constexpr env::Duration kAskAgainAfter = std::chrono::seconds(1);

}  // namespace

Status StatusOf(const wire::ErrorReply& error) {
  return Status(error.code == Code::kOk ? Code::kInternal : error.code, std::string(error.message));
}

Members::Members(env::Loop& loop, env::Network& network, env::Random& random, obs::Logger logger,
                 Options options, std::function<rpc::Hello()> hello, Events events)
    : loop_(loop),
      network_(network),
      random_(random),
      options_(std::move(options)),
      hello_(std::move(hello)),
      logger_(logger),
      events_(std::move(events)),
      alive_(std::make_shared<Members*>(this)) {
  BOREALIS_CHECK(!options_.members.empty());
  SetMembers(options_.members);
}

Members::~Members() {
  *alive_ = nullptr;
}

// Those of this zone first, else in the order of their ids, begun at a place that depends on the
// writer's name.
void Members::Arrange() {
  order_.clear();
  for (const auto& [id, member] : members_) order_.push_back(id);
  std::rotate(order_.begin(),
              order_.begin() + static_cast<long>(Hash64(hello_().name) % order_.size()),
              order_.end());
  std::stable_partition(order_.begin(), order_.end(), [&](MemberId id) {
    return !options_.zone.empty() && members_.at(id).address.zone == options_.zone;
  });
  std::ranges::stable_partition(order_, [this](MemberId id) { return has_rows(id); });
}

void Members::SetHasRows(MemberId id, bool has_rows) {
  const auto member = members_.find(id);
  if (member != members_.end() && std::exchange(member->second.has_rows, has_rows) != has_rows)
    Arrange();
}

void Members::SetMembers(const std::vector<MemberAddress>& wanted) {
  std::vector<MemberId> gone;
  for (const auto& [id, member] : members_) {
    const bool stays = std::any_of(wanted.begin(), wanted.end(),
                                   [id = id](const MemberAddress& w) { return w.id == id; });
    if (!stays) gone.push_back(id);
  }
  std::vector<Member*> fresh;
  for (const MemberAddress& address : wanted) {
    const auto [it, added] = members_.try_emplace(address.id);
    if (!added) continue;
    it->second.address = address;
    fresh.push_back(&it->second);
  }
  // First out of every choice, then told to those who still use it.
  std::vector<std::unique_ptr<rpc::ChannelClient>> ended;
  for (const MemberId id : gone) {
    ended.push_back(std::move(members_.at(id).client));
    members_.erase(id);
  }
  Arrange();
  for (Member* member : fresh) Start(member);
  for (const MemberId id : gone)
    OnDown(id, Status(Code::kNotFound, "it is not in the group any more"));
}

void Members::OnGroup(MemberId from, ByteView payload) {
  const auto group = wire::DecodeGroup(payload);
  if (!group.ok()) {
    logger_.Warning("a malformed group", {{"from", from}, {"why", group.status()}});
    return;
  }
  if (group->index <= group_) return;  // that of the beginning has index 0 and is that of the flags
  std::vector<MemberAddress> voters;
  for (const wire::GroupMember& member : group->members) {
    if (!member.voter || member.address.empty()) continue;
    voters.push_back({member.id, std::string(member.address), std::string(member.zone)});
  }
  if (voters.empty()) return;
  group_ = group->index;
  // Later, as this is an event of a channel that may have to go.
  loop_.Post([alive = alive_, index = group_, voters = std::move(voters)] {
    Members* self = *alive;
    if (self == nullptr || self->group_ != index) return;
    self->logger_.Info("the group has changed", {{"entry", index}, {"voters", voters.size()}});
    self->SetMembers(voters);
  });
}

void Members::Start(Member* member) {
  const MemberId id = member->address.id;
  rpc::ChannelClientOptions client;
  client.dial_timeout = options_.dial_timeout;
  client.backoff_max = options_.backoff_max;
  client.address = [address = member->address.address] { return address; };
  client.hello = hello_;
  client.channel.expected = rpc::Expected{rpc::Role::kMember, id.value()};
  rpc::ChannelClient::Events events;
  events.on_up = [this, id](rpc::Channel&) {
    logger_.Info("member connected", {{"member", id}});
    SetHasRows(id, true);  // it answers the next request with kHoldings otherwise
    AskForGroup(id);
    events_.on_up(id);
  };
  events.on_down = [this, id](const Status& why) { OnDown(id, why); };
  events.on_retry = [this, id](const Status& why) {
    logger_.Warning("member cannot be reached", {{"member", id}, {"why", why}});
  };
  events.on_frame = [this, id](uint8_t type, uint64_t request_id, ByteView payload) {
    OnFrame(id, type, request_id, payload);
  };
  member->client =
      rpc::ChannelClient::Start(network_, random_, std::move(client), std::move(events));
}

bool Members::up(MemberId id) const {
  auto it = members_.find(id);
  return it != members_.end() && it->second.client != nullptr &&
         it->second.client->channel() != nullptr;
}

size_t Members::up_count() const {
  return static_cast<size_t>(
      std::count_if(order_.begin(), order_.end(), [this](MemberId id) { return up(id); }));
}

MemberId Members::Nearest(MemberId not_this) const {
  auto from = std::find(order_.begin(), order_.end(), not_this);
  const size_t start = from == order_.end() ? 0 : static_cast<size_t>(from - order_.begin()) + 1;
  for (size_t i = 0; i < order_.size(); ++i) {
    const MemberId id = order_[(start + i) % order_.size()];
    if (up(id)) return id;
  }
  return MemberId();
}

bool Members::IsSuspect(MemberId id) const {
  const auto it = members_.find(id);
  return it != members_.end() && it->second.suspect;
}

// Members go silent together, a zone's for instance, and to find that out request by request costs
// a timeout for each. So all are doubted and asked at once for the group, which any of them tells
// from memory. Whom a request goes to decides nothing about its outcome.
void Members::Suspect(MemberId id) {
  if (leader_ == id) leader_ = MemberId();
  if (IsSuspect(id)) return;  // one more request to it has timed out: nothing new
  for (auto& [other, member] : members_) {
    if (member.suspect || (other != id && leader_)) continue;
    member.suspect = true;
    member.ask_again = loop_.clock().Monotonic() + kAskAgainAfter;
    // This one owes an answer already. If it lives and can't give that, others get their turn
    // first.
    if (other != id) AskForGroup(other);
  }
}

void Members::AskSuspectsAgain() {
  const env::MonotonicTime now = loop_.clock().Monotonic();
  for (auto& [id, member] : members_) {
    if (!member.suspect || now < member.ask_again) continue;
    member.ask_again = now + kAskAgainAfter;
    AskForGroup(id);
  }
}

void Members::AskForGroup(MemberId id) {
  Send(id, wire::FrameType::kWatchGroup, NextRequestId(), Bytes());
}

MemberId Members::LeaderOrProbe() {
  if (leader_ && up(leader_)) return leader_;
  AskSuspectsAgain();
  for (size_t i = 0; i < order_.size(); ++i) {
    const MemberId id = order_[probe_++ % order_.size()];
    if (up(id) && !IsSuspect(id)) return id;
  }
  return MemberId();
}

bool Members::Send(MemberId to, wire::FrameType type, uint64_t request_id, Bytes payload) {
  env::AssertLoopLock();
  auto it = members_.find(to);
  if (it == members_.end() || !up(to)) return false;
  it->second.client->channel()->Send(static_cast<uint8_t>(type), request_id, std::move(payload));
  return true;
}

void Members::OnFrame(MemberId from, uint8_t type, uint64_t request_id, ByteView payload) {
  const auto member = members_.find(from);
  if (member != members_.end()) member->second.suspect = false;
  if (type == static_cast<uint8_t>(wire::FrameType::kGroup)) return OnGroup(from, payload);
  if (type == static_cast<uint8_t>(wire::FrameType::kHoldings)) {
    if (const auto holdings = wire::DecodeHoldings(payload); holdings.ok())
      SetHasRows(from, holdings->has_rows);
    return events_.on_frame(from, wire::FrameType::kHoldings, request_id, payload);
  }
  // These do not show that the member can commit or read.
  const bool unasked = type == static_cast<uint8_t>(wire::FrameType::kStreamBatch) ||
                       type == static_cast<uint8_t>(wire::FrameType::kLockEvents) ||
                       type == static_cast<uint8_t>(wire::FrameType::kLeaseNotice);
  if (member != members_.end() && !unasked) {
    member->second.last_answer = loop_.clock().Monotonic();
  }
  auto it = pending_.find(request_id);
  if (it == pending_.end()) {
    events_.on_frame(from, static_cast<wire::FrameType>(type), request_id, payload);
    return;
  }
  if (it->second.to != from) return;
  const env::FiberPromise<Reply> promise = it->second.promise;
  pending_.erase(it);
  promise.Set(Reply{static_cast<wire::FrameType>(type), Bytes(payload)});
}

void Members::OnDown(MemberId id, const Status& why) {
  logger_.Warning("member disconnected", {{"member", id}, {"why", why}});
  if (leader_ == id) leader_ = MemberId();
  for (auto it = pending_.begin(); it != pending_.end();) {
    if (it->second.to != id) {
      ++it;
      continue;
    }
    it->second.promise.Set(Unavailable("the channel to the member broke"));
    it = pending_.erase(it);
  }
  events_.on_down(id);
}

Result<Reply> Members::Call(MemberId to, wire::FrameType type, Bytes payload,
                            env::Duration timeout) {
  const uint64_t request_id = NextRequestId();
  env::FiberPromise<Reply> promise(loop_);
  env::FiberFuture<Reply> future = promise.future();
  pending_.emplace(request_id, PendingCall{to, promise});
  ++calls_;
  if (!Send(to, type, request_id, std::move(payload))) {
    pending_.erase(request_id);
    return Unavailable("no channel to the member");
  }
  Result<Reply> reply = future.GetFor(timeout);
  pending_.erase(request_id);
  if (reply.code() == Code::kDeadlineExceeded)
    return Unavailable("the member did not answer in time");
  return reply;
}

Result<Bytes> Members::CallLeader(wire::FrameType type, const Bytes& payload,
                                  wire::FrameType expected, env::MonotonicTime deadline) {
  Status last = Unavailable("no member can be reached");
  env::Duration patience = kAttemptTimeout;
  while (true) {
    const env::Duration left = deadline - loop_.clock().Monotonic();
    if (left.count() <= 0) return Unavailable("no leader answered in time: " + last.message());
    const MemberId to = LeaderOrProbe();
    if (!to) {
      RETURN_IF_ERROR(env::FiberSleep(std::min(left, kPause)));
      continue;
    }
    const env::MonotonicTime asked = loop_.clock().Monotonic();
    Result<Reply> reply = Call(to, type, payload, std::min(left, patience));
    if (reply.code() == Code::kCancelled) return reply.status();
    if (!reply.ok()) {
      last = reply.status();
      // One that answers others meanwhile is busy: to ask elsewhere would only add to it.
      const bool busy = up(to) && loop_.clock().Monotonic() - last_answer(to) < kAttemptTimeout;
      if (!busy) Suspect(to);
      const bool unanswered = loop_.clock().Monotonic() - asked >= patience;
      if (unanswered) patience = std::min(2 * patience, kAttemptTimeoutMax);
      continue;
    }
    if (reply->type == expected && expected == wire::FrameType::kReadIndexReply) {
      ASSIGN_OR_RETURN(const wire::ReadIndexReply read, wire::DecodeReadIndexReply(reply->payload));
      if (!read.is_leader) {
        set_leader(read.leader == to ? MemberId() : read.leader);
        last = Unavailable("there is no leader");
        if (!leader_) RETURN_IF_ERROR(env::FiberSleep(std::min(left, kPause)));
        continue;
      }
    }
    if (reply->type == expected) {
      leader_ = to;
      return std::move(reply->payload);
    }
    if (reply->type != wire::FrameType::kError)
      return Internal("a member answered with another type");
    ASSIGN_OR_RETURN(const wire::ErrorReply error, wire::DecodeError(reply->payload));
    last = StatusOf(error);
    const bool again = error.code == Code::kNotLeader || error.code == Code::kUnavailable ||
                       error.code == Code::kOutcomeUnknown ||
                       error.code == Code::kResourceExhausted;
    if (!again) return last;
    set_leader(error.leader == to ? MemberId() : error.leader);
    if (!leader_) RETURN_IF_ERROR(env::FiberSleep(std::min(left, kPause)));
  }
}

}  // namespace borealis::storage_client
