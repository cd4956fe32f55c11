// to_char() of numbers, with the C locale's marks. Each token of the template writes its place of
// the number.
#include <algorithm>
#include <cmath>

#include "common/sql/functions_internal.h"
#include "common/sql/numbers/number_format.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql::number_format {
namespace {

// The digits of a number as a format places them.
struct Digits {
  std::string whole, fraction;
  bool negative = false, overflow = false;
  bool whole_only = false;  // nothing is written from the point on
  int start = 0;            // the place of the first whole digit
  int kept = 0;             // digits of the fraction
};

// `precise`: how many digits of the fraction the value has at most. `minus`: also a zero has it.
SqlResult<Digits> DigitsFor(const NumberFormat& f, Numeric value, int precise, bool minus) {
  Digits d;
  if (value.is_finite()) {
    if (f.shift > 0) {
      SQL_ASSIGN_OR_RETURN(Numeric by, Numeric::Parse("1e" + std::to_string(f.shift)));
      SQL_ASSIGN_OR_RETURN(value, Numeric::Multiply(value, by));
    }
    value = value.Round(precise);
  }
  d.negative = value.negative() || minus;
  const std::string text = value.is_nan() ? "NaN" : value.Abs().ToString();
  const size_t point = text.find('.');
  d.whole = text.substr(0, point);
  if (point != std::string::npos) d.fraction = text.substr(point + 1);
  d.fraction.resize(f.fraction, '0');
  d.overflow = static_cast<int>(d.whole.size()) > f.whole;
  d.kept = precise;
  if (d.overflow) return d;
  d.whole_only = !value.is_finite() || precise == 0;
  if (!f.fill) {
    const size_t last = d.fraction.find_last_not_of('0');
    const int needed = last == std::string::npos ? 0 : static_cast<int>(last) + 1;
    d.kept = std::min(precise, std::max(f.zero_until, needed));
  }
  // 0.5 is .5 unless a 0 stands before the point.
  if (d.whole == "0" && f.zero_from < 0 && d.kept > 0) d.whole.clear();
  d.start = f.whole - static_cast<int>(d.whole.size());
  if (f.zero_from >= 0 && f.zero_from < d.start) {
    d.whole.insert(0, d.start - f.zero_from, '0');
    d.start = f.zero_from;
  }
  return d;
}

class NumberWriter {
 public:
  NumberWriter(const NumberFormat& format, const Digits& digits) : f_(format), d_(digits) {}

  std::string Run() {
    for (size_t i = 0; i < f_.tokens.size(); ++i) {
      const Mark mark = f_.tokens[i].mark;
      if (mark == Mark::kPoint && d_.whole_only) break;
      Write(f_.tokens[i]);
      const bool ends_in_point = f_.Has({Mark::kPoint}) && f_.fraction == 0;
      if (ends_in_point ? mark == Mark::kPoint : mark == Mark::kDigit && i == f_.last_digit)
        SignAfter();
    }
    return std::move(out_);
  }

 private:
  void Blank() {
    if (f_.fill) out_ += ' ';
  }
  // Stands directly before the first digit or the point.
  void SignBefore() {
    if (begun_) return;
    begun_ = true;
    if (f_.Has({Mark::kMinus, Mark::kPlusMinus})) return;
    if (f_.Has({Mark::kSign})) {
      if (f_.sign_leads) out_ += d_.negative ? '-' : '+';
    } else if (d_.negative) {
      out_ += f_.Has({Mark::kAngle}) ? '<' : '-';
    } else {
      Blank();
    }
  }
  void SignAfter() {
    if (f_.Has({Mark::kSign}) && !f_.sign_leads) out_ += d_.negative ? '-' : '+';
    if (!f_.Has({Mark::kAngle})) return;
    if (d_.negative)
      out_ += '>';
    else
      Blank();
  }

  void WriteDigit() {
    if (past_point_) {
      if (fraction_at_ < d_.kept) out_ += d_.overflow ? '#' : d_.fraction[fraction_at_];
      ++fraction_at_;
    } else if (whole_at_ < d_.start) {
      ++whole_at_;
      return Blank();
    } else {
      SignBefore();
      out_ += d_.overflow ? '#' : d_.whole[whole_at_ - d_.start];
      ++whole_at_;
    }
    groups_ = true;
  }

