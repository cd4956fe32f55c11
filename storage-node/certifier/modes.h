// Which kinds of access conflict with which recorded modes, as bits: bit m stands for slot m of
// ModeVersions, that is Mode m + 1.
#pragma once

#include <cstring>

#include "storage-node/certifier/certifier.h"

namespace borealis::certifier {

// Bit m is set if slot m of ModeVersions conflicts with the kind (PostgreSQL, "Row-Level Locks").
constexpr uint8_t ConflictMask(Kind kind) {
  switch (kind) {
    case Kind::kKeyShare:
      return 0b01000;
    case Kind::kShare:
      return 0b01100;
    case Kind::kNoKeyUpdate:
      return 0b01110;
    case Kind::kUpdate:
      return 0b01111;
    case Kind::kRead:
      return 0b10000;
    case Kind::kWriteUnchecked:
      return 0;
  }
  return 0b11111;
}

inline bool IsRecorded(const Access& access) {
  return access.kind != Kind::kRead;
}
inline bool Modifies(const Access& access) {
  return access.op != Op::kNone;
}

// Bit m is set if the access is recorded in slot m of ModeVersions.
inline uint8_t RecordedModes(const Access& access) {
  const int lock =
      access.kind == Kind::kWriteUnchecked ? 0 : 1 << (static_cast<int>(access.kind) - 1);
  return static_cast<uint8_t>(lock | (Modifies(access) ? 1 << kModificationSlot : 0));
}

inline bool InSameIndex(ByteView a, ByteView b) {
  if (a.size() < kIndexPrefixBytes || b.size() < kIndexPrefixBytes) return a == b;
  return std::memcmp(a.data(), b.data(), kIndexPrefixBytes) == 0;
}

}  // namespace borealis::certifier
