// How far a store has applied the log, as bytes (docs/formats/mvcc.md).
#pragma once

#include "storage-node/mvcc/store.h"

namespace borealis::mvcc {

inline constexpr size_t kStateBytes = 32;

inline Bytes EncodeState(const ApplyState& s) {
  Bytes out;
  PutU64(&out, s.index.value());
  PutU64(&out, s.version.value());
  PutU64(&out, s.horizon.value());
  PutU64(&out, s.verdict_hash);
  return out;
}

// kCorruption.
inline Result<ApplyState> DecodeState(ByteView bytes) {
  if (bytes.size() != kStateBytes) return Corruption("store: state has a wrong length");
  ByteReader r(bytes);
  ApplyState s;
  s.index = LogIndex(r.U64());
  s.version = Version(r.U64());
  s.horizon = Version(r.U64());
  s.verdict_hash = r.U64();
  return s;
}

}  // namespace borealis::mvcc
