#include "common/wire/holdings.h"

namespace borealis::wire {
namespace {

constexpr uint8_t kHasRows = 1, kWantsRows = 2, kReopening = 4;

}  // namespace

Bytes EncodeHoldings(const Holdings& holdings) {
  Bytes out;
  PutU8(&out, static_cast<uint8_t>((holdings.has_rows ? kHasRows : 0) |
                                   (holdings.wants_rows ? kWantsRows : 0) |
                                   (holdings.reopening ? kReopening : 0)));
  PutU64(&out, holdings.flushed.value());
  PutU64(&out, holdings.decided.value());
  PutU64(&out, holdings.log_first.value());
  PutU64(&out, holdings.log_last.value());
  return out;
}

Result<Holdings> DecodeHoldings(ByteView payload) {
  ByteReader in(payload);
  const uint8_t flags = in.U8();
  Holdings holdings;
  holdings.has_rows = (flags & kHasRows) != 0;
  holdings.wants_rows = (flags & kWantsRows) != 0;
  holdings.reopening = (flags & kReopening) != 0;
  holdings.flushed = LogIndex(in.U64());
  holdings.decided = LogIndex(in.U64());
  holdings.log_first = LogIndex(in.U64());
  holdings.log_last = LogIndex(in.U64());
  if (!in.done() || flags > (kHasRows | kWantsRows | kReopening)) {
    return Corruption("malformed holdings report");
  }
  return holdings;
}

}  // namespace borealis::wire