  void Write(const Token& token) {
    switch (token.mark) {
      case Mark::kDigit:
        return WriteDigit();
      case Mark::kPoint:
        SignBefore();
        out_ += '.';
        past_point_ = true;
        groups_ = false;
        return;
      case Mark::kGroup:
        if (groups_)
          out_ += ',';
        else
          Blank();
        return;
      case Mark::kCurrency:
        out_ += token.text;
        return;
      case Mark::kMinus:
      case Mark::kPlus:
        if (d_.negative == (token.mark == Mark::kMinus))
          out_ += d_.negative ? '-' : '+';
        else
          Blank();
        return;
      case Mark::kPlusMinus:
        out_ += d_.negative ? '-' : '+';
        return;
      case Mark::kOrdinal:
        return WriteOrdinal(token.text == "th");
      case Mark::kText:
        out_ += token.text;
        return;
      default:
        return;
    }
  }
  // Only whole numbers from 0 on have one.
  void WriteOrdinal(bool small) {
    if (d_.negative || d_.overflow || f_.Has({Mark::kPoint})) return;
    const std::string& digits = d_.whole;
    if (digits.empty() || !ascii::IsDigit(digits.back())) return;
    const bool teen = digits.size() > 1 && digits[digits.size() - 2] == '1';
    const char last = teen ? '0' : digits.back();
    const char* suffix = last == '1' ? "st" : last == '2' ? "nd" : last == '3' ? "rd" : "th";
    out_ += small ? std::string(suffix) : ascii::Upper(suffix);
  }

