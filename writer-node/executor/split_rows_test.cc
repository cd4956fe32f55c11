#include "writer-node/executor/split_rows.h"

#include <gtest/gtest.h>

#include <string>

#include "writer-node/fake_storage/fake_storage.h"

namespace borealis::executor {
namespace {

// Only the first hundred parts get rows, of which a few are larger than a page.
constexpr int64_t kUsedParts = 100;

Row SplitRow(int64_t number) {
  const auto bytes = static_cast<size_t>(number % 1009 == 0 ? 100'000 : number % 40);
  return {Datum::Int(number), Datum::String(std::string(bytes, 'x'))};
}

TEST(SplitRows, ReturnsTheRowsOfEachPartInOrder) {
  fake_storage::RunInFiber([](env::Loop&) {
    spill::Workspace workspace({.directory = ::testing::TempDir()});
    const planner::Plan plan;
    ExecContext context;
    context.space = {&workspace, std::make_shared<spill::DiskQuota>()};
    ExecState state(plan, context);
    for (const int64_t count : {0, 50, 100'000}) {
      SplitRows rows(&state);
      for (int64_t n = 0; n < count; ++n) {
        ASSERT_TRUE(rows.Append(static_cast<size_t>(n % kUsedParts), SplitRow(n)).ok());
      }
      EXPECT_EQ(context.space.quota->used > 0, count == 100'000);
      Row row;
      for (size_t part = 0; part < SplitRows::kParts; ++part) {
        const auto first = static_cast<int64_t>(part);
        for (int64_t n = first; first < kUsedParts && n < count; n += kUsedParts) {
          ASSERT_TRUE(*rows.Take(part, &row)) << n;
          ASSERT_TRUE(std::ranges::equal(row, SplitRow(n), sql::Identical)) << n;
        }
        ASSERT_FALSE(*rows.Take(part, &row)) << part;
      }
    }
  });
}

}  // namespace
}  // namespace borealis::executor
