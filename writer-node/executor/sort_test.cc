#include "writer-node/executor/sort.h"

#include <gtest/gtest.h>

#include "writer-node/fake_storage/fake_storage.h"

namespace borealis::executor {
namespace {

class CancelledByTimer : public sql::SessionContext {
 public:
  SqlStatus CheckCancel() override {
    return cancelled ? SqlStatus("57014", "cancelled") : SqlStatus();
  }
  bool cancelled = false;
};

// (some number below `values`, its place)
std::vector<Row> Rows(int64_t size, int64_t values) {
  std::vector<Row> rows;
  for (int64_t i = 0; i < size; i++) {
    rows.push_back({Datum::Int(i * 7919 % values), Datum::Int(i)});
  }
  return rows;
}

const RowLess kByNumber({{.slot = 0}}, {sql::Type{sql::oid::kInt8}, sql::Type{sql::oid::kInt8}});

TEST(SortRows, IsStableAtEachSize) {
  fake_storage::RunInFiber([](env::Loop&) {
    const planner::Plan plan;
    ExecState state(plan, {});
    for (int64_t size : {0, 1, 2, 255, 256, 257, 512, 513, 1000, 5000}) {
      std::vector<Row> rows = Rows(size, 101);
      ASSERT_TRUE(SortRows(&state, kByNumber, &rows).ok());
      ASSERT_EQ(std::ssize(rows), size);
      for (size_t i = 1; i < rows.size(); i++) {
        const auto number = [&](size_t row) { return rows[row][0].int_value(); };
        const auto place = [&](size_t row) { return rows[row][1].int_value(); };
        ASSERT_LE(number(i - 1), number(i)) << size;
        if (number(i - 1) < number(i)) continue;
        ASSERT_LT(place(i - 1), place(i)) << size;
      }
    }
  });
}

TEST(SortRows, LetsOthersRunAndEndsWhenCancelled) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    const planner::Plan plan;
    CancelledByTimer session;
    ExecContext context;
    context.session = &session;
    ExecState state(plan, context);
    std::vector<Row> rows = Rows(300'000, 299'993);
    const env::TimerId timer =
        loop.RunAfter(std::chrono::milliseconds(1), [&] { session.cancelled = true; });
    EXPECT_EQ(SortRows(&state, kByNumber, &rows).sqlstate(), "57014");
    loop.Cancel(timer);
  });
}

}  // namespace
}  // namespace borealis::executor
