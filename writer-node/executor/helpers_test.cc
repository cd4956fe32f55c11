#include "writer-node/executor/helpers.h"

#include <gtest/gtest.h>

#include <functional>
#include <latch>
#include <utility>

#include "common/env/loop_lock.h"
#include "common/sql/long_work.h"
#include "writer-node/fake_storage/fake_storage.h"

namespace borealis::executor {
namespace {

struct ScriptedJob final : HelperJob {
  explicit ScriptedJob(std::function<bool()> script) : body(std::move(script)) {}
  bool Run() override {
    started.count_down();
    return body();
  }
  const std::function<bool()> body;
  std::latch started{1};
};

void PushAndAwaitStart(HelperQueue* queue, std::function<bool()> body) {
  const auto job = std::make_shared<ScriptedJob>(std::move(body));
  queue->Push(job);
  job->started.wait();
}

bool RunUntilAbandoned() {
  while (sql::CheckRoomFor(0).ok()) {
  }
  return false;
}

sql::SqlStatus NeverCancelled() {
  return {};
}

TEST(HelperQueue, ReturnsJobsInOrderAndHandsBackThoseThatFail) {
  fake_storage::RunInFiber([](env::Loop&) {
    HelperPool pool(1);
    HelperQueue queue(&pool, 1, NeverCancelled);
    PushAndAwaitStart(&queue, [] { return false; });
    PushAndAwaitStart(&queue, [] { return true; });
    PushAndAwaitStart(&queue, [] {
      env::HoldLoopLock();
      return true;
    });
    PushAndAwaitStart(&queue, [] { return sql::CheckRoomFor(64u << 20).ok(); });
    for (const bool done : {false, true, false, false}) EXPECT_EQ(queue.Take()->done, done);
  });
}

TEST(HelperQueue, DoesNotWaitForTheJobOfAnotherStatement) {
  fake_storage::RunInFiber([](env::Loop&) {
    HelperPool pool(1);
    HelperQueue other(&pool, 1, NeverCancelled), queue(&pool, 1, NeverCancelled);
    PushAndAwaitStart(&other, RunUntilAbandoned);
    queue.Push(std::make_shared<ScriptedJob>([] { return true; }));
    EXPECT_FALSE(queue.Take()->done);
  });
}

TEST(HelperQueue, EndsTheWaitWhenCancelled) {
  fake_storage::RunInFiber([](env::Loop&) {
    HelperPool pool(1);
    int checks = 0;
    HelperQueue queue(&pool, 1, [&checks] {
      return ++checks < 3 ? sql::SqlStatus() : sql::SqlStatus("57014", "cancelled");
    });
    PushAndAwaitStart(&queue, RunUntilAbandoned);
    EXPECT_EQ(queue.Take().status().sqlstate(), "57014");
  });
}

}  // namespace
}  // namespace borealis::executor
