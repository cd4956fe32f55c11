#include "common/wire/lock_messages.h"

#include <algorithm>
#include <array>

#include "common/wire/keys.h"

namespace borealis::wire {
namespace {

struct LockKindFacts {
  std::string_view name;
  LockKinds conflicts;
};

// PostgreSQL 15, tables 13.2 and 13.3.
constexpr std::array<LockKindFacts, 12> kLockKindFacts = {{
    {"AccessShareLock", 0b1000},
    {"RowShareLock", 0b1100},
    {"ExclusiveLock", 0b1110},
    {"AccessExclusiveLock", 0b1111},
    {"AccessShareLock", 0b1000'0000'0000},
    {"RowShareLock", 0b1100'0000'0000},
    {"RowExclusiveLock", 0b1111'0000'0000},
    {"ShareUpdateExclusiveLock", 0b1111'1000'0000},
    {"ShareLock", 0b1110'1100'0000},
    {"ShareRowExclusiveLock", 0b1111'1100'0000},
    {"ExclusiveLock", 0b1111'1110'0000},
    {"AccessExclusiveLock", 0b1111'1111'0000},
}};

template <typename Enum>
Enum ReadLockEnum(ByteReader* in, Enum first, Enum last) {
  const auto value = static_cast<Enum>(in->U8());
  if (value >= first && value <= last) return value;
  in->Fail();
  return first;
}

void AppendLockMessage(Bytes* out, const LockMessage& message) {
  PutU8(out, static_cast<uint8_t>(message.type));
  PutU8(out, static_cast<uint8_t>(message.policy));
  PutU8(out, static_cast<uint8_t>(message.outcome));
  PutU64(out, message.session);
  PutU64(out, message.owner);
  PutU64(out, message.request);
  PutU64(out, message.incarnation.value());
  PutU64(out, message.version.value());
  PutU32(out, message.table.value());
  PutU32(out, message.milliseconds);
  PutU32(out, static_cast<uint32_t>(message.items.size()));
  for (const LockItem& item : message.items) {
    PutU8(out, static_cast<uint8_t>(item.kind));
    PutString(out, item.key);
  }
  PutU32(out, static_cast<uint32_t>(message.sessions.size()));
  for (const uint64_t session : message.sessions) PutU64(out, session);
}

LockItem ReadLockItem(ByteReader* in, LockMessageType type) {
  LockItem item;
  item.kind = ReadLockEnum(in, LockKind::kKeyShare, LockKind::kAccessExclusive);
  item.key = in->String();
  if (type == LockMessageType::kAdvisoryEntry) return item;
  const size_t size = item.key.size();
  const bool fits = IsRowLock(item.kind) ? size >= kIndexPrefixBytes && size <= kKeyBytesMax
                                         : size == kTableLockKeyBytes;
  if (!fits || item.key[0] != static_cast<char>(Keyspace::kUser)) in->Fail();
  return item;
}

// A request has row locks, or one table lock. Release 0.2 accepts those of one table only.
bool IsValidLockRequest(const std::vector<LockItem>& items) {
  if (items.size() <= 1) return !items.empty();
  return std::ranges::all_of(items, [](const LockItem& item) { return IsRowLock(item.kind); });
}

LockMessage ReadLockMessage(ByteReader* in) {
  LockMessage message;
  message.type = ReadLockEnum(in, LockMessageType::kHello, LockMessageType::kLend);
  message.policy = ReadLockEnum(in, LockPolicy::kWait, LockPolicy::kAwaitOwners);
  message.outcome = ReadLockEnum(in, LockOutcome::kGranted, LockOutcome::kDeadlock);
  message.session = in->U64();
  message.owner = in->U64();
  message.request = in->U64();
  message.incarnation = Incarnation(in->U64());
  message.version = Version(in->U64());
  message.table = TableId(in->U32());
  message.milliseconds = in->U32();
  for (uint32_t n = in->U32(); n > 0 && in->ok(); --n) {
    message.items.push_back(ReadLockItem(in, message.type));
  }
  for (uint32_t n = in->U32(); n > 0 && in->ok(); --n) message.sessions.push_back(in->U64());
  if (in->ok() && message.type == LockMessageType::kAcquire && !IsValidLockRequest(message.items)) {
    in->Fail();
  }
  const std::vector<LockItem>& items = message.items;
  if (message.type == LockMessageType::kDelegateSpan &&
      (items.size() < 2 || items[0].key >= items[1].key)) {
    in->Fail();
  }
  return message;
}

}  // namespace

LockKinds ConflictingKinds(LockKind kind) {
  return kLockKindFacts[static_cast<size_t>(kind) - 1].conflicts;
}

std::string_view LockKindName(LockKind kind) {
  return kLockKindFacts[static_cast<size_t>(kind) - 1].name;
}

Bytes TableLockKey(TableId table) {
  Bytes key;
  PutU8(&key, static_cast<uint8_t>(Keyspace::kUser));
  PutU32BE(&key, table.value());
  return key;
}

Bytes EncodeLockFrame(const LockFrame& frame) {
  constexpr size_t kUsualMessageBytes = 96;
  Bytes out;
  out.reserve((frame.messages.size() + 1) * kUsualMessageBytes);
  PutU64(&out, frame.incarnation.value());
  PutU64(&out, frame.epoch);
  PutU64(&out, frame.version.value());
  PutU64(&out, frame.leader.value());
  PutU32(&out, static_cast<uint32_t>(frame.messages.size()));
  for (const LockMessage& message : frame.messages) AppendLockMessage(&out, message);
  return out;
}

Result<LockFrame> DecodeLockFrame(ByteView payload) {
  ByteReader in(payload);
  LockFrame frame;
  frame.incarnation = Incarnation(in.U64());
  frame.epoch = in.U64();
  frame.version = Version(in.U64());
  frame.leader = MemberId(in.U64());
  for (uint32_t n = in.U32(); n > 0 && in.ok(); --n) frame.messages.push_back(ReadLockMessage(&in));
  if (!in.done()) return Corruption("lock frame is malformed");
  return frame;
}

}  // namespace borealis::wire
