// Each checker is given a correct history, and then histories with one planted defect.
#include <gtest/gtest.h>

#include <tuple>

#include "chaos/workload/append.h"
#include "chaos/workload/counter.h"
#include "chaos/workload/queue.h"

namespace borealis::chaos {
namespace {

using Counts = std::tuple<uint64_t, uint64_t, uint64_t>;  // Lost, duplicated, anomalies.
constexpr Told kYes = Told::kAcknowledged;
constexpr Told kMaybe = Told::kInDoubt;

template <typename Check>
Counts CountsOf(const Check& check) {
  const WorkloadOptions options;
  WorkloadRun run{options, {}, GapMeter({}), {}, {}, {}, 0, 0};
  WorkloadReport report;
  check(run, &report);
  EXPECT_EQ(run.findings.empty(), report.lost + report.duplicated + run.anomalies == 0);
  return {report.lost, report.duplicated, run.anomalies};
}

TEST(CounterChecker, FindsLostAndRepeatedIncrements) {
  const auto check = [](const CounterHistory& history, int64_t value) {
    return CountsOf(
        [&](auto& run, auto* report) { CheckCounter(run, "c", history, value, report); });
  };
  EXPECT_EQ(check({{1, 3}, 2}, 3), Counts(0, 0, 0));
  EXPECT_EQ(check({{1, 3}, 2}, 4), Counts(0, 0, 0));
  EXPECT_EQ(check({{1, 2, 3}, 0}, 2), Counts(1, 0, 0));
  EXPECT_EQ(check({{1, 2, 2}, 1}, 3), Counts(1, 0, 0))
      << "one in doubt must not hide a lost update";
  EXPECT_EQ(check({{1, 3}, 0}, 3), Counts(0, 1, 0)) << "a blind retry";
}

TEST(QueueChecker, FindsJobsThatAreLostOrTakenTwice) {
  const auto check = [](const std::vector<QueueTxn>& txns, const std::set<int64_t>& queued) {
    return CountsOf([&](auto& run, auto* report) { CheckQueue(run, txns, queued, report); });
  };
  EXPECT_EQ(check({{1, 0, kYes}, {2, 1, kYes}}, {2}), Counts(0, 0, 0));
  EXPECT_EQ(check({{1, 0, kYes}, {2, 1, kMaybe}}, {1}), Counts(0, 0, 0));
  EXPECT_EQ(check({{1, 0, kYes}, {2, 1, kMaybe}, {3, 1, kYes}}, {3}), Counts(0, 0, 0));
  EXPECT_EQ(check({{1, 0, kYes}, {2, 1, kMaybe}, {3, 1, kYes}}, {2, 3}), Counts(0, 1, 0));
  EXPECT_EQ(check({{1, 0, kYes}}, {}), Counts(1, 0, 0));
  EXPECT_EQ(check({{1, 0, kYes}, {2, 1, kYes}}, {1}), Counts(2, 0, 0));
  EXPECT_EQ(check({}, {7}), Counts(0, 0, 1));
}

Counts Appends(const std::vector<AppendTxn>& txns, const std::map<int64_t, List>& lists) {
  return CountsOf([&](auto& run, auto* report) { CheckAppends(run, txns, lists, report); });
}

TEST(AppendChecker, AcceptsSerializableHistories) {
  const AppendTxn first{1, kYes, 1, 4, {10}};
  EXPECT_EQ(Appends({first, {2, kYes, 2, 3, {11}, {ReadOf(10, {})}}}, {{10, {1}}, {11, {2}}}),
            Counts(0, 0, 0));
  // A transaction in doubt may commit after its client has given up, or never.
  EXPECT_EQ(Appends({{1, kMaybe, 1, 2, {10}}, {2, kYes, 3, 4, {10}}, {3, kMaybe, 5, 6, {10}}},
                    {{10, {2, 1}}}),
            Counts(0, 0, 0));
}

TEST(AppendChecker, FindsLostRepeatedAndRefusedAppends) {
  EXPECT_EQ(Appends({{1, kYes, 1, 2, {10}}}, {}), Counts(1, 0, 0));
  EXPECT_EQ(Appends({{1, kMaybe, 1, 2, {10, 11}}}, {{10, {1}}}), Counts(1, 0, 0));
  EXPECT_EQ(Appends({{1, kYes, 1, 2, {10}}}, {{10, {1, 1}}}), Counts(0, 1, 0));
  EXPECT_EQ(Appends({}, {{10, {1}}}), Counts(0, 0, 1));
  EXPECT_EQ(Appends({{1, kYes, 1, 2, {10}, {ReadOf(11, {9})}}}, {{10, {1}}}), Counts(0, 0, 1));
}

TEST(AppendChecker, FindsCycles) {
  const std::map<int64_t, List> lists = {{10, {1}}, {11, {2}}};
  EXPECT_EQ(
      Appends({{1, kYes, 1, 3, {10}, {ReadOf(11, {})}}, {2, kYes, 2, 4, {11}, {ReadOf(10, {})}}},
              lists),
      Counts(0, 0, 1))
      << "write skew";
  EXPECT_EQ(Appends({{1, kYes, 1, 2, {10}}, {2, kYes, 3, 4, {11}, {ReadOf(10, {})}}}, lists),
            Counts(0, 0, 1))
      << "a stale read";
  EXPECT_EQ(
      Appends({{1, kYes, 1, 3, {10, 11}}, {2, kYes, 2, 4, {10, 11}}}, {{10, {1, 2}}, {11, {2, 1}}}),
      Counts(0, 0, 1))
      << "a write cycle";
}

}  // namespace
}  // namespace borealis::chaos
