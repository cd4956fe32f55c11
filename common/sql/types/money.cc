// The type money, held as a number of cents, with its operators and casts. Text follows the C
// locale: $1,234.56.
#include <algorithm>
#include <cmath>

#include "common/sql/numeric.h"
#include "common/sql/registry.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql {
namespace {

SqlStatus PutMoney(__int128 cents, Datum* out) {
  if (cents != static_cast<int64_t>(cents)) return {"22003", "money out of range"};
  *out = Datum::Int(static_cast<int64_t>(cents));
  return {};
}

// Reads digits, a point and group separators. Returns cents, rounded, and capped beyond 64 bits.
__int128 TakeCents(std::string_view* rest) {
  constexpr __int128 kCap = __int128{1} << 70;
  __int128 mills = 0;
  int decimals = -1;  // before the point
  for (; !rest->empty(); rest->remove_prefix(1)) {
    const char c = rest->front();
    if (c == '.' && decimals < 0) {
      decimals = 0;
    } else if (ascii::IsDigit(c)) {
      if (decimals < 3) mills = std::min(mills * 10 + (c - '0'), kCap);
      if (decimals >= 0 && decimals < 3) ++decimals;
    } else if (c != ',') {
      break;
    }
  }
  for (decimals = std::max(decimals, 0); decimals < 3; ++decimals) mills *= 10;
  return (mills + 5) / 10;
}

SqlResult<Datum> MoneyInput(const Type&, std::string_view text, const IoContext&) {
  std::string_view rest = ascii::Trim(text);
  const auto take = [&](char c) {
    const bool found = rest.starts_with(c);
    if (found) rest = ascii::Trim(rest.substr(1));
    return found;
  };
  take('$');
  bool negative = take('-') || take('(');
  if (!negative) take('+');
  take('$');
  const __int128 cents = TakeCents(&rest);
  negative = negative || rest.find('-') != std::string_view::npos;
  const std::string quoted = "\"" + std::string(text) + "\"";
  Datum value;
  if (!PutMoney(negative ? -cents : cents, &value).ok()) {
    return SqlStatus("22003", "value " + quoted + " is out of range for type money");
  }
  if (rest.find_first_not_of(" \t\n\v\f\r)-+$") == std::string_view::npos) return value;
  return SqlStatus("22P02", "invalid input syntax for type money: " + quoted);
}

void MoneyOutput(const Type&, const Datum& value, std::string* out, const IoContext&) {
  std::string text = Numeric::FromScaled(value.int_value(), 2).Abs().ToString();
  for (size_t at = text.find('.'); at > 3;) text.insert(at -= 3, ",");
  out->append(value.int_value() < 0 ? "-$" : "$").append(text);
}

SqlStatus PutRoundedMoney(double cents, Datum* out) {
  constexpr double kLimit = 1e19;  // beyond 64 bits, and within 128
  return PutMoney(static_cast<__int128>(std::fabs(cents) < kLimit ? std::nearbyint(cents) : kLimit),
                  out);
}

SqlStatus MultiplyMoney(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const size_t money = call.function.args[0] == oid::kMoney ? 0 : 1;
  const int64_t cents = a[money].int_value();
  const Datum& factor = a[1 - money];
  if (factor.kind() == DatumKind::kInt) return PutMoney(__int128{cents} * factor.int_value(), out);
  return PutRoundedMoney(static_cast<double>(cents) * factor.double_value(), out);
}

// Division by an integer truncates; by a floating-point number it rounds.
SqlStatus DivideMoney(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const bool whole = a[1].kind() == DatumKind::kInt;
  const double divisor = whole ? static_cast<double>(a[1].int_value()) : a[1].double_value();
  if (divisor == 0) return {"22012", "division by zero"};
  const double quotient = static_cast<double>(a[0].int_value()) / divisor;
  if (call.function.result != oid::kMoney) {
    *out = Datum::Double(quotient);
    return {};
  }
  return whole ? PutMoney(__int128{a[0].int_value()} / a[1].int_value(), out)
               : PutRoundedMoney(quotient, out);
}

SqlStatus NumberToMoney(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Numeric amount =
      a[0].kind() == DatumKind::kInt ? Numeric::FromInt(a[0].int_value()) : a[0].numeric_value();
  SQL_ASSIGN_OR_RETURN(const Numeric exact, Numeric::Multiply(amount, Numeric::FromInt(100)));
  SQL_ASSIGN_OR_RETURN(const int64_t cents, exact.ToInt64());
  return PutMoney(cents, out);
}

}  // namespace

void RegisterMoneyType(TypeBuilder* builder) {
  TypeInfo& info = builder->Add(oid::kMoney, oid::kMoneyArray, "money");
  info.length = 8;
  info.align = 'd';
  info.by_value = true;
  info.category = TypeCategory::kNumeric;
  info.kind = DatumKind::kInt;
  info.input = MoneyInput;
  info.output = MoneyOutput;
  info.receive = [](const Type&, std::string_view bytes, const IoContext&) -> SqlResult<Datum> {
    if (bytes.size() == 8) return Datum::Int(static_cast<int64_t>(GetU64BE(bytes.data())));
    return SqlStatus("22P03", "incorrect binary data format for type money");
  };
  info.send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    PutU64BE(out, static_cast<uint64_t>(value.int_value()));
    return SqlStatus();
  };
  info.compare = CompareByKind;
  info.operator_prefix = "cash_";
}

void RegisterMoneyFunctions(RegistryBuilder* b) {
  using namespace oid;
  b->Op(
      "+", "cash_pl", {kMoney, kMoney}, kMoney,
      SQL_BODY { return PutMoney(__int128{a[0].int_value()} + a[1].int_value(), out); });
  b->Op(
      "-", "cash_mi", {kMoney, kMoney}, kMoney,
      SQL_BODY { return PutMoney(__int128{a[0].int_value()} - a[1].int_value(), out); });
  b->Op("/", "cash_div_cash", {kMoney, kMoney}, kFloat8, DivideMoney);
  static constexpr std::pair<TypeOid, const char*> kFactors[] = {
      {kInt2, "int2"}, {kInt4, "int4"}, {kInt8, "int8"}, {kFloat4, "flt4"}, {kFloat8, "flt8"}};
  for (const auto& [type, short_name] : kFactors) {
    const std::string name = short_name;
    b->Op("*", b->Intern("cash_mul_" + name), {kMoney, type}, kMoney, MultiplyMoney);
    b->Op("*", b->Intern(name + "_mul_cash"), {type, kMoney}, kMoney, MultiplyMoney);
    b->Op("/", b->Intern("cash_div_" + name), {kMoney, type}, kMoney, DivideMoney);
  }
  for (const TypeOid from : {kInt4, kInt8, kNumeric}) {
    b->AddCast(from, kMoney, CastContext::kAssignment, NumberToMoney);
  }
  b->AddCast(
      kMoney, kNumeric, CastContext::kAssignment, SQL_BODY {
        *out = Datum::Of(Numeric::FromScaled(a[0].int_value(), 2));
        return {};
      });
}

}  // namespace borealis::sql
