// What SQL tests cannot reach: that states merge, and that finishing one leaves it unchanged.
#include "common/sql/aggregates.h"

#include <gtest/gtest.h>

#include <map>

#include "common/sql/io.h"

namespace borealis::sql {
namespace {

// Floating-point results are compared to 15 digits, as they depend on the order of operations.
const std::map<TypeOid, std::vector<const char*>>& AggregateSamples() {
  static const auto* const samples = new std::map<TypeOid, std::vector<const char*>>{
      {oid::kInt4, {"7", "3", nullptr, "12", "-2"}},
      {oid::kInt8, {"9223372036854775807", "5", nullptr, "9223372036854775807", "1"}},
      {oid::kFloat8, {"1", "3", nullptr, "8", "4"}},
      {oid::kNumeric, {"1.5", "1e40", nullptr, "-0.125", "2"}},
      {oid::kBool, {"t", "f", nullptr, "t", "t"}},
      {oid::kText, {"b", "", nullptr, "ccc", "a"}},
      {oid::kBit, {"101", "110", nullptr, "111", "100"}},
      {oid::kInterval, {"1 day", "1 mon", nullptr, "-3 hours", "0"}},
  };
  return *samples;
}

// Returns a state over the samples [begin, end), finished after every row if `peek` is set.
std::unique_ptr<AggregateState> StateOver(const ResolvedAggregate& call, size_t begin, size_t end,
                                          bool peek) {
  auto state = MakeAggregateState(*call.aggregate,
                                  {.args = call.parameter_types, .result = call.result_type});
  for (size_t i = begin; i < end; ++i) {
    Row args;
    for (const Type& type : call.parameter_types) {
      const char* text = AggregateSamples().at(type.oid)[i];
      args.push_back(text == nullptr ? Datum() : TextInput(type, text).value());
    }
    EXPECT_TRUE(state->Add(args.data()).ok());
    if (peek) {
      EXPECT_TRUE(state->Finish().ok());
    }
  }
  return state;
}

std::string ResultText(const ResolvedAggregate& call, AggregateState* state) {
  const Datum result = state->Finish().value();
  return result.is_null() ? "NULL" : ToText(call.result_type, result, {.extra_float_digits = 0});
}

TEST(AggregatesTest, MergedStatesGiveTheResultOfOneState) {
  constexpr size_t kRows = 5;
  int checked = 0;
  for (const Aggregate& aggregate : AllAggregates()) {
    std::vector<Type> types;
    for (const TypeOid type : aggregate.args) {
      const bool any = type == oid::kAny || type == oid::kAnyNonArray;
      if (any || AggregateSamples().contains(type)) types.push_back(Type{any ? oid::kText : type});
    }
    if (!aggregate.mergeable || types.size() != aggregate.args.size()) continue;
    const ResolvedAggregate call = ResolveAggregate(aggregate.name, types.empty(), types).value();
    const std::string expected = ResultText(call, StateOver(call, 0, kRows, false).get());
    for (size_t split = 0; split <= kRows; ++split) {
      const auto state = StateOver(call, 0, split, true);
      ASSERT_TRUE(state->Merge(*StateOver(call, split, kRows, false)).ok());
      EXPECT_EQ(ResultText(call, state.get()), expected) << aggregate.name << " split at " << split;
    }
    ++checked;
  }
  EXPECT_GT(checked, 60);
}

}  // namespace
}  // namespace borealis::sql
