// Operators and mathematical functions of smallint, integer and bigint. Bodies compute in 128 bits
// and check the result against the range of the function's result type.
#include <numeric>

#include "common/sql/functions_internal.h"

namespace borealis::sql {
namespace {

using WideInt = __int128;

int IntegerBits(TypeOid type) {
  return type == oid::kInt2 ? 16 : type == oid::kInt4 ? 32 : 64;
}

SqlStatus PutInteger(const CallInfo& call, WideInt value, Datum* out) {
  const WideInt high = value >> (IntegerBits(call.function.result) - 1);
  if (high != 0 && high != -1) return {"22003", FormatType(call.function.result) + " out of range"};
  *out = Datum::Int(static_cast<int64_t>(value));
  return {};
}

uint64_t MagnitudeOf(const Datum& value) {
  const auto bits = static_cast<uint64_t>(value.int_value());
  return value.int_value() < 0 ? 0 - bits : bits;
}

template <char kOp>
SqlStatus IntegerBinary(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const int64_t x = a[0].int_value(), y = a[1].int_value();
  if constexpr (kOp == '+') return PutInteger(call, WideInt{x} + y, out);
  if constexpr (kOp == '-') return PutInteger(call, WideInt{x} - y, out);
  if constexpr (kOp == '*') return PutInteger(call, WideInt{x} * y, out);
  if constexpr (kOp == '&') return PutInteger(call, x & y, out);
  if constexpr (kOp == '|') return PutInteger(call, x | y, out);
  if constexpr (kOp == '#') return PutInteger(call, x ^ y, out);
  if (y == 0) return {"22012", "division by zero"};
  if (y == -1) return PutInteger(call, kOp == '/' ? -WideInt{x} : 0, out);  // INT64_MIN / -1 traps
  return PutInteger(call, kOp == '/' ? x / y : x % y, out);
}

// As in C on x86: the count wraps around, a smallint shifts as an integer, and high bits are lost.
template <bool kLeft>
SqlStatus IntegerShift(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const int bits = IntegerBits(call.function.result);
  const int64_t x = a[0].int_value(), count = a[1].int_value() & (bits == 64 ? 63 : 31);
  const auto top_aligned = static_cast<int64_t>(static_cast<uint64_t>(x) << count << (64 - bits));
  *out = Datum::Int(kLeft ? top_aligned >> (64 - bits) : x >> count);
  return {};
}

SqlStatus IntegerAbs(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return PutInteger(call, MagnitudeOf(a[0]), out);
}

void AddIntegerArithmetic(TypeOid left, TypeOid right, RegistryBuilder* b) {
  const TypeOid result = IntegerBits(left) > IntegerBits(right) ? left : right;
  std::string stem = "int" + std::to_string(IntegerBits(left) / 8);
  if (left != right) stem += std::to_string(IntegerBits(right) / 8);
  const auto fast = [&](FastOp int4, FastOp int8) {
    return result == oid::kInt4 ? int4 : result == oid::kInt8 ? int8 : kFastNone;
  };
  b->Op("+", b->Intern(stem + "pl"), {left, right}, result, IntegerBinary<'+'>,
        fast(kFastInt4Add, kFastInt8Add));
  b->Op("-", b->Intern(stem + "mi"), {left, right}, result, IntegerBinary<'-'>,
        fast(kFastInt4Sub, kFastInt8Sub));
  b->Op("*", b->Intern(stem + "mul"), {left, right}, result, IntegerBinary<'*'>,
        fast(kFastInt4Mul, kFastInt8Mul));
  b->Op("/", b->Intern(stem + "div"), {left, right}, result, IntegerBinary<'/'>, kFastIntDiv);
}

void AddIntegerFunctions(TypeOid t, RegistryBuilder* b) {
  const auto name = [&](const char* suffix) {
    return b->Intern("int" + std::to_string(IntegerBits(t) / 8) + suffix);
  };
  b->Op("%", name("mod"), {t, t}, t, IntegerBinary<'%'>, kFastIntMod);
  b->Add("mod", {t, t}, t, IntegerBinary<'%'>);
  b->Op("&", name("and"), {t, t}, t, IntegerBinary<'&'>);
  b->Op("|", name("or"), {t, t}, t, IntegerBinary<'|'>);
  b->Op("#", name("xor"), {t, t}, t, IntegerBinary<'#'>);
  b->Op("<<", name("shl"), {t, oid::kInt4}, t, IntegerShift<true>);
  b->Op(">>", name("shr"), {t, oid::kInt4}, t, IntegerShift<false>);
  b->Op(
      "-", name("um"), {t}, t,
      SQL_BODY { return PutInteger(call, -WideInt{a[0].int_value()}, out); });
  b->Op(
      "+", name("up"), {t}, t, SQL_BODY { return PutInteger(call, a[0].int_value(), out); });
  b->Op(
      "~", name("not"), {t}, t, SQL_BODY { return PutInteger(call, ~a[0].int_value(), out); });
  b->Op("@", name("abs"), {t}, t, IntegerAbs);
  b->Add("abs", {t}, t, IntegerAbs);
  if (t == oid::kInt2) return;
  b->Add(
      "gcd", {t, t}, t,
      SQL_BODY { return PutInteger(call, std::gcd(MagnitudeOf(a[0]), MagnitudeOf(a[1])), out); });
  b->Add(
      "lcm", {t, t}, t, SQL_BODY {
        const uint64_t x = MagnitudeOf(a[0]), y = MagnitudeOf(a[1]);
        return PutInteger(call, x == 0 ? 0 : WideInt{x / std::gcd(x, y)} * y, out);
      });
}

}  // namespace

void RegisterIntegerArithmetic(RegistryBuilder* builder) {
  for (const TypeOid left : {oid::kInt2, oid::kInt4, oid::kInt8}) {
    for (const TypeOid right : {oid::kInt2, oid::kInt4, oid::kInt8}) {
      AddIntegerArithmetic(left, right, builder);
    }
    AddIntegerFunctions(left, builder);
  }
}

}  // namespace borealis::sql
