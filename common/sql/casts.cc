// pg_cast: which conversions there are, in which contexts, and how each is done.
#include <cmath>

#include "common/sql/functions_internal.h"
#include "common/sql/numbers/small_numeric.h"
#include "common/sql/types/core_types.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

using namespace oid;
constexpr CastContext kI = CastContext::kImplicit, kA = CastContext::kAssignment,
                      kE = CastContext::kExplicit;

SqlStatus OutOfRange(TypeOid type) {
  return SqlStatus("22003", FormatType(type) + " out of range");
}

SqlStatus PutRanged(TypeOid type, int64_t v, Datum* out) {
  if ((type == kInt2 && v != static_cast<int16_t>(v)) ||
      (type == kInt4 && v != static_cast<int32_t>(v)) ||
      (type != kInt2 && type != kInt4 && type != kInt8 && (v < INT32_MIN || v > UINT32_MAX))) {
    return OutOfRange(type == kInt2 || type == kInt4 ? type : static_cast<TypeOid>(kOid));
  }
  *out = Datum::Int(type == kInt2 || type == kInt4 || type == kInt8
                        ? v
                        : static_cast<int64_t>(static_cast<uint32_t>(v)));
  return {};
}

SqlStatus IntToInt(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  int64_t v = a[0].int_value();
  const TypeOid from = call.function.args[0], to = call.function.result;
  // oid -> int4 keeps the bits.
  if (to == kInt4 && from != kInt2 && from != kInt8)
    v = static_cast<int32_t>(static_cast<uint32_t>(v));
  if (from == kInt8 && to != kInt2 && to != kInt4 && (v < 0 || v > UINT32_MAX)) {
    return SqlStatus("22003", "OID out of range");
  }
  return PutRanged(to, v, out);
}
SqlStatus IntToDouble(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const int64_t v = a[0].int_value();
  *out = Datum::Double(call.function.result == kFloat4 ? static_cast<double>(static_cast<float>(v))
                                                       : static_cast<double>(v));
  return {};
}
SqlStatus DoubleToInt(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const double v = std::nearbyint(a[0].double_value());
  if (!(v >= -9223372036854775808.0 && v < 9223372036854775808.0))
    return OutOfRange(call.function.result);
  return PutRanged(call.function.result, static_cast<int64_t>(v), out);
}
SqlStatus DoubleToFloat(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const double v = a[0].double_value();
  const float f = static_cast<float>(v);
  if (std::isinf(f) && !std::isinf(v)) return SqlStatus("22003", "value out of range: overflow");
  if (f == 0 && v != 0) return SqlStatus("22003", "value out of range: underflow");
  *out = Datum::Double(f);
  return {};
}
SqlStatus IntToNumeric(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = SmallNumeric{a[0].int_value(), 0}.ToDatum();
  return {};
}
SqlStatus NumericToInt(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(int64_t v, a[0].numeric_value().ToInt64(FormatType(call.function.result)));
  return PutRanged(call.function.result, v, out);
}
SqlStatus NumericToDouble(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Numeric v = a[0].numeric_value();
  const double d = v.ToDouble();
  const bool single = call.function.result == kFloat4;
  if (v.is_finite() && (std::isinf(d) || (single && std::isinf(static_cast<float>(d))))) {
    return SqlStatus("22003", "\"" + v.ToString() + "\" is out of range for type " +
                                  FormatType(call.function.result));
  }
  *out = Datum::Double(single ? static_cast<double>(static_cast<float>(d)) : d);
  return {};
}
SqlStatus DoubleToNumeric(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(Numeric v, Numeric::FromDouble(a[0].double_value(),
                                                      call.function.args[0] == kFloat4 ? 6 : 15));
  *out = Datum::Of(v);
  return {};
}
SqlStatus TrimBlanks(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  std::string_view s = a[0].string_value();
  while (!s.empty() && s.back() == ' ') s.remove_suffix(1);
  *out = Datum::String(s);
  return {};
}
SqlStatus TruncateName(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const bool padded = call.function.args[0] == kBpchar && call.function.result == kName;
  const std::string_view text = padded ? TrimPadding(a[0].string_value()) : a[0].string_value();
  SQL_ASSIGN_OR_RETURN(*out, TextInput({call.function.result, -1}, text));
  return {};
}
SqlStatus ByteToText(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = Datum::String(ToText({kChar, -1}, a[0]));
  return {};
}
SqlStatus ByteToInt(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = Datum::Int(a[0].string_value().empty() ? 0 : static_cast<int8_t>(a[0].string_value()[0]));
  return {};
}
SqlStatus IntToByte(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].int_value() < INT8_MIN || a[0].int_value() > INT8_MAX) return OutOfRange(kChar);
  const auto byte = static_cast<char>(a[0].int_value());
  *out = Datum::String({&byte, byte == 0 ? 0u : 1u});
  return {};
}
SqlStatus BoolToText(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = Datum::String(a[0].bool_value() ? "true" : "false");
  return {};
}
SqlStatus BoolToInt(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = Datum::Int(a[0].bool_value() ? 1 : 0);
  return {};
}
SqlStatus IntToBool(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = Datum::Bool(a[0].int_value() != 0);
  return {};
}
SqlStatus VectorToArray(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const ArrayValue& vector = a[0].array_value();
  const auto length = static_cast<int32_t>(vector.elements.size());
  *out = Datum::Array(vector.element, vector.elements, {ArrayDimension{length, 0}});
  return {};
}
SqlStatus TextToRegclass(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(*out, TextInput({kRegclass, -1}, a[0].string_value(), IoOf(call.context)));
  return {};
}

