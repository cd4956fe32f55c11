// Encodes structs as tagged fields, so that a descriptor can gain fields without a new format.
//
//   message = fields in ascending order of tag; a field that has its default value is left out
//   field   = varint tag, varint length, payload
//   payload = varint (integers, enums, ids, bool; signed ones zigzag), the bytes of a string,
//             a message (struct), or varint-length-prefixed payloads (vector)
//
// A struct takes part by a function `Fields(Visitor&, T*)`, found by argument-dependent look-up,
// that calls `visitor(tag, &T::member)` for each member. Tags are never reused.
#pragma once

#include <bit>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace borealis::catalog::tagged {

template <typename T>
concept Id = requires {
  typename T::rep;
};
template <typename T>
concept Vector = std::is_same_v<T, std::vector<typename T::value_type>>;
template <typename T>
concept Optional = std::is_same_v<T, std::optional<typename T::value_type>>;

template <typename T>
Bytes Encode(const T& value);
// Overlays `value`, whose vectors keep the elements that they have. False if the bytes are
// malformed or hold an unknown tag.
template <typename T>
bool Decode(ByteView bytes, T* value);

inline void PutSized(Bytes* out, ByteView payload) {
  PutVarint(out, payload.size());
  out->append(payload);
}

template <typename T>
class FieldWriter {
 public:
  FieldWriter(const T& value, Bytes* out) : value_(value), out_(out) {}

  template <typename M>
  void operator()(uint64_t tag, M T::*member) {
    if (value_.*member == defaults_.*member) return;
    PutVarint(out_, tag);
    PutSized(out_, Encode(value_.*member));
  }

  // Writes the tagged fields of members whose other fields precede the message in a fixed layout.
  template <typename M>
  void Extend(uint64_t tag, M T::*member) {
    const Bytes payload = Encode(value_.*member);
    if (payload.find_first_not_of('\0') == Bytes::npos) return;
    PutVarint(out_, tag);
    PutSized(out_, payload);
  }

 private:
  const T& value_;
  Bytes* out_;
  const T defaults_{};
};

template <typename T>
class FieldReader {
 public:
  FieldReader(ByteView bytes, T* value) : in_(bytes), value_(value) {}

  template <typename M>
  void operator()(uint64_t tag, M T::*member) {
    ByteReader ahead = in_;
    if (in_.left() == 0 || ahead.Varint() != tag) return;
    in_ = ahead;
    if (!Decode(in_.Take(in_.Varint()), &(value_->*member))) in_.Fail();
  }
  template <typename M>
  void Extend(uint64_t tag, M T::*member) {
    (*this)(tag, member);
  }
  bool done() const { return in_.done(); }

 private:
  ByteReader in_;
  T* value_;
};

template <typename T>
Bytes Encode(const T& value) {
  Bytes out;
  if constexpr (std::is_same_v<T, std::string>) {
    out = value;
  } else if constexpr (std::is_enum_v<T> || std::is_same_v<T, char>) {
    PutVarint(&out, static_cast<uint8_t>(value));
  } else if constexpr (std::is_same_v<T, float>) {
    PutVarint(&out, std::bit_cast<uint32_t>(value));
  } else if constexpr (std::is_signed_v<T>) {
    const auto wide = static_cast<int64_t>(value);
    PutVarint(&out, (static_cast<uint64_t>(wide) << 1) ^ static_cast<uint64_t>(wide >> 63));
  } else if constexpr (std::is_unsigned_v<T>) {
    PutVarint(&out, value);
  } else if constexpr (Id<T>) {
    PutVarint(&out, value.value());
  } else if constexpr (Optional<T>) {
    out = Encode(*value);  // an absent value is the default, and so never written
  } else if constexpr (Vector<T>) {
    for (const auto& element : value) PutSized(&out, Encode(element));
  } else {
    FieldWriter<T> writer(value, &out);
    Fields(writer, static_cast<T*>(nullptr));
  }
  return out;
}

template <typename T>
bool DecodeNumber(ByteView bytes, T* value) {
  ByteReader in(bytes);
  const uint64_t raw = in.Varint();
  if constexpr (std::is_enum_v<T> || std::is_same_v<T, char>) {
    *value = static_cast<T>(raw);
    return in.done() && raw <= 0x7f;
  } else if constexpr (std::is_same_v<T, float>) {
    *value = std::bit_cast<float>(static_cast<uint32_t>(raw));
    return in.done() && raw <= UINT32_MAX;
  } else if constexpr (std::is_signed_v<T>) {
    const auto wide = static_cast<int64_t>((raw >> 1) ^ (0 - (raw & 1)));
    *value = static_cast<T>(wide);
    return in.done() && *value == wide;
  } else {
    *value = static_cast<T>(raw);
    return in.done() && static_cast<uint64_t>(*value) == raw;
  }
}

template <typename T>
bool Decode(ByteView bytes, T* value) {
  if constexpr (std::is_same_v<T, std::string>) {
    *value = bytes;
    return true;
  } else if constexpr (std::is_enum_v<T> || std::is_arithmetic_v<T>) {
    return DecodeNumber(bytes, value);
  } else if constexpr (Id<T>) {
    typename T::rep raw = 0;
    const bool ok = DecodeNumber(bytes, &raw);
    *value = T(raw);
    return ok;
  } else if constexpr (Optional<T>) {
    *value = typename T::value_type{};
    return Decode(bytes, &**value);
  } else if constexpr (Vector<T>) {
    ByteReader in(bytes);
    for (size_t i = 0; in.left() > 0; ++i) {
      if (i == value->size()) value->emplace_back();
      if (!Decode(in.Take(in.Varint()), &(*value)[i])) return false;
    }
    return in.ok();
  } else {
    FieldReader<T> reader(bytes, value);
    Fields(reader, value);
    return reader.done();
  }
}

}  // namespace borealis::catalog::tagged
