// The types bit and bit varying, with their operators and functions. A value is held as the
// characters 0 and 1, which sort as the bits do.
#include <algorithm>

#include "common/sql/functions_internal.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql {
namespace {

constexpr int32_t kBitLengthMax = 83886080;

SqlResult<Datum> BitInput(const Type&, std::string_view text, const IoContext&) {
  const char prefix = text.empty() ? '\0' : ascii::Lower(text[0]);
  const bool hex = prefix == 'x';
  if (hex || prefix == 'b') text.remove_prefix(1);
  std::string bits;
  for (size_t i = 0; i < text.size(); ++i) {
    const int digit = ascii::HexValue(text[i]);
    if (digit < 0 || (!hex && digit > 1)) {
      const std::string_view rest = text.substr(i);
      return SqlStatus("22P02", "\"" + std::string(rest.substr(0, Utf8Offset(rest, 1))) +
                                    "\" is not a valid " + (hex ? "hexadecimal" : "binary") +
                                    " digit");
    }
    for (int bit = hex ? 3 : 0; bit >= 0; --bit)
      bits += static_cast<char>('0' + (digit >> bit & 1));
  }
  return Datum::String(bits);
}

SqlResult<Datum> BitReceive(const Type&, std::string_view bytes, const IoContext&) {
  ByteReader in(bytes);
  const size_t length = in.U32BE();
  const ByteView packed = in.Take((length + 7) / 8);
  if (!in.done()) return SqlStatus("22P03", "invalid length in external bit string");
  std::string bits(length, '0');
  for (size_t i = 0; i < length; ++i)
    bits[i] = static_cast<char>('0' + (packed[i / 8] >> (7 - i % 8) & 1));
  return Datum::String(bits);
}

SqlStatus BitSend(const Type&, const Datum& value, std::string* out, const IoContext&) {
  const std::string_view bits = value.string_value();
  PutU32BE(out, static_cast<uint32_t>(bits.size()));
  for (size_t i = 0; i < bits.size(); ++i) {
    if (i % 8 == 0) out->push_back('\0');
    out->back() = static_cast<char>(out->back() | (bits[i] & 1) << (7 - i % 8));
  }
  return {};
}

SqlResult<int32_t> MakeBitTypmod(const TypeInfo& info, std::span<const int32_t> modifiers) {
  const std::string subject = "length for type " + std::string(info.name);
  if (modifiers.size() != 1) return SqlStatus("22023", "invalid type modifier");
  if (modifiers[0] < 1) return SqlStatus("22023", subject + " must be at least 1");
  if (modifiers[0] > kBitLengthMax) {
    return SqlStatus("22023", subject + " cannot exceed " + std::to_string(kBitLengthMax));
  }
  return modifiers[0];
}

SqlResult<Datum> ApplyBitTypmod(const Type& type, Datum value, bool explicit_cast) {
  const auto length = static_cast<size_t>(type.typmod);
  const size_t size = value.string_value().size();
  if (size == length || (size < length && type.oid == oid::kVarbit)) return value;
  if (explicit_cast) {
    std::string bits(value.string_value());
    bits.resize(length, '0');
    return Datum::String(bits);
  }
  if (type.oid == oid::kVarbit)
    return SqlStatus("22001", "bit string too long for type " + FormatType(type));
  return SqlStatus("22026", "bit string length " + std::to_string(size) + " does not match type " +
                                FormatType(type));
}

template <char kOp>
SqlStatus BitBinary(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  std::string bits(a[0].string_value());
  const std::string_view other = a[1].string_value();
  if (bits.size() != other.size()) {
    const std::string name = kOp == '&' ? "AND" : kOp == '|' ? "OR" : "XOR";
    return {"22026", "cannot " + name + " bit strings of different sizes"};
  }
  for (size_t i = 0; i < bits.size(); ++i) {
    const int x = static_cast<uint8_t>(bits[i]), y = static_cast<uint8_t>(other[i]);
    bits[i] = static_cast<char>('0' | (kOp == '&' ? x & y : kOp == '|' ? x | y : x ^ y));
  }
  *out = Datum::String(bits);
  return {};
}

template <int kLeft>
SqlStatus BitShift(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::string_view bits = a[0].string_value();
  const int64_t left = kLeft * a[1].int_value();
  const size_t count = std::min(static_cast<size_t>(std::abs(left)), bits.size());
  std::string result(left > 0 ? bits.substr(count) : bits.substr(0, bits.size() - count));
  *out = Datum::String(result.insert(left > 0 ? result.size() : 0, count, '0'));
  return {};
}

// Returns the bits at the positions [from, to), counted from 1, as far as there are any.
std::string_view BitRange(std::string_view bits, int64_t from, int64_t to) {
  from = std::clamp<int64_t>(from, 1, std::ssize(bits) + 1);
  return bits.substr(static_cast<size_t>(from - 1), static_cast<size_t>(std::max(to, from) - from));
}

SqlStatus NegativeBitLength() {
  return {"22011", "negative substring length not allowed"};
}

SqlStatus BitSubstring(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (n > 2 && a[2].int_value() < 0) return NegativeBitLength();
  const int64_t from = a[1].int_value();
  *out = Datum::String(
      BitRange(a[0].string_value(), from, n > 2 ? from + a[2].int_value() : INT64_MAX));
  return {};
}

SqlStatus BitOverlay(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const int64_t from = a[2].int_value();
  const int64_t to = from + (n > 3 ? a[3].int_value() : std::ssize(a[1].string_value()));
  if (from <= 0) return NegativeBitLength();
  if (to > INT32_MAX) return {"22003", "integer out of range"};
  std::string bits(BitRange(a[0].string_value(), 1, from));
  SQL_RETURN_IF_ERROR(AppendText(a[1].string_value(), &bits));
  SQL_RETURN_IF_ERROR(AppendText(BitRange(a[0].string_value(), to, INT64_MAX), &bits));
  *out = Datum::String(bits);
  return {};
}

// Implements get_bit, and with a third argument set_bit.
SqlStatus BitAt(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  std::string bits(a[0].string_value());
  const int64_t index = a[1].int_value();
  if (index < 0 || index >= std::ssize(bits)) {
    return {"2202E", "bit index " + std::to_string(index) + " out of valid range (0.." +
                         std::to_string(std::ssize(bits) - 1) + ")"};
  }
  char& bit = bits[static_cast<size_t>(index)];
  if (n == 2) {
    *out = Datum::Int(bit - '0');
    return {};
  }
  if (a[2].int_value() != 0 && a[2].int_value() != 1) return {"22023", "new bit must be 0 or 1"};
  bit = static_cast<char>('0' + a[2].int_value());
  *out = Datum::String(bits);
  return {};
}

// Takes the low bits, as many as the typmod says, and extends the sign beyond 64.
SqlStatus IntegerToBits(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  std::string bits;
  const int64_t length =
      a[1].int_value() < 1 || a[1].int_value() > kBitLengthMax ? 1 : a[1].int_value();
  for (int64_t bit = length - 1; bit >= 0; --bit) {
    bits += static_cast<char>('0' + (a[0].int_value() >> std::min<int64_t>(bit, 63) & 1));
  }
  *out = Datum::String(bits);
  return {};
}

SqlStatus BitsToInteger(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const bool wide = call.function.result == oid::kInt8;
  if (a[0].string_value().size() > (wide ? 64U : 32U)) {
    return {"22003", FormatType(call.function.result) + " out of range"};
  }
  uint64_t value = 0;
  for (const char bit : a[0].string_value()) value = value << 1 | static_cast<uint64_t>(bit & 1);
  *out = Datum::Int(wide ? static_cast<int64_t>(value) : static_cast<int32_t>(value));
  return {};
}

template <int64_t kBitsPerUnit>
SqlStatus BitLength(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = Datum::Int((std::ssize(a[0].string_value()) + kBitsPerUnit - 1) / kBitsPerUnit);
  return {};
}

void AddBitOperators(RegistryBuilder* b) {
  using namespace oid;
  b->Op("&", "bitand", {kBit, kBit}, kBit, BitBinary<'&'>);
  b->Op("|", "bitor", {kBit, kBit}, kBit, BitBinary<'|'>);
  b->Op("#", "bitxor", {kBit, kBit}, kBit, BitBinary<'#'>);
  b->Op("<<", "bitshiftleft", {kBit, kInt4}, kBit, BitShift<1>);
  b->Op(">>", "bitshiftright", {kBit, kInt4}, kBit, BitShift<-1>);
  b->Op(
      "~", "bitnot", {kBit}, kBit, SQL_BODY {
        std::string bits(a[0].string_value());
        for (char& bit : bits) bit ^= 1;
        *out = Datum::String(bits);
        return {};
      });
  b->Op(
      "||", "bitcat", {kVarbit, kVarbit}, kVarbit, SQL_BODY {
        std::string bits(a[0].string_value());
        SQL_RETURN_IF_ERROR(AppendText(a[1].string_value(), &bits));
        *out = Datum::String(bits);
        return {};
      });
}

}  // namespace

