// Arithmetic on dates, times and intervals: operators, age(), justify_*(), OVERLAPS and series.
#include <cmath>

#include "common/sql/datetime/bodies.h"

namespace borealis::sql::datetime {
namespace {

// Adds an interval to a value of any of the other types. A date becomes a timestamp, and a time of
// day wraps around.
SqlStatus Advance(TypeOid type, const Datum& value, const Interval& by, const EvalContext& context,
                  Datum* out) {
  const auto wrap = [&](int64_t time) {
    return FloorMod(time + by.micros % kMicrosPerDay, kMicrosPerDay);
  };
  if (type == oid::kTime) return Yield(wrap(value.int_value()), out);
  if (type == oid::kTimetz) {
    const ZonedTime time = ToZonedTime(value);
    return Yield(ZonedTime{wrap(time.time), time.offset}, out);
  }
  int64_t start = value.int_value();
  if (type == oid::kDate) {
    SQL_ASSIGN_OR_RETURN(start, DateToTimestamp(start));
  }
  return Yield(AddIntervalInZone(start, by, ZoneFor(type, context)), out);
}

template <size_t value>
SqlStatus PlusInterval(CallInfo& call, const Datum* a, size_t, Datum* out) {
  return Advance(call.function.args[value], a[value], ToInterval(a[1 - value]), call.context, out);
}

SqlStatus MinusInterval(CallInfo& call, const Datum* a, size_t, Datum* out) {
  Interval by = ToInterval(a[1]);
  if (!Negate(&by)) return TimestampOutOfRange();
  return Advance(call.function.args[0], a[0], by, call.context, out);
}

SqlResult<int64_t> AddDays(int64_t date, int64_t days) {
  if (IsInfiniteDate(date)) return date;
  if (date + days < kDateMin || date + days > kDateMax) {
    return SqlStatus("22008", "date out of range");
  }
  return date + days;
}

// Joins a date and a time or timetz.
template <size_t date>
SqlStatus DatePlusTime(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const int64_t midnight, DateToTimestamp(a[date].int_value()));
  if (IsInfinite(midnight)) return Yield(midnight, out);
  const Datum& time = a[1 - date];
  if (call.function.args[1 - date] == oid::kTimetz) {
    return Yield(FiniteTimestamp(midnight + ToZonedTime(time).utc()), out);
  }
  return Yield(ToInstant(midnight + time.int_value(), ZoneFor(call.function.result, call.context)),
               out);
}

void AddDateOperators(RegistryBuilder* b) {
  b->Op(
      "+", "date_pli", {oid::kDate, oid::kInt4}, oid::kDate,
      SQL_BODY { return Yield(AddDays(a[0].int_value(), a[1].int_value()), out); });
  b->Op(
      "+", "integer_pl_date", {oid::kInt4, oid::kDate}, oid::kDate,
      SQL_BODY { return Yield(AddDays(a[1].int_value(), a[0].int_value()), out); });
  b->Op(
      "-", "date_mii", {oid::kDate, oid::kInt4}, oid::kDate,
      SQL_BODY { return Yield(AddDays(a[0].int_value(), -a[1].int_value()), out); });
  b->Op(
      "-", "date_mi", {oid::kDate, oid::kDate}, oid::kInt4, SQL_BODY {
        if (IsInfiniteDate(a[0].int_value()) || IsInfiniteDate(a[1].int_value())) {
          return SqlStatus("22008", "cannot subtract infinite dates");
        }
        return Yield(a[0].int_value() - a[1].int_value(), out);
      });
  b->Op("+", "datetime_pl", {oid::kDate, oid::kTime}, oid::kTimestamp, DatePlusTime<0>);
  b->Op("+", "timedate_pl", {oid::kTime, oid::kDate}, oid::kTimestamp, DatePlusTime<1>);
  b->Op("+", "datetimetz_pl", {oid::kDate, oid::kTimetz}, oid::kTimestamptz, DatePlusTime<0>);
  b->Op("+", "timetzdate_pl", {oid::kTimetz, oid::kDate}, oid::kTimestamptz, DatePlusTime<1>);
  b->Add("timestamp", {oid::kDate, oid::kTime}, oid::kTimestamp, DatePlusTime<0>);
  b->Stable("timestamptz", {oid::kDate, oid::kTime}, oid::kTimestamptz, DatePlusTime<0>);
  b->Add("timestamptz", {oid::kDate, oid::kTimetz}, oid::kTimestamptz, DatePlusTime<0>);
}

// An interval whose fields have room to overflow while amounts move between them.
struct WideInterval {
  explicit WideInterval(const Interval& v) : micros(v.micros), days(v.days), months(v.months) {}

