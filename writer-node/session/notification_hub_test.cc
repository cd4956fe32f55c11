#include "writer-node/session/notification_hub.h"

#include <gtest/gtest.h>

#include "writer-node/fake_storage/fake_storage.h"

namespace borealis::session {
namespace {

TEST(NotificationHub, AGapInTheStreamEndsEveryListener) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    fake_storage::FakeCluster cluster(&loop);
    fake_storage::FakeStorage storage(&cluster, "w-0");
    NotificationHub hub(&storage);
    int wakes = 0;
    NotificationQueue queue;
    queue.wake = [&] { ++wakes; };
    hub.Subscribe(5, "c", &queue);

    const Bytes key = NotificationKey(0);
    Bytes value;
    AppendNotification(&value, {1, 5, "c", "heard"});
    AppendNotification(&value, {1, 6, "c", "of another database"});
    wire::StreamRequest request;
    request.accesses.push_back({wire::Op::kPut, key, value});
    hub.OnApplied(request);
    ASSERT_EQ(queue.waiting.size(), 1u);
    EXPECT_EQ(queue.waiting.front()->payload, "heard");

    hub.OnGap(Version(9));
    hub.OnApplied(request);
    EXPECT_EQ(queue.loss, NotificationQueue::Loss::kGap);
    EXPECT_EQ(wakes, 2);
    EXPECT_EQ(hub.usage(), 0);
  });
}

}  // namespace
}  // namespace borealis::session
