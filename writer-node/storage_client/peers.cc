#include "writer-node/storage_client/peers.h"

#include "common/wire/peers.h"
#include "writer-node/storage_client/members.h"

namespace borealis::storage_client {
namespace {

// A member waits two seconds for the other writers.
constexpr env::Duration kRelayTimeout = std::chrono::seconds(3);
constexpr int kRelayAttemptsMax = 2;

// The leader comes first, because every writer that can do any work is connected to it. Of the
// others, the one that answered last is the least likely to hang.
MemberId ChooseRelay(const Members& members, MemberId failed) {
  if (members.leader() && members.leader() != failed) return members.leader();
  MemberId best;
  for (const MemberId id : members.by_distance()) {
    if (id == failed || !members.up(id)) continue;
    if (!best || members.last_answer(id) > members.last_answer(best)) best = id;
  }
  return best;
}

}  // namespace

void Peers::Handle(PeerTopic topic, Handler handler) {
  const bool first = handlers_.empty();
  handlers_[topic] = std::move(handler);
  if (!first) return;
  for (const MemberId member : members_->by_distance()) OnUp(member);
}

void Peers::OnUp(MemberId member) {
  if (!handlers_.empty()) members_->Send(member, wire::FrameType::kPeerAttach, 0, Bytes());
}

Bytes Peers::Answer(ByteView body) const {
  if (body.empty()) return {};
  const auto found = handlers_.find(static_cast<PeerTopic>(body[0]));
  return found != handlers_.end() && found->second ? found->second(body.substr(1)) : Bytes();
}

void Peers::OnRequest(MemberId from, ByteView payload) {
  const Result<wire::PeerMessage> request = wire::DecodePeerMessage(payload);
  if (!request.ok()) return;
  members_->Send(from, wire::FrameType::kPeerResponse, 0,
                 wire::EncodePeerMessage({request->call, Answer(request->body)}));
}

Result<std::vector<Bytes>> Peers::Ask(PeerTopic topic, ByteView question) {
  const Bytes body = static_cast<char>(topic) + Bytes(question);
  MemberId relay = ChooseRelay(*members_, MemberId());
  for (int attempt = 0; attempt < kRelayAttemptsMax && relay; ++attempt) {
    const Result<Reply> reply =
        members_->Call(relay, wire::FrameType::kPeerCall, body, kRelayTimeout);
    if (reply.code() == Code::kCancelled) return reply.status();
    if (reply.ok() && reply->type == wire::FrameType::kPeerCallReply) {
      ASSIGN_OR_RETURN(std::vector<Bytes> answers, wire::DecodePeerAnswers(reply->payload));
      answers.insert(answers.begin(), Answer(body));
      return answers;
    }
    relay = ChooseRelay(*members_, relay);
  }
  // A writer that is cut off must still show and stop its own sessions.
  return std::vector<Bytes>{Answer(body)};
}

}  // namespace borealis::storage_client
