#include "chaos/workload/application.h"

#include <gtest/gtest.h>

#include "chaos/workload/pacing.h"

namespace borealis::chaos {
namespace {

TEST(SqlFile, EndsStatementsOnlyOutsideQuotesAndComments) {
  const SqlFile parsed = *ParseSqlFile(
      "-- journal: orders\n\\set n random(-1, 5)\n\n"
      "SELECT 'a;\nb;' AS x -- not here;\n FROM t \\gset\n"
      "DO $$ BEGIN\n NULL;\n END $$; -- it's done\n");
  EXPECT_EQ(parsed.journal, "orders");
  EXPECT_EQ(parsed.draws.at(0).low, -1);
  ASSERT_EQ(parsed.statements.size(), 2U);
  EXPECT_EQ(parsed.statements[0].sql, "SELECT 'a;\nb;' AS x -- not here;\n FROM t ");
  EXPECT_TRUE(parsed.statements[0].stores_row);
  EXPECT_EQ(parsed.statements[1].sql, "DO $$ BEGIN\n NULL;\n END $$");
}

TEST(SqlFile, RefusesWhatItDoesNotKnow) {
  for (const char* text : {"", "SELECT 1", "SELECT ';", "\\sleep 1\nSELECT 1;",
                           "\\set n random(2, 1)\nSELECT 1;", "\\set n random(1, 2) * 3\nSELECT 1;",
                           "\\set n random(1, 99999999999999999999)\nSELECT 1;"}) {
    EXPECT_EQ(ParseSqlFile(text).code(), Code::kInvalidArgument) << text;
  }
}

TEST(SqlFile, SendsVariablesAsParameters) {
  const BoundStatement bound =
      BindVariables("SELECT :a::text, ':a', a[1:ab], :text -- :a", {{"a", "'"}, {"text", "2"}});
  EXPECT_EQ(bound.sql, "SELECT $1::text, ':a', a[1:ab], $2 -- :a");
  EXPECT_EQ(bound.parameters, (std::vector<std::string>{"'", "2"}));
}

TEST(Application, FindsLostDoubledAndRefusedTransactionsAndViolations) {
  WorkloadOptions options;
  options.type = "Shop";
  WorkloadRun run{options, {}, GapMeter({}), {}, {}, {}, 0, 0};
  for (const int64_t id : {1, 2, 3}) run.history.Record(id, Told::kAcknowledged);
  for (const int64_t id : {4, 5}) run.history.Record(id, Told::kInDoubt);
  run.history.Record(6, Told::kRefused);
  const FinalTables::Rows journal = {{"1"}, {"2"}, {"2"}, {"4"}, {"6"}};
  const FinalTables::Rows violations(1, std::vector<std::string>(1, "oversold"));
  WorkloadReport report;
  MakeApplication(run, *LoadApplication(options))->Check({{"w", {journal, violations}}}, &report);
  EXPECT_EQ(report.lost, 1U);
  EXPECT_EQ(report.duplicated, 1U);
  EXPECT_EQ(report.in_doubt_committed, 1U);
  EXPECT_EQ(run.anomalies, 2U);
  EXPECT_EQ(run.findings.at(0), "on w, oversold");
}

TEST(Arrivals, KeepTheirRateHoweverLateClientsAsk) {
  const env::MonotonicTime start, late = start + std::chrono::hours(1);
  Arrivals arrivals(1000, 1);
  arrivals.Next(start);
  for (int n = 2; n < 10'000; n++) arrivals.Next(late);
  EXPECT_NEAR(std::chrono::duration<double>(arrivals.Next(late) - start).count(), 10, 0.4);
}

}  // namespace
}  // namespace borealis::chaos
