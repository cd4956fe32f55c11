// Payloads of the frames by which a member relays a writer's question to the other writers.
// docs/design/one-server.md.
//
//   kPeerAttach     writer to member, empty: this connection answers questions
//   kPeerCall       writer to member: the question, which the member does not look into
//   kPeerRequest    member to every other attached writer: a PeerMessage with the question
//   kPeerResponse   back: a PeerMessage with the same number and the answer
//   kPeerCallReply  member to the caller: the answers
//
// kPeerAttach, kPeerRequest and kPeerResponse have request id 0, since ids belong to the writer.
#pragma once

#include <vector>

#include "common/base/bytes.h"
#include "common/base/status.h"

namespace borealis::wire {

struct PeerMessage {
  uint64_t call = 0;  // chosen by the member
  ByteView body;
};
Bytes EncodePeerMessage(const PeerMessage& message);
Result<PeerMessage> DecodePeerMessage(ByteView payload);

Bytes EncodePeerAnswers(const std::vector<Bytes>& answers);
Result<std::vector<Bytes>> DecodePeerAnswers(ByteView payload);

}  // namespace borealis::wire
