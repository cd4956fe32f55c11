// Does what the functions of key.h do for one column, with its type looked up only once.
#pragma once

#include <cstdint>
#include <utility>

#include "common/sql/key.h"
#include "common/sql/registry.h"

namespace borealis::sql {

// Integers are handled here, and all other values by key.h. Borrows the column.
class KeyColumnCodec {
 public:
  explicit KeyColumnCodec(const KeyColumn* column) : column_(column) {
    const TypeInfo* info = FindType(BaseType(column->type));
    if (info == nullptr || info->kind != DatumKind::kInt || !IsKeyDecodable(column->type)) return;
    // An integer is a marker byte and then its bytes, exclusive-or those of zero.
    Bytes zero;
    EncodeKeyColumn(*column, Datum::Int(0), &zero);
    marker_ = zero[0];
    integer_bytes_ = zero.size() - 1;
    zero_ = ReadBytes(zero);
  }

  void Append(const Datum& value, Bytes* out) const {
    if (integer_bytes_ == 0 || value.is_null()) return EncodeKeyColumn(*column_, value, out);
    const uint64_t bits = static_cast<uint64_t>(value.int_value()) ^ zero_;
    char bytes[9] = {marker_};
    for (size_t i = 0; i < integer_bytes_; ++i) {
      bytes[integer_bytes_ - i] = static_cast<char>(bits >> (8 * i));
    }
    out->append(bytes, integer_bytes_ + 1);
  }

  // Consumes the column from the front of *in, and stores its value unless `out` is null. Returns
  // false if the bytes are no such column.
  bool Read(ByteView* in, Datum* out) const {
    if (integer_bytes_ == 0 || in->size() <= integer_bytes_ || in->front() != marker_) {
      return (out != nullptr ? DecodeKeyColumn(*column_, in, out) : SkipKeyColumn(*column_, in))
          .ok();
    }
    if (out != nullptr) {
      const size_t unused_bits = 64 - 8 * integer_bytes_;
      out->SetInt(static_cast<int64_t>((ReadBytes(*in) ^ zero_) << unused_bits) >> unused_bits);
    }
    in->remove_prefix(integer_bytes_ + 1);
    return true;
  }

 private:
  uint64_t ReadBytes(ByteView encoded) const {
    if (integer_bytes_ == 4) return GetU32BE(encoded.data() + 1);
    if (integer_bytes_ == 8) return GetU64BE(encoded.data() + 1);
    uint64_t bits = 0;
    for (size_t i = 1; i <= integer_bytes_; ++i)
      bits = bits << 8 | static_cast<uint8_t>(encoded[i]);
    return bits;
  }

  const KeyColumn* column_;
  size_t integer_bytes_ = 0;  // 0 for any other type
  char marker_ = 0;
  uint64_t zero_ = 0;
};

}  // namespace borealis::sql
