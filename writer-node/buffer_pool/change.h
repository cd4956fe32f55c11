// One change of the applied stream, and its flat form in memory.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace borealis::buffer_pool {

struct Change {
  enum class Kind : uint8_t {
    kPut,
    kDelete,
    kUnknown,  // anything may have changed from `key` to `value`, both inclusive
  };
  Version version;
  Kind kind = Kind::kPut;
  ByteView key;
  ByteView value;

  // u64 version, u8 kind, u32 key length, u32 value length; the key and the value follow.
  static constexpr size_t kHeaderBytes = 17;
  size_t flat_bytes() const { return kHeaderBytes + key.size() + value.size(); }

  void WriteTo(char* out) const {
    SetU64(out, version.value());
    out[8] = static_cast<char>(kind);
    SetU32(out + 9, static_cast<uint32_t>(key.size()));
    SetU32(out + 13, static_cast<uint32_t>(value.size()));
    key.copy(out + kHeaderBytes, key.size());
    value.copy(out + kHeaderBytes + key.size(), value.size());
  }

  // Borrows from `in`.
  static Change ReadFrom(const char* in) {
    const ByteView key(in + kHeaderBytes, GetU32(in + 9));
    return {Version(GetU64(in)), static_cast<Kind>(in[8]), key,
            ByteView(key.data() + key.size(), GetU32(in + 13))};
  }
};

}  // namespace borealis::buffer_pool