  const NumberFormat& f_;
  const Digits& d_;
  std::string out_;
  bool begun_ = false, past_point_ = false, groups_ = false;
  int whole_at_ = 0, fraction_at_ = 0;
};

// 1.23e+04, with `fraction` digits after the point.
std::string Scientific(const Numeric& value, int whole, int fraction) {
  if (!value.is_finite())
    return " " + std::string(whole, '#') + "." + std::string(fraction + 4, '#');
  // The digits without leading zeros, and the power of ten of the first.
  const auto split = [](const Numeric& v, std::string* digits) {
    *digits = v.Abs().ToString();
    const size_t point = std::min(digits->find('.'), digits->size());
    if (point < digits->size()) digits->erase(point, 1);
    const size_t first = std::min(digits->find_first_not_of('0'), digits->size());
    digits->erase(0, first);
    return digits->empty() ? 0 : static_cast<int>(point) - static_cast<int>(first) - 1;
  };
  std::string digits;
  int exponent = split(value, &digits);
  exponent = split(value.Round(fraction - exponent), &digits);  // 9.99 becomes 10.0
  digits.resize(fraction + 1, '0');
  std::string out(1, value.negative() ? '-' : ' ');
  out += digits[0];
  if (fraction > 0) out += "." + digits.substr(1);
  const std::string power = std::to_string(std::abs(exponent));
  return out + (exponent < 0 ? "e-" : "e+") + (power.size() < 2 ? "0" : "") + power;
}

SqlResult<std::string> Roman(const Numeric& value, bool small, bool fill) {
  constexpr size_t kWidth = 15;  // of 3888
  static constexpr std::pair<int, std::string_view> kParts[] = {
      {1000, "M"}, {900, "CM"}, {500, "D"}, {400, "CD"}, {100, "C"}, {90, "XC"}, {50, "L"},
      {40, "XL"},  {10, "X"},   {9, "IX"},  {5, "V"},    {4, "IV"},  {1, "I"}};
  if (!value.is_finite()) return value.ToInt64("integer").status();
  const Numeric whole = value.Round(0);
  if (Numeric::Compare(whole, Numeric::FromInt(1)) < 0 ||
      Numeric::Compare(whole, Numeric::FromInt(3999)) > 0) {
    return std::string(kWidth, '#');
  }
  SQL_ASSIGN_OR_RETURN(int64_t rest, whole.ToInt64());
  std::string out;
  for (const auto& [part, letters] : kParts) {
    for (; rest >= part; rest -= part) out += letters;
  }
  if (small) {
    for (char& c : out) c = static_cast<char>(c + 32);
  }
  if (fill) out.insert(0, kWidth - out.size(), ' ');
  return out;
}

SqlResult<std::string> Write(const NumberFormat& f, const Numeric& value, int precise, bool minus) {
  if (f.Has({Mark::kExponent})) return Scientific(value, f.whole, f.fraction);
  if (f.Has({Mark::kRoman})) {
    std::string out;
    for (const Token& token : f.tokens) {
      if (token.mark == Mark::kText) {
        out += token.text;
        continue;
      }
      SQL_ASSIGN_OR_RETURN(std::string roman, Roman(value, token.text == "rn", f.fill));
      out += roman;
    }
    return out;
  }
  SQL_ASSIGN_OR_RETURN(Digits digits, DigitsFor(f, value, precise, minus));
  return NumberWriter(f, digits).Run();
}

std::string Print(const char* format, int precision, double v) {
  std::string out(std::snprintf(nullptr, 0, format, precision, v) + 1, '\0');
  std::snprintf(out.data(), out.size(), format, precision, v);
  out.pop_back();
  return out;
}

SqlResult<std::string> FormatFloat(double value, int digits, NumberFormat f) {
  if (f.Has({Mark::kExponent}) && std::isfinite(value)) {
    return (std::signbit(value) ? "-" : " ") + Print("%.*e", f.fraction, std::fabs(value));
  }
  if (f.Has({Mark::kRoman})) value = std::nearbyint(value);
  value *= std::pow(10.0, f.shift);
  f.shift = 0;
  const std::string size = std::isinf(value) ? "Infinity" : Print("%.*f", 0, std::fabs(value));
  const int precise = std::clamp(digits - static_cast<int>(size.size()), 0, f.fraction);
  const std::string text = std::isnan(value) ? "NaN" : Print("%.*f", precise, value);
  SQL_ASSIGN_OR_RETURN(Numeric number, Numeric::Parse(text));
  return Write(f, number, precise, text[0] == '-');
}

// Returns the symbol of lc_monetary, which is en_US or a C locale.
std::string CurrencySymbol(SessionContext* session) {
  if (session == nullptr) return " ";
  const auto locale = session->GetSetting("lc_monetary", /*missing_ok=*/true);
  return locale.ok() && locale->value_or("").starts_with("en_US") ? "$" : " ";
}

SqlResult<std::string> FormatValue(TypeOid type, const Datum& value, std::string_view format,
                                   SessionContext* session) {
  SQL_ASSIGN_OR_RETURN(NumberFormat f, ParseFormat(format));
  for (Token& token : f.tokens) {
    if (token.mark == Mark::kCurrency) token.text = CurrencySymbol(session);
  }
  if (type == oid::kFloat4 || type == oid::kFloat8) {
    return FormatFloat(value.double_value(), type == oid::kFloat4 ? 6 : 15, std::move(f));
  }
  // In scientific notation PostgreSQL rounds an integer half to even, but a bigint away from zero.
  if (type == oid::kInt4 && f.Has({Mark::kExponent})) {
    return FormatFloat(static_cast<double>(value.int_value()), 15, std::move(f));
  }
  const Numeric exact =
      type == oid::kNumeric ? value.numeric_value() : Numeric::FromInt(value.int_value());
  return Write(f, exact, f.fraction, false);
}

}  // namespace
}  // namespace borealis::sql::number_format

namespace borealis::sql {

void RegisterNumberFormatting(RegistryBuilder* builder) {
  using namespace oid;
  for (const TypeOid type : {kInt4, kInt8, kNumeric, kFloat4, kFloat8}) {
    builder->Stable(
        "to_char", {type, kText}, kText, SQL_BODY {
          SQL_ASSIGN_OR_RETURN(
              const std::string text,
              number_format::FormatValue(call.function.args[0], a[0], a[1].string_value(),
                                         call.context.session));
          *out = Datum::String(text);
          return {};
        });
  }
}

}  // namespace borealis::sql
