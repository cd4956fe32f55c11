#include "operator/cron/cron.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>
#include <string>

namespace borealis::cron {
namespace {

int64_t Utc(const char* text) {
  std::tm parts = {};
  EXPECT_NE(strptime(text, "%Y-%m-%d %H:%M", &parts), nullptr);
  return timegm(&parts);
}

TEST(Cron, FindsTheNextAndTheLatestTime) {
  const struct {
    const char *schedule, *after, *next;
  } cases[] = {
      {"* * * * *", "2024-12-31 23:59", "2025-01-01 00:00"},
      {"30 2 * * *", "2025-03-01 02:30", "2025-03-02 02:30"},
      {"*/20  9-17/4 * * *", "2025-03-01 09:40", "2025-03-01 13:00"},
      {"5/25,1 * * * *", "2025-03-01 09:30", "2025-03-01 09:55"},
      {"0 0 29 feb *", "2096-03-01 00:00", "2104-02-29 00:00"},
      {"0 0 31 * ?", "2025-04-01 00:00", "2025-05-31 00:00"},
      {"0 0 * * MON-fri", "2025-03-01 00:00", "2025-03-03 00:00"},
      {"0 0 * * 7", "2025-03-03 00:00", "2025-03-09 00:00"},
      {"0 0 * * 1/2", "2025-03-07 00:00", "2025-03-10 00:00"},
      {"0 0 13 * 5", "2025-03-07 00:00", "2025-03-13 00:00"},
      {"0 0 13 * 5", "2025-03-13 00:00", "2025-03-14 00:00"},
      {"@weekly", "2025-03-01 00:00", "2025-03-02 00:00"},
      {"@yearly", "2025-03-01 00:00", "2026-01-01 00:00"},
  };
  for (const auto& c : cases) {
    SCOPED_TRACE(c.schedule);
    const Result<Schedule> schedule = Schedule::Parse(c.schedule);
    ASSERT_TRUE(schedule.ok()) << schedule.status().message();
    EXPECT_EQ(schedule->NextAfter(Utc(c.after)), Utc(c.next));
    EXPECT_EQ(schedule->LatestDue(Utc(c.after), Utc(c.next) - 1), std::nullopt);
    EXPECT_EQ(schedule->LatestDue(Utc(c.after), Utc(c.next)), Utc(c.next));
    EXPECT_EQ(schedule->LatestDue(0, Utc(c.next) + 59), Utc(c.next));
  }
}

TEST(Cron, RefusesBadSchedulesByField) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "five fields"},
      {"0 * * * * *", "five fields"},
      {"@every 1h", "five fields"},
      {"60 * * * *", "minute \"60\" is not from 0 to 59"},
      {"1,,2 * * * *", "minute \"\""},
      {"*/0 * * * *", "step of the minute"},
      {"* 5-3 * * *", "hour \"5-3\" ends before it starts"},
      {"* * 0 * *", "day of month"},
      {"* * * january *", "month \"january\""},
      {"* * * * 99999999999", "day of week"},
      {"0 0 30 2 *", "never fires"},
  };
  for (const auto& [text, message] : cases) {
    EXPECT_THAT(Schedule::Parse(text).status().message(), testing::HasSubstr(message)) << text;
  }
}

}  // namespace
}  // namespace borealis::cron
