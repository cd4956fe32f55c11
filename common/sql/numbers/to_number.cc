// to_number(): each token of the template consumes its place of the text. As in PostgreSQL, what
// does not fit a token is skipped rather than refused.
#include "common/sql/functions_internal.h"
#include "common/sql/numbers/number_format.h"

namespace borealis::sql::number_format {
namespace {

class NumberReader {
 public:
  NumberReader(const NumberFormat& format, std::string_view text) : f_(format), rest_(text) {}

  SqlResult<Numeric> Run() {
    if (f_.Has({Mark::kRoman})) return SqlStatus("0A000", "\"RN\" not supported for input");
    if (f_.Has({Mark::kExponent})) return SqlStatus("0A000", "\"EEEE\" not supported for input");
    for (const Token& token : f_.tokens) Read(token);
    if (digits_.ends_with('.')) digits_.pop_back();
    SQL_ASSIGN_OR_RETURN(const Numeric exact, Numeric::Parse(sign_ + digits_));
    const int precision = f_.whole + fraction_read_;
    SQL_ASSIGN_OR_RETURN(Numeric value,
                         exact.ApplyTypmod(((precision << 16) | fraction_read_) + 4));
    if (f_.shift == 0) return value;
    SQL_ASSIGN_OR_RETURN(const Numeric factor, Numeric::FromInt(10).PowerInt(-f_.shift));
    return Numeric::Multiply(value, factor);
  }

 private:
  bool At(std::string_view any_of) const {
    return !rest_.empty() && any_of.find(rest_[0]) != std::string_view::npos;
  }
  void Skip(size_t characters = 1) { rest_.remove_prefix(Utf8Offset(rest_, characters)); }
  void SkipUnlessData() {
    if (!At("0123456789.,+-")) Skip();
  }
  bool TakeSign(std::string_view any_of) {
    if (!At(any_of)) return false;
    sign_ = rest_[0] == '+' ? '+' : '-';
    Skip();
    return true;
  }

  void Read(const Token& token) {
    const Mark mark = token.mark;
    if (mark == Mark::kDigit || mark == Mark::kPoint) return ReadPlace(mark == Mark::kDigit);
    if (mark == Mark::kText) Skip(Utf8Length(token.text));
    if (mark == Mark::kGroup && f_.fill && At(",")) Skip();
    if (mark == Mark::kCurrency) SkipUnlessData();
    if (mark == Mark::kMinus && !TakeSign("-")) SkipUnlessData();
    if (mark == Mark::kPlus && !TakeSign("+")) SkipUnlessData();
    if (mark == Mark::kPlusMinus && !TakeSign("+-")) SkipUnlessData();
    if (mark == Mark::kOrdinal && sign_ != '-' && !f_.Has({Mark::kPoint})) {
      SkipUnlessData();
      SkipUnlessData();
    }
  }

  // Reads a digit or the point, whichever is there, and a sign next to it.
  void ReadPlace(bool digit_expected) {
    if (At(" ")) Skip();
    if (sign_ == ' ' && digit_expected && digits_read_ == 0)
      TakeSign(f_.Has({Mark::kAngle}) ? "+-<" : "+-");
    const bool past_point = digits_.find('.') != std::string::npos;
    const bool digit = At("0123456789");
    if (digit && past_point && fraction_read_ == f_.fraction) return Skip();
    const bool taken = digit || (At(".") && f_.Has({Mark::kPoint}) && !past_point);
    if (taken) digits_ += rest_[0];
    if (digit) ++digits_read_;
    if (digit && past_point) ++fraction_read_;
    const bool wants_sign = sign_ == ' ' && digits_read_ > 0;
    const bool placed_sign = f_.Has({Mark::kMinus, Mark::kPlus, Mark::kPlusMinus});
    if (wants_sign && !taken && placed_sign && TakeSign("+-")) return;
    Skip();
    if (wants_sign && taken && f_.Has({Mark::kSign})) TakeSign("+-");
  }

  const NumberFormat& f_;
  std::string_view rest_;
  char sign_ = ' ';
  std::string digits_;  // and the point
  int digits_read_ = 0, fraction_read_ = 0;
};

SqlStatus ToNumber(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  constexpr int kPlacesMax = 1000;  // of a numeric type with a typmod
  if (a[1].string_value().empty()) return {};
  SQL_ASSIGN_OR_RETURN(const NumberFormat format, ParseFormat(a[1].string_value()));
  if (format.whole + format.fraction > kPlacesMax) return {"22003", "numeric field overflow"};
  SQL_ASSIGN_OR_RETURN(const Numeric value, NumberReader(format, a[0].string_value()).Run());
  *out = Datum::Of(value);
  return {};
}

}  // namespace
}  // namespace borealis::sql::number_format

namespace borealis::sql {

void RegisterToNumber(RegistryBuilder* builder) {
  builder->Stable("to_number", {oid::kText, oid::kText}, oid::kNumeric, number_format::ToNumber);
}

}  // namespace borealis::sql
