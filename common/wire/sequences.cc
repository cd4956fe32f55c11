#include "common/wire/sequences.h"

#include <algorithm>

namespace borealis::wire {
namespace {

constexpr size_t kSequenceKeyBytesMax = 64;

void PutRun(Bytes* out, const SequenceRun& run) {
  PutU64(out, run.reservation);
  PutU64(out, static_cast<uint64_t>(run.first));
  PutU64(out, static_cast<uint64_t>(run.increment));
  PutU64(out, run.count);
}

SequenceRun ReadRun(ByteReader* in) {
  return {in->U64(), static_cast<int64_t>(in->U64()), static_cast<int64_t>(in->U64()), in->U64()};
}

}  // namespace

SequenceRun SequenceRun::TakeFront(uint64_t wanted) {
  const SequenceRun front{reservation, first, increment, std::min(wanted, count)};
  first = ValueAt(front.count);
  count -= front.count;
  return front;
}

Bytes EncodeSequenceRequest(const SequenceRequest& request) {
  Bytes out;
  PutU8(&out, static_cast<uint8_t>(request.action));
  PutString(&out, request.key);
  PutU64(&out, request.count);
  PutRun(&out, request.run);
  PutU64(&out, request.version.value());
  return out;
}

Result<SequenceRequest> DecodeSequenceRequest(ByteView payload) {
  using Action = SequenceRequest::Action;
  ByteReader in(payload);
  const SequenceRequest request{static_cast<Action>(in.U8()), in.String(), in.U64(), ReadRun(&in),
                                Version(in.U64())};
  if (!in.done() || request.action < Action::kTake || request.action > Action::kFreeze ||
      request.key.size() > kSequenceKeyBytesMax) {
    return Corruption("sequence request is malformed");
  }
  return request;
}

Bytes EncodeSequenceReply(const SequenceReply& reply) {
  Bytes out;
  PutU8(&out, static_cast<uint8_t>(reply.outcome));
  PutU64(&out, reply.count);
  PutRun(&out, reply.run);
  return out;
}

Result<SequenceReply> DecodeSequenceReply(ByteView payload) {
  using Outcome = SequenceReply::Outcome;
  ByteReader in(payload);
  const SequenceReply reply{static_cast<Outcome>(in.U8()), in.U64(), ReadRun(&in)};
  if (!in.done() || reply.outcome < Outcome::kDone || reply.outcome > Outcome::kWait) {
    return Corruption("sequence reply is malformed");
  }
  return reply;
}

}  // namespace borealis::wire
