#include "storage-node/service/peer_relay.h"

#include "common/wire/peers.h"

namespace borealis::service {
namespace {

constexpr env::Duration kPeerDeadline = std::chrono::seconds(2);
constexpr size_t kPeerCallsMax = 4096;
constexpr size_t kQuestionBytesMax = 4096;

}  // namespace

PeerRelay::~PeerRelay() {
  for (const auto& [number, call] : calls_) loop_.Cancel(call.deadline);
}

Status PeerRelay::OnFrame(Connection from, wire::FrameType type, uint64_t request_id,
                          ByteView payload) {
  if (type == wire::FrameType::kPeerCall) return StartCall(from, request_id, payload);
  if (type == wire::FrameType::kPeerResponse) return OnResponse(from, payload);
  peers_.try_emplace(from);
  return Status::Ok();
}

Status PeerRelay::StartCall(Connection caller, uint64_t request_id, ByteView question) {
  if (question.size() > kQuestionBytesMax) return InvalidArgument("the question is too long");
  if (calls_.size() >= kPeerCallsMax) return ResourceExhausted("too many questions are open");
  const uint64_t number = ++last_call_;
  Call& call = calls_[number];
  call.caller = caller;
  call.request_id = request_id;
  call.deadline = loop_.RunAfter(kPeerDeadline, [this, number] { Finish(number); });
  for (auto& [connection, peer] : peers_) {
    if (connection == caller || (peer.silent && peer.unanswered >= kPeerCallsMax)) continue;
    ++peer.unanswered;
    if (!peer.silent) call.awaited.insert(connection);
    send_(connection, wire::FrameType::kPeerRequest, 0,
          wire::EncodePeerMessage({number, question}));
  }
  if (call.awaited.empty()) Finish(number);
  return Status::Ok();
}

Status PeerRelay::OnResponse(Connection from, ByteView payload) {
  ASSIGN_OR_RETURN(const wire::PeerMessage response, wire::DecodePeerMessage(payload));
  const auto peer = peers_.find(from);
  if (peer == peers_.end() || peer->second.unanswered == 0) {
    return InvalidArgument("a response to no question");
  }
  --peer->second.unanswered;
  peer->second.silent = false;
  const auto call = calls_.find(response.call);
  if (call == calls_.end() || call->second.awaited.erase(from) == 0) return Status::Ok();
  call->second.answers.emplace_back(response.body);
  if (call->second.awaited.empty()) Finish(response.call);
  return Status::Ok();
}

void PeerRelay::OnClose(Connection connection) {
  if (peers_.erase(connection) == 0) return;
  std::vector<uint64_t> complete;
  for (auto& [number, call] : calls_) {
    if (call.awaited.erase(connection) == 1 && call.awaited.empty()) complete.push_back(number);
  }
  for (const uint64_t number : complete) Finish(number);
}

void PeerRelay::Finish(uint64_t number) {
  const Call call = std::move(calls_.extract(number).mapped());
  loop_.Cancel(call.deadline);
  for (const Connection connection : call.awaited) peers_.at(connection).silent = true;
  send_(call.caller, wire::FrameType::kPeerCallReply, call.request_id,
        wire::EncodePeerAnswers(call.answers));
}

}  // namespace borealis::service