  // Moves whole multiples of `size` from *low to *high.
  static void Carry(int64_t size, int64_t* high, int64_t* low) {
    *high += *low / size;
    *low %= size;
  }
  // Moves one unit of *high to *low if `rest`, which is all below *high, has the other sign.
  static void Borrow(int64_t size, int64_t rest, int64_t* high, int64_t* low) {
    const int64_t step = *high > 0 && rest < 0 ? 1 : *high < 0 && rest > 0 ? -1 : 0;
    *high -= step;
    *low += step * size;
  }

  int64_t micros, days, months;
};

template <bool hours, bool days>
SqlStatus Justify(CallInfo&, const Datum* a, size_t, Datum* out) {
  WideInterval v(ToInterval(a[0]));
  if (hours) WideInterval::Carry(kMicrosPerDay, &v.days, &v.micros);
  if (days) {
    WideInterval::Carry(kDaysPerMonth, &v.months, &v.days);
    const int64_t rest = hours && v.days == 0 ? v.micros : v.days;
    WideInterval::Borrow(kDaysPerMonth, rest, &v.months, &v.days);
  }
  if (hours) WideInterval::Borrow(kMicrosPerDay, v.micros, &v.days, &v.micros);
  return Yield(MakeInterval(v.micros, v.days, v.months), out);
}

SqlResult<Interval> CombineIntervals(const Interval& x, int64_t sign, const Interval& y) {
  return MakeInterval(x.micros + static_cast<__int128>(y.micros) * sign, x.days + y.days * sign,
                      x.months + y.months * sign);
}

// Builds an interval from scaled fields. What is left of a month spills to days, and that of a day
// to the time; both are rounded first, as 0.2 * 30 is a little less than 6.
SqlResult<Interval> SpillFractions(double months, double days, double micros) {
  const auto fits = [](double v, double limit) { return v >= -limit && v < limit; };
  const auto round6 = [](double v) { return std::rint(v * 1e6) / 1e6; };
  if (!fits(months, 0x1p31) || !fits(days, 0x1p31)) return IntervalOutOfRange();
  const double whole_months = std::trunc(months), whole_days = std::trunc(days);
  const double spilled_days = round6((months - whole_months) * kDaysPerMonth);
  double seconds = round6((days - whole_days + spilled_days - std::trunc(spilled_days)) * 86400);
  const double carried = std::trunc(seconds / 86400);
  seconds -= carried * 86400;
  micros = std::rint(micros + seconds * 1e6);
  if (!fits(micros, 0x1p63)) return IntervalOutOfRange();
  return MakeInterval(static_cast<int64_t>(micros),
                      static_cast<int64_t>(whole_days + std::trunc(spilled_days) + carried),
                      static_cast<int64_t>(whole_months));
}

template <size_t interval>
SqlStatus MultiplyInterval(CallInfo&, const Datum* a, size_t, Datum* out) {
  const Interval v = ToInterval(a[interval]);
  const double by = a[1 - interval].double_value();
  return Yield(SpillFractions(v.months * by, v.days * by, static_cast<double>(v.micros) * by), out);
}

SqlStatus DivideInterval(CallInfo&, const Datum* a, size_t, Datum* out) {
  const Interval v = ToInterval(a[0]);
  const double by = a[1].double_value();
  if (by == 0) return SqlStatus("22012", "division by zero");
  return Yield(SpillFractions(v.months / by, v.days / by, static_cast<double>(v.micros) / by), out);
}

void AddIntervalOperators(RegistryBuilder* b) {
  constexpr TypeOid kSpan = oid::kInterval;
  b->Op(
      "+", "interval_pl", {kSpan, kSpan}, kSpan,
      SQL_BODY { return Yield(CombineIntervals(ToInterval(a[0]), 1, ToInterval(a[1])), out); });
  b->Op(
      "-", "interval_mi", {kSpan, kSpan}, kSpan,
      SQL_BODY { return Yield(CombineIntervals(ToInterval(a[0]), -1, ToInterval(a[1])), out); });
  b->Op(
      "-", "interval_um", {kSpan}, kSpan,
      SQL_BODY { return Yield(CombineIntervals({}, -1, ToInterval(a[0])), out); });
  b->Op("*", "interval_mul", {kSpan, oid::kFloat8}, kSpan, MultiplyInterval<0>);
  b->Op("*", "mul_d_interval", {oid::kFloat8, kSpan}, kSpan, MultiplyInterval<1>);
  b->Op("/", "interval_div", {kSpan, oid::kFloat8}, kSpan, DivideInterval);
  b->Op(
      "-", "time_mi_time", {oid::kTime, oid::kTime}, kSpan,
      SQL_BODY { return Yield(MakeInterval(a[0].int_value() - a[1].int_value(), 0, 0), out); });
  b->Add("justify_hours", {kSpan}, kSpan, Justify<true, false>);
  b->Add("justify_days", {kSpan}, kSpan, Justify<false, true>);
  b->Add("justify_interval", {kSpan}, kSpan, Justify<true, true>);
  for (TypeOid type : {oid::kDate, oid::kTime, oid::kTimetz, oid::kTimestamp, oid::kTimestamptz}) {
    const std::string name(FindType(type)->name);
    const TypeOid result = type == oid::kDate ? oid::kTimestamp : type;
    const Volatility volatility = VolatilityFor(type);
    b->Op("+", b->Intern(name + "_pl_interval"), {type, kSpan}, result, PlusInterval<0>)
        .volatility = volatility;
    b->Op("+", b->Intern("interval_pl_" + name), {kSpan, type}, result, PlusInterval<1>)
        .volatility = volatility;
    b->Op("-", b->Intern(name + "_mi_interval"), {type, kSpan}, result, MinusInterval).volatility =
        volatility;
  }
}

SqlStatus SubtractTimestamps(CallInfo&, const Datum* a, size_t, Datum* out) {
  const int64_t x = a[0].int_value(), y = a[1].int_value();
  if (IsInfinite(x) || IsInfinite(y)) {
    return SqlStatus("22008", "cannot subtract infinite timestamps");
  }
  int64_t micros = 0;
  if (__builtin_sub_overflow(x, y, &micros)) return IntervalOutOfRange();
  return Yield(MakeInterval(micros % kMicrosPerDay, micros / kMicrosPerDay, 0), out);
}

// With one argument, the age is that at today's midnight.
SqlStatus Age(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const TimeZone& zone = ZoneFor(call.function.args[0], call.context);
  int64_t to = a[0].int_value();
  const int64_t from = a[n - 1].int_value();
  if (n == 1) {
    SQL_ASSIGN_OR_RETURN(to, ToLocal(TransactionStart(call.context), SessionZone(call.context)));
    SQL_ASSIGN_OR_RETURN(to, DateToInstant(FloorDiv(to, kMicrosPerDay), zone));
  }
  if (IsInfinite(to) || IsInfinite(from)) return TimestampOutOfRange();
  const auto civil = [&](int64_t t) { return ToCivil(t + OffsetMicros(zone, t)); };
  const CivilTime later = civil(std::max(to, from)), earlier = civil(std::min(to, from));
  const int64_t time = TimeOf(later) - TimeOf(earlier);
  int64_t days = later.day - earlier.day + FloorDiv(time, kMicrosPerDay);
  int64_t months = (later.year - earlier.year) * 12 + later.month - earlier.month;
  for (; days < 0; --months) days += MonthLength(earlier.year, earlier.month);
  const int64_t sign = to < from ? -1 : 1;
  const int64_t micros = FloorMod(time, kMicrosPerDay) * sign;
  return Yield(MakeInterval(micros, days * sign, months * sign), out);
}

// Periods are half open, and a null is an end that is not known.
SqlStatus Overlaps(CallInfo& call, const Datum* a, size_t, Datum* out) {
  Datum start[2], end[2];
  for (size_t i = 0; i < 2; ++i) {
    start[i] = a[2 * i];
    const Datum& other = a[2 * i + 1];
    if (call.function.args[2 * i + 1] != oid::kInterval) {
      end[i] = other;
    } else if (!start[i].is_null() && !other.is_null()) {
      SQL_RETURN_IF_ERROR(
          Advance(call.function.args[0], start[i], ToInterval(other), call.context, &end[i]));
    }
    if (start[i].is_null() || (!end[i].is_null() && CompareDatums(start[i], end[i]) > 0)) {
      std::swap(start[i], end[i]);
    }
  }
  if (start[0].is_null() || start[1].is_null()) return {};
  const int order = CompareDatums(start[0], start[1]);
  const size_t first = order > 0 ? 1 : 0;
  if (end[first].is_null()) return {};
  if (order != 0 && CompareDatums(start[1 - first], end[first]) < 0) {
    *out = Datum::Bool(true);
  } else if (!end[1 - first].is_null()) {
    *out = Datum::Bool(order == 0);
  }
  return {};
}

void AddOverlaps(RegistryBuilder* b, TypeOid type, TypeOid first_end, TypeOid second_end) {
  Function& function =
      b->Add("overlaps", {type, first_end, type, second_end}, oid::kBool, Overlaps);
  function.strict = false;
  if (first_end != type || second_end != type) function.volatility = VolatilityFor(type);
}

class TimestampSeries : public TableFunctionRows {
 public:
  TimestampSeries(int64_t first, int64_t last, Interval step, bool ascending, TimeZone zone)
      : value_(first), last_(last), step_(step), ascending_(ascending), zone_(std::move(zone)) {}

