// The types real, double precision and numeric.
#include <algorithm>
#include <bit>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>

#include "common/sql/numbers/small_numeric.h"
#include "common/sql/numeric.h"
#include "common/sql/types/core_types.h"

namespace borealis::sql {
namespace {

SqlResult<Datum> FloatInput(std::string_view text, bool single) {
  const char* name = single ? "real" : "double precision";
  const std::string t(TrimInputSpace(text));
  if (t.empty() || t.find_first_of("xX(") != std::string::npos) {
    return InvalidInput(name, text);
  }
  char* end = nullptr;
  errno = 0;
  double v = std::strtod(t.c_str(), &end);
  if (*end != '\0') return InvalidInput(name, text);
  const bool word = t.find_first_of("inIN") != std::string::npos;
  if (single && !word) {
    errno = 0;
    v = std::strtof(t.c_str(), &end);
  }
  if (errno == ERANGE && (std::isinf(v) || v == 0)) {
    return SqlStatus("22003", "\"" + t + "\" is out of range for type " + name);
  }
  return Datum::Double(v);
}

void FloatOutput(double v, bool single, int extra_digits, std::string* out) {
  if (std::isnan(v)) {
    *out += "NaN";
    return;
  }
  if (std::isinf(v)) {
    *out += v < 0 ? "-Infinity" : "Infinity";
    return;
  }
  char buffer[400];
  if (extra_digits <= 0) {
    const int digits = std::max(1, (single ? 6 : 15) + extra_digits);
    std::snprintf(buffer, sizeof(buffer), "%.*g", digits, v);
    *out += buffer;
    return;
  }
  // Shortest digits that read back the same; fixed notation for exponents -4 .. 14 (5 for real), as
  // PostgreSQL.
  const auto format =
      single ? std::to_chars(buffer, buffer + sizeof(buffer), static_cast<float>(v),
                             std::chars_format::scientific)
             : std::to_chars(buffer, buffer + sizeof(buffer), v, std::chars_format::scientific);
  const std::string_view text(buffer, static_cast<size_t>(format.ptr - buffer));
  const size_t e = text.rfind('e');
  const int exponent = std::atoi(std::string(text.substr(e + 1)).c_str());
  if (v != 0 && (exponent < -4 || exponent >= (single ? 6 : 15))) {
    *out += text;
    return;
  }
  const auto fixed =
      single ? std::to_chars(buffer, buffer + sizeof(buffer), static_cast<float>(v),
                             std::chars_format::fixed)
             : std::to_chars(buffer, buffer + sizeof(buffer), v, std::chars_format::fixed);
  out->append(buffer, static_cast<size_t>(fixed.ptr - buffer));
}

void DefineAsFloat(TypeInfo* info, int16_t length) {
  DefineAsInteger(info, length, TypeCategory::kNumeric);
  info->kind = DatumKind::kDouble;
  info->preferred = length == 8;
  info->input = [](const Type& type, std::string_view text, const IoContext&) {
    return FloatInput(text, type.oid == oid::kFloat4);
  };
  info->output = [](const Type& type, const Datum& value, std::string* out, const IoContext& io) {
    FloatOutput(value.double_value(), type.oid == oid::kFloat4, io.extra_float_digits, out);
  };
  info->receive = [](const Type& type, ByteView bytes, const IoContext&) -> SqlResult<Datum> {
    const size_t expected = type.oid == oid::kFloat4 ? 4 : 8;
    if (bytes.size() != expected) return WrongBinaryLength(bytes.size(), expected);
    return Datum::Double(expected == 4 ? std::bit_cast<float>(GetU32BE(bytes.data()))
                                       : std::bit_cast<double>(GetU64BE(bytes.data())));
  };
  info->send = [](const Type& type, const Datum& value, std::string* out, const IoContext&) {
    if (type.oid == oid::kFloat4) {
      PutU32BE(out, std::bit_cast<uint32_t>(static_cast<float>(value.double_value())));
    } else {
      PutU64BE(out, std::bit_cast<uint64_t>(value.double_value()));
    }
    return SqlStatus();
  };
}

SqlResult<int32_t> MakeNumericTypmod(const TypeInfo&, std::span<const int32_t> modifiers) {
  if (modifiers.size() > 2) return SqlStatus("22023", "invalid NUMERIC type modifier");
  const int32_t precision = modifiers[0], scale = modifiers.size() > 1 ? modifiers[1] : 0;
  if (precision < 1 || precision > 1000) {
    return SqlStatus(
        "22023", "NUMERIC precision " + std::to_string(precision) + " must be between 1 and 1000");
  }
  if (scale < -1000 || scale > 1000) {
    return SqlStatus("22023",
                     "NUMERIC scale " + std::to_string(scale) + " must be between -1000 and 1000");
  }
  return ((precision << 16) | (scale & 0x7ff)) + 4;
}

SqlResult<Datum> NumericDatum(SqlResult<Numeric> number) {
  if (!number.ok()) return std::move(number.status());
  return Datum::Of(*number);
}

void DefineAsNumeric(TypeInfo* info) {
  info->category = TypeCategory::kNumeric;
  info->kind = DatumKind::kNumeric;
  info->compare = CompareByKind;
  info->input = [](const Type&, std::string_view text, const IoContext&) {
    return NumericDatum(Numeric::Parse(text));
  };
  info->output = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    if (const auto small = SmallNumeric::Of(value)) return small->AppendText(out);
    *out += value.numeric_value().ToString();
  };
  info->receive = [](const Type&, std::string_view bytes, const IoContext&) {
    return NumericDatum(Numeric::Receive(bytes));
  };
  info->send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    value.numeric_value().SendTo(out);
    return SqlStatus();
  };
  info->make_typmod = MakeNumericTypmod;
  info->format_typmod = [](const TypeInfo&, int32_t typmod) {
    return "numeric(" + std::to_string(TypmodPrecision(typmod)) + "," +
           std::to_string(TypmodScale(typmod)) + ")";
  };
  // NOLINTNEXTLINE(performance-unnecessary-value-param): TypeInfo fixes the signature.
  info->apply_typmod = [](const Type& type, Datum value, bool) -> SqlResult<Datum> {
    std::optional<SmallNumeric> small = type.typmod < 4 ? std::nullopt : SmallNumeric::Of(value);
    if (small) small = small->Fitted(TypmodPrecision(type.typmod), TypmodScale(type.typmod));
    if (small) return small->ToDatum();
    return NumericDatum(value.numeric_value().ApplyTypmod(type.typmod));
  };
}

}  // namespace

void RegisterCoreFractionTypes(TypeBuilder* b) {
  DefineAsFloat(&b->Add(oid::kFloat4, oid::kFloat4Array, "float4", "real"), 4);
  DefineAsFloat(&b->Add(oid::kFloat8, oid::kFloat8Array, "float8", "double precision"), 8);
  DefineAsNumeric(&b->Add(oid::kNumeric, oid::kNumericArray, "numeric"));
}

}  // namespace borealis::sql
