#include "common/wire/peers.h"

namespace borealis::wire {

Bytes EncodePeerMessage(const PeerMessage& message) {
  Bytes out;
  PutU64(&out, message.call);
  out += message.body;
  return out;
}

Result<PeerMessage> DecodePeerMessage(ByteView payload) {
  ByteReader in(payload);
  PeerMessage message;
  message.call = in.U64();
  message.body = in.Take(in.left());
  if (!in.done()) return Corruption("peer message is truncated");
  return message;
}

Bytes EncodePeerAnswers(const std::vector<Bytes>& answers) {
  Bytes out;
  for (const Bytes& answer : answers) PutString(&out, answer);
  return out;
}

Result<std::vector<Bytes>> DecodePeerAnswers(ByteView payload) {
  ByteReader in(payload);
  std::vector<Bytes> answers;
  while (in.left() > 0) answers.emplace_back(in.String());
  if (!in.done()) return Corruption("peer answers are truncated");
  return answers;
}

}  // namespace borealis::wire