struct Planned {
  TypeOid from, to;
  CastContext context;
  FunctionBody body;  // null: the same bits
};

constexpr Planned kPlanned[] = {
    {kInt2, kInt4, kI, nullptr},
    {kInt2, kInt8, kI, nullptr},
    {kInt4, kInt8, kI, nullptr},
    {kInt4, kInt2, kA, IntToInt},
    {kInt8, kInt2, kA, IntToInt},
    {kInt8, kInt4, kA, IntToInt},
    {kInt2, kFloat4, kI, IntToDouble},
    {kInt4, kFloat4, kI, IntToDouble},
    {kInt8, kFloat4, kI, IntToDouble},
    {kInt2, kFloat8, kI, IntToDouble},
    {kInt4, kFloat8, kI, IntToDouble},
    {kInt8, kFloat8, kI, IntToDouble},
    {kInt2, kNumeric, kI, IntToNumeric},
    {kInt4, kNumeric, kI, IntToNumeric},
    {kInt8, kNumeric, kI, IntToNumeric},
    {kFloat4, kFloat8, kI, nullptr},
    {kFloat8, kFloat4, kA, DoubleToFloat},
    {kFloat4, kInt2, kA, DoubleToInt},
    {kFloat4, kInt4, kA, DoubleToInt},
    {kFloat4, kInt8, kA, DoubleToInt},
    {kFloat8, kInt2, kA, DoubleToInt},
    {kFloat8, kInt4, kA, DoubleToInt},
    {kFloat8, kInt8, kA, DoubleToInt},
    {kFloat4, kNumeric, kA, DoubleToNumeric},
    {kFloat8, kNumeric, kA, DoubleToNumeric},
    {kNumeric, kInt2, kA, NumericToInt},
    {kNumeric, kInt4, kA, NumericToInt},
    {kNumeric, kInt8, kA, NumericToInt},
    {kNumeric, kFloat4, kI, NumericToDouble},
    {kNumeric, kFloat8, kI, NumericToDouble},
    {kInt2, kOid, kI, IntToInt},
    {kInt4, kOid, kI, IntToInt},
    {kInt8, kOid, kI, IntToInt},
    {kOid, kInt4, kA, IntToInt},
    {kOid, kInt8, kA, nullptr},
    {kText, kRegclass, kI, TextToRegclass},
    {kVarchar, kRegclass, kI, TextToRegclass},
    {kText, kVarchar, kI, nullptr},
    {kVarchar, kText, kI, nullptr},
    {kText, kBpchar, kI, nullptr},
    {kVarchar, kBpchar, kI, nullptr},
    {kBpchar, kText, kI, TrimBlanks},
    {kBpchar, kVarchar, kI, TrimBlanks},
    {kName, kText, kI, nullptr},
    {kName, kVarchar, kA, nullptr},
    {kName, kBpchar, kA, nullptr},
    {kText, kName, kI, TruncateName},
    {kVarchar, kName, kI, TruncateName},
    {kBpchar, kName, kI, TruncateName},
    {kChar, kText, kI, ByteToText},
    {kText, kChar, kA, TruncateName},
    {kVarchar, kChar, kA, TruncateName},
    {kBpchar, kChar, kA, TruncateName},
    {kPgNodeTree, kText, kI, nullptr},
    {kXid8, kXid, kE, IntToInt},
    {kOidVector, kOidArray, kI, VectorToArray},
    {kInt2Vector, kInt2Array, kI, VectorToArray},
    {kBool, kText, kA, BoolToText},
    {kBool, kVarchar, kA, BoolToText},
    {kBool, kBpchar, kA, BoolToText},
    {kBool, kInt4, kE, BoolToInt},
    {kInt4, kBool, kE, IntToBool},
    {kChar, kInt4, kE, ByteToInt},
    {kInt4, kChar, kE, IntToByte},
    {kChar, kVarchar, kA, ByteToText},
    {kChar, kBpchar, kA, ByteToText},
    {kRegproc, kRegprocedure, kI, nullptr},
    {kRegprocedure, kRegproc, kI, nullptr},
    {kRegoper, kRegoperator, kI, nullptr},
    {kRegoperator, kRegoper, kI, nullptr},
};

}  // namespace

