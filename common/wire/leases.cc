#include "common/wire/leases.h"

#include "common/wire/log_entry.h"

namespace borealis::wire {
namespace {

constexpr uint8_t kLeaseFlagGrants = 1;
constexpr uint8_t kLeaseFlagAcknowledge = 2;

}  // namespace

Bytes EncodeLeaseMessage(const LeaseMessage& message) {
  Bytes out;
  PutU8(&out, static_cast<uint8_t>(message.type));
  PutU64(&out, message.asked_at);
  PutU64(&out, message.term.value());
  PutU64(&out, message.index.value());
  return out;
}

Result<LeaseMessage> DecodeLeaseMessage(ByteView payload) {
  using Type = LeaseMessage::Type;
  ByteReader in(payload);
  const LeaseMessage message{static_cast<Type>(in.U8()), in.U64(), Term(in.U64()),
                             LogIndex(in.U64())};
  if (!in.done() || message.type < Type::kAsk || message.type > Type::kRelease) {
    return Corruption("lease message is malformed");
  }
  return message;
}

Bytes EncodeLeaseNotice(const LeaseNotice& notice) {
  Bytes out;
  PutU8(&out, static_cast<uint8_t>((notice.grants ? kLeaseFlagGrants : 0) |
                                   (notice.acknowledge ? kLeaseFlagAcknowledge : 0)));
  PutU64(&out, notice.asked_at);
  PutU64(&out, notice.term.value());
  PutU64(&out, notice.announced.value());
  PutU64(&out, notice.decided.value());
  PutU64(&out, notice.version.value());
  return out;
}

Result<LeaseNotice> DecodeLeaseNotice(ByteView payload) {
  ByteReader in(payload);
  const uint8_t flags = in.U8();
  const LeaseNotice notice{(flags & kLeaseFlagGrants) != 0,
                           (flags & kLeaseFlagAcknowledge) != 0,
                           in.U64(),
                           Term(in.U64()),
                           LogIndex(in.U64()),
                           LogIndex(in.U64()),
                           Version(in.U64())};
  if (!in.done() || flags > (kLeaseFlagGrants | kLeaseFlagAcknowledge) ||
      notice.asked_at > INT64_MAX / 2) {
    return Corruption("lease notice is malformed");
  }
  return notice;
}

Bytes EncodeReadLeases(bool allowed) {
  Bytes body;
  PutU8(&body, allowed ? 1 : 0);
  return EncodeEntry(EntryType::kReadLeases, body);
}

Result<bool> DecodeReadLeases(ByteView body) {
  ByteReader in(body);
  const uint8_t allowed = in.U8();
  if (!in.done() || allowed > 1) return Corruption("log entry read_leases: malformed body");
  return allowed == 1;
}

}  // namespace borealis::wire
