// Date/time input and output with the default settings.
#include "common/sql/io_time.h"

#include "common/sql/datetime/output.h"

namespace borealis::sql {

SqlResult<Datum> DateTimeInput(Type type, std::string_view text, int64_t now_micros) {
  IoContext io;
  io.now_micros = now_micros;
  return TextInput(type, text, io);
}

SqlResult<Datum> TimeInput(std::string_view text) {
  return TextInput({oid::kTime, -1}, text);
}

SqlResult<Datum> IntervalInput(std::string_view text, int32_t typmod) {
  return TextInput({oid::kInterval, typmod}, text);
}

SqlResult<Datum> FitInterval(int32_t typmod, Interval value) {
  return ApplyTypmod({oid::kInterval, typmod}, IntervalDatum(value), true);
}

void DateTimeOutput(TypeOid type, int64_t value, std::string* out) {
  TextOutput({type, -1}, Datum::Int(value), out);
}

SqlResult<int64_t> RoundTimestamp(int64_t timestamp, int32_t precision) {
  SQL_ASSIGN_OR_RETURN(const Datum rounded,
                       ApplyTypmod({oid::kTimestamp, precision}, Datum::Int(timestamp), true));
  return rounded.int_value();
}

void IntervalOutput(const Interval& value, bool iso, std::string* out) {
  datetime::AppendInterval(value, iso ? IntervalStyle::kIso8601 : IntervalStyle::kPostgres, out);
}

}  // namespace borealis::sql
