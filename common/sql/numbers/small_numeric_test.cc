#include "common/sql/numbers/small_numeric.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/sql/numeric.h"

namespace borealis::sql {
namespace {

// Values at the edges of limbs, of 64 bits and of rounding, with both signs.
std::vector<Numeric> EdgeNumerics() {
  std::vector<Numeric> values;
  for (const std::string text :
       {"0", "0.00", "1", "1.0", "1.00000000000000000000000", "0.005", "0.0049", "9.995", "99.5",
        "999999999", "1000000000", "0.000000001", "999999999.999999999", "9223372036854775807",
        "9223372036854775808", "12345678901234567890123456.789"}) {
    values.push_back(*Numeric::Parse(text));
    values.push_back(*Numeric::Parse("-" + text));
  }
  return values;
}

TEST(SmallNumeric, PrintsAndFitsAsNumericDoes) {
  for (const Numeric& value : EdgeNumerics()) {
    const SmallNumeric small = SmallNumeric::Of(Datum::Of(value)).value_or(SmallNumeric{7, 0});
    std::string text;
    small.AppendText(&text);
    EXPECT_EQ(text, value.ToString());
    for (const int precision : {1, 2, 3, 12, 30}) {
      for (const int scale : {0, 2, 5}) {
        const auto expected = value.ApplyTypmod(*MakeTypmod(oid::kNumeric, {precision, scale}));
        const auto fitted = small.Fitted(precision, scale);
        EXPECT_EQ(fitted ? fitted->ToDatum().numeric_value().ToString() : "overflow",
                  expected.ok() ? expected->ToString() : "overflow")
            << text << " as numeric(" << precision << ", " << scale << ")";
      }
    }
  }
}

TEST(SmallNumeric, OrdersAsNumericDoesAndHashesEqualValuesAlike) {
  const std::vector<Numeric> values = EdgeNumerics();
  for (const Numeric& a : values) {
    for (const Numeric& b : values) {
      const int order = Numeric::Compare(a, b);
      EXPECT_EQ(CompareNumericDatums(Datum::Of(a), Datum::Of(b)), (order > 0) - (order < 0));
      EXPECT_EQ(HashDatum(Datum::Of(a)) == HashDatum(Datum::Of(b)), order == 0)
          << a.ToString() << ", " << b.ToString();
    }
  }
}

}  // namespace
}  // namespace borealis::sql