  SqlResult<bool> Next(Row* row) override {
    if (ascending_ ? value_ > last_ : value_ < last_) return false;
    row->assign(1, Datum::Int(value_));
    SQL_ASSIGN_OR_RETURN(value_, AddIntervalInZone(value_, step_, zone_));
    return true;
  }

 private:
  int64_t value_;
  const int64_t last_;
  const Interval step_;
  const bool ascending_;
  const TimeZone zone_;
};

SqlResult<TableFunctionRowsPtr> OpenTimestampSeries(TableCall& call) {
  const int sign = CompareDatums(call.args[2], IntervalDatum({}));
  if (sign == 0) return SqlStatus("22023", "step size cannot equal zero");
  return TableFunctionRowsPtr(std::make_unique<TimestampSeries>(
      call.args[0].int_value(), call.args[1].int_value(), ToInterval(call.args[2]), sign > 0,
      ZoneFor(call.function.result, call.context)));
}

void AddTemporalArithmetic(RegistryBuilder* b) {
  AddDateOperators(b);
  AddIntervalOperators(b);
  for (TypeOid type : {oid::kTimestamp, oid::kTimestamptz}) {
    b->Op("-", type == oid::kTimestamp ? "timestamp_mi" : "timestamptz_mi", {type, type},
          oid::kInterval, SubtractTimestamps);
    b->Add("age", {type, type}, oid::kInterval, Age).volatility = VolatilityFor(type);
    b->Stable("age", {type}, oid::kInterval, Age);
    b->Set("generate_series", {type, type, oid::kInterval}, type, OpenTimestampSeries).volatility =
        VolatilityFor(type);
  }
  for (TypeOid type : {oid::kTime, oid::kTimestamp, oid::kTimestamptz}) {
    for (TypeOid first_end : {type, oid::kInterval}) {
      AddOverlaps(b, type, first_end, type);
      AddOverlaps(b, type, first_end, oid::kInterval);
    }
  }
  AddOverlaps(b, oid::kTimetz, oid::kTimetz, oid::kTimetz);
}

}  // namespace
}  // namespace borealis::sql::datetime

namespace borealis::sql {

void RegisterDateTimeArithmetic(RegistryBuilder* builder) {
  datetime::AddTemporalArithmetic(builder);
}

}  // namespace borealis::sql