void RegisterCoreCasts(RegistryBuilder* b) {
  for (const Planned& cast : kPlanned) {
    if (cast.body == nullptr) {
      b->AddRelabel(cast.from, cast.to, cast.context);
      continue;
    }
    Function& f = b->AddCast(cast.from, cast.to, cast.context, cast.body);
    if (cast.body == TextToRegclass) f.volatility = Volatility::kStable;
  }
  for (const TypeInfo& type : AllTypes()) {
    if (!type.name.starts_with("reg")) continue;
    b->AddRelabel(kOid, type.oid, kI);
    b->AddRelabel(type.oid, kOid, kI);
    b->AddRelabel(type.oid, kInt8, kA);
    b->AddCast(type.oid, kInt4, kA, IntToInt);
    for (TypeOid integer : {kInt2, kInt4, kInt8}) b->AddCast(integer, type.oid, kI, IntToInt);
  }
}

Cast FindCast(TypeOid from, TypeOid to, CastContext context) {
  return FindScalarCast({from, -1}, {to, -1}, context);
}

Cast FindScalarCast(const Type& from, const Type& to, CastContext context) {
  if (from.oid == to.oid) return {CastMethod::kRelabel, nullptr};
  if (const CastEntry* entry = FindCastEntry(from.oid, to.oid)) {
    return entry->context <= context ? entry->cast : Cast{};
  }
  // A user-defined range is held like the multirange that it is the one member of.
  if (const TypeDefinition* range = from.definition.get();
      range != nullptr && range->type_type == 'r' && range->partner->oid == to.oid) {
    return context >= kE ? Cast{CastMethod::kRelabel, nullptr} : Cast{};
  }
  // Conversions through text: to a string type by assignment, from one only explicitly.
  const TypeInfo *source = FindType(from), *target = FindType(to);
  if (source == nullptr || target == nullptr || target->input == nullptr) return {};
  if ((target->category == TypeCategory::kString && context >= kA) ||
      (source->category == TypeCategory::kString && context >= kE)) {
    return {CastMethod::kIo, nullptr};
  }
  return {};
}

bool CanCoerce(const Type& from, const Type& to, CastContext context) {
  if (from.oid == oid::kUnknown || from.oid == to.oid || to.oid == oid::kAny) return true;
  const Type &source = BaseType(from), &target = BaseType(to);
  if (FindScalarCast(source, target, context).method != CastMethod::kNone) return true;
  if (IsRecordType(source) && IsRecordType(target)) {
    return source.oid == oid::kRecord || target.oid == oid::kRecord;
  }
  return IsArrayType(source) && IsArrayType(target) && target.oid != oid::kInt2Vector &&
         target.oid != oid::kOidVector &&
         CanCoerce(ElementType(source), ElementType(target), context);
}

bool CanCoerce(TypeOid from, TypeOid to, CastContext context) {
  return CanCoerce(Type{from, -1}, Type{to, -1}, context);
}

}  // namespace borealis::sql
