// Registers to_char() of numbers.
#include "common/sql/functions_internal.h"

namespace borealis::sql {
namespace {

using namespace oid;

SqlStatus CheckFormat(std::string_view format) {
  constexpr size_t kFormatBytesMax = 64 << 10;  // nothing else is done on this writer meanwhile
  if (format.size() <= kFormatBytesMax) return {};
  return SqlStatus("54000", "a format of to_char() has at most 65536 bytes");
}

}  // namespace

void AddTimes(RegistryBuilder* b) {
  for (TypeOid t : {kInt4, kInt8, kNumeric}) {
    b->Add(
        "to_char", {t, kText}, kText, SQL_BODY {
          const TypeOid type = call.function.args[0];
          const std::string_view format = a[1].string_value();
          SQL_RETURN_IF_ERROR(CheckFormat(format));
          // PostgreSQL makes an int4's exponent by way of a double: ties go to the even digit.
          const bool exponent =
              format.find("EEEE") < format.size() || format.find("eeee") < format.size();
          SQL_ASSIGN_OR_RETURN(
              std::string s,
              type == kInt4 && exponent
                  ? FormatNumber(static_cast<double>(a[0].int_value()), 15, format)
                  : FormatNumber(type == kNumeric ? a[0].numeric_value()
                                                  : Numeric::FromInt(a[0].int_value()),
                                 format));
          *out = Datum::String(s);
          return {};
        });
  }
  for (TypeOid t : {kFloat4, kFloat8}) {
    b->Add(
        "to_char", {t, kText}, kText, SQL_BODY {
          const int digits = call.function.args[0] == kFloat4 ? 6 : 15;
          SQL_RETURN_IF_ERROR(CheckFormat(a[1].string_value()));
          SQL_ASSIGN_OR_RETURN(std::string s,
                               FormatNumber(a[0].double_value(), digits, a[1].string_value()));
          *out = Datum::String(s);
          return {};
        });
  }
}

}  // namespace borealis::sql