void RegisterBitStringTypes(TypeBuilder* builder) {
  for (TypeInfo* info : {&builder->Add(oid::kBit, oid::kBitArray, "bit"),
                         &builder->Add(oid::kVarbit, oid::kVarbitArray, "varbit", "bit varying")}) {
    info->category = TypeCategory::kBitString;
    info->preferred = info->oid == oid::kVarbit;
    info->input = BitInput;
    info->output = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
      out->append(value.string_value());
    };
    info->receive = BitReceive;
    info->send = BitSend;
    info->make_typmod = MakeBitTypmod;
    info->format_typmod = [](const TypeInfo& type, int32_t typmod) {
      return std::string(type.sql_name) + "(" + std::to_string(typmod) + ")";
    };
    info->apply_typmod = ApplyBitTypmod;
    info->compare = CompareByKind;
    info->operator_prefix = info->name;
  }
}

void RegisterBitStringFunctions(RegistryBuilder* b) {
  using namespace oid;
  AddBitOperators(b);
  b->Add("length", {kBit}, kInt4, BitLength<1>);
  b->Add("bit_length", {kBit}, kInt4, BitLength<1>);
  b->Add("octet_length", {kBit}, kInt4, BitLength<8>);
  b->Add("substring", {kBit, kInt4}, kBit, BitSubstring);
  b->Add("substring", {kBit, kInt4, kInt4}, kBit, BitSubstring);
  b->Add("overlay", {kBit, kBit, kInt4}, kBit, BitOverlay);
  b->Add("overlay", {kBit, kBit, kInt4, kInt4}, kBit, BitOverlay);
  b->Add("get_bit", {kBit, kInt4}, kInt4, BitAt);
  b->Add("set_bit", {kBit, kInt4, kInt4}, kBit, BitAt);
  b->Add(
      "bit_count", {kBit}, kInt8, SQL_BODY {
        const std::string_view bits = a[0].string_value();
        *out = Datum::Int(std::count(bits.begin(), bits.end(), '1'));
        return {};
      });
  b->Add(
      "position", {kBit, kBit}, kInt4, SQL_BODY {
        const std::string_view bits = a[0].string_value();
        *out =
            Datum::Int(bits.empty() ? 0 : static_cast<int64_t>(bits.find(a[1].string_value()) + 1));
        return {};
      });
  b->AddRelabel(kBit, kVarbit, CastContext::kImplicit);
  b->AddRelabel(kVarbit, kBit, CastContext::kImplicit);
  for (const TypeOid integer : {kInt4, kInt8}) {
    b->AddCast(integer, kBit, CastContext::kExplicit, IntegerToBits).args.push_back(kInt4);
    b->AddCast(kBit, integer, CastContext::kExplicit, BitsToInteger);
  }
}

}  // namespace borealis::sql
