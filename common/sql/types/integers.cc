// The types boolean, smallint, integer, bigint, oid, xid, cid and xid8.
#include <charconv>

#include "common/sql/types/core_types.h"

namespace borealis::sql {
namespace {

SqlResult<Datum> IntInput(std::string_view text, int64_t low, int64_t high, std::string_view type) {
  std::string_view t = TrimInputSpace(text);
  const char* begin = t.data();
  const char* end = t.data() + t.size();
  if (begin != end && *begin == '+' && end - begin > 1 && begin[1] != '-') ++begin;
  int64_t v = 0;
  const auto [rest, error] = std::from_chars(begin, end, v);
  if (error == std::errc::invalid_argument || rest != end) return InvalidInput(type, text);
  if (error == std::errc::result_out_of_range || v < low || v > high) {
    return SqlStatus("22003", "value \"" + std::string(text) + "\" is out of range for type " +
                                  std::string(type));
  }
  return Datum::Int(v);
}

SqlResult<Datum> BoolInput(const Type&, std::string_view text, const IoContext&) {
  const std::string_view t = TrimInputSpace(text);
  const auto prefix = [&](std::string_view word, size_t least) {
    return t.size() >= least && t.size() <= word.size() && EqualsWord(t, word.substr(0, t.size()));
  };
  if (prefix("true", 1) || prefix("yes", 1) || prefix("on", 2) || t == "1")
    return Datum::Bool(true);
  if (prefix("false", 1) || prefix("no", 1) || prefix("off", 2) || t == "0")
    return Datum::Bool(false);
  return InvalidInput("boolean", text);
}

SqlResult<Datum> ReadInteger(const Type& type, std::string_view text, const IoContext&) {
  switch (type.oid) {
    case oid::kInt2:
      return IntInput(text, INT16_MIN, INT16_MAX, "smallint");
    case oid::kInt4:
      return IntInput(text, INT32_MIN, INT32_MAX, "integer");
    case oid::kInt8:
      return IntInput(text, INT64_MIN, INT64_MAX, "bigint");
    case oid::kXid8:
      return IntInput(text, 0, INT64_MAX, "xid8");
    case oid::kOid:
      return ReadOid(text);
    default:
      return IntInput(text, 0, UINT32_MAX, FindType(type)->name);
  }
}

void WriteInteger(const Type&, const Datum& value, std::string* out, const IoContext&) {
  char buffer[24];
  out->append(buffer, std::to_chars(buffer, buffer + sizeof(buffer), value.int_value()).ptr);
}

SqlResult<Datum> ReceiveInteger(const Type& type, std::string_view bytes, const IoContext&) {
  const auto length = static_cast<size_t>(FindType(type)->length);
  if (bytes.size() != length) return WrongBinaryLength(bytes.size(), length);
  const bool is_signed = type.oid == oid::kInt2 || type.oid == oid::kInt4 || type.oid == oid::kDate;
  return Datum::Int(ReadBigEndian(bytes, is_signed));
}

SqlStatus SendInteger(const Type& type, const Datum& value, std::string* out, const IoContext&) {
  AppendBigEndian(static_cast<uint64_t>(value.int_value()), FindType(type)->length, out);
  return {};
}

void DefineAsBoolean(TypeInfo* type) {
  DefineAsInteger(type, 1, TypeCategory::kBoolean);
  type->kind = DatumKind::kBool;
  type->preferred = true;
  type->input = BoolInput;
  type->output = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    *out += value.bool_value() ? 't' : 'f';
  };
  type->receive = [](const Type&, std::string_view bytes, const IoContext&) -> SqlResult<Datum> {
    if (bytes.size() != 1) return WrongBinaryLength(bytes.size(), 1);
    return Datum::Bool(bytes[0] != 0);
  };
  type->send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    *out += static_cast<char>(value.bool_value());
    return SqlStatus();
  };
}

}  // namespace

SqlResult<Datum> ReadOid(std::string_view text) {
  SQL_ASSIGN_OR_RETURN(const Datum value, IntInput(text, INT32_MIN, UINT32_MAX, "oid"));
  return Datum::Int(static_cast<uint32_t>(value.int_value()));
}

void DefineAsInteger(TypeInfo* type, int16_t length, TypeCategory category) {
  type->length = length;
  type->category = category;
  type->kind = DatumKind::kInt;
  type->align = length == 8 ? 'd' : length == 4 ? 'i' : length == 2 ? 's' : 'c';
  type->by_value = true;
  type->input = ReadInteger;
  type->output = WriteInteger;
  type->receive = ReceiveInteger;
  type->send = SendInteger;
  type->compare = CompareByKind;
  type->operator_prefix = type->name;
}

void RegisterCoreIntegerTypes(TypeBuilder* b) {
  constexpr TypeCategory kNumber = TypeCategory::kNumeric, kOther = TypeCategory::kUser;
  DefineAsBoolean(&b->Add(oid::kBool, oid::kBoolArray, "bool", "boolean"));
  DefineAsInteger(&b->Add(oid::kInt2, oid::kInt2Array, "int2", "smallint"), 2, kNumber);
  DefineAsInteger(&b->Add(oid::kInt4, oid::kInt4Array, "int4", "integer"), 4, kNumber);
  DefineAsInteger(&b->Add(oid::kInt8, oid::kInt8Array, "int8", "bigint"), 8, kNumber);
  DefineAsInteger(&b->Add(oid::kOid, oid::kOidArray, "oid"), 4, kNumber);
  b->types.back().preferred = true;
  DefineAsInteger(&b->Add(oid::kXid, 1011, "xid"), 4, kOther);
  DefineAsInteger(&b->Add(oid::kCid, 1012, "cid"), 4, kOther);
  DefineAsInteger(&b->Add(oid::kXid8, 271, "xid8"), 8, kOther);
}

}  // namespace borealis::sql
