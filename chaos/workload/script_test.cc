#include "chaos/workload/script.h"

#include <gtest/gtest.h>

#include "chaos/workload/load_meter.h"

namespace borealis::chaos {
namespace {

TEST(Script, ReplacesOnlyWholeVariables) {
  EXPECT_EQ(SubstituteVariables("SELECT :id, :id2, x::id, a[1::id], ':id', 1-:n, :id::text:",
                                {{"id", 7}, {"n", -2}}),
            "SELECT 7, :id2, x::id, a[1::id], '7', 1- -2, 7::text:");
}

TEST(Script, RefusesWhatCannotRun) {
  const std::string one = R"({"transactions": [{"statements": ["SELECT 1"]}])";
  EXPECT_TRUE(ParseScript(one + "}").ok());
  for (const std::string& wrong : std::vector<std::string>{
           "", "[]", R"({"transactions": []})", R"({"transactions": [{"statements": [1]}]})",
           R"({"transactions": [{"weight": 0, "statements": ["SELECT 1"]}]})",
           one + R"(, "variables": {"a": {"min": 2, "max": 1}}})",
           one + R"(, "variables": {"a-b": {"min": 1, "max": 1}}})"}) {
    EXPECT_EQ(ParseScript(wrong).code(), Code::kInvalidArgument) << wrong;
  }
}

TEST(LoadMeter, CountsOnlyWhatEndsAfterTheWarmUp) {
  using std::chrono::milliseconds;
  const env::MonotonicTime from = env::MonotonicTime() + milliseconds(1000);
  const env::MonotonicTime to = from + milliseconds(2000);
  LoadMeter meter;
  meter.MeasureBetween(from, to);
  Answer failure;
  failure.sqlstate = "57014";
  for (const env::MonotonicTime outside : {from - milliseconds(1), to}) {
    meter.Succeeded(outside - milliseconds(900), outside);
    meter.Failed(failure, outside);
  }
  for (int ms = 1; ms <= 100; ++ms) meter.Succeeded(from, from + milliseconds(ms));
  meter.Failed(failure, from);
  const LoadFigures figures = meter.Figures(to);
  EXPECT_EQ(figures.per_second, 50);
  EXPECT_EQ(figures.mean, env::Duration(50'500));
  EXPECT_EQ(figures.p50, milliseconds(50));
  EXPECT_EQ(figures.p99, milliseconds(99));
  EXPECT_EQ(figures.errors, (std::map<std::string, uint64_t>{{"57014", 1}}));
}

}  // namespace
}  // namespace borealis::chaos
