// How the client finds the leader.
#include <gtest/gtest.h>

#include "writer-node/storage_client/members_test_util.h"

namespace borealis::storage_client::test {
namespace {

TEST(StorageClient, FollowsANewLeader) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.Put("a", "1").ok());
    f.group.leader = MemberId(3);
    EXPECT_EQ(f.Put("a", "2")->kind, wire::VerdictKind::kAccepted);
    EXPECT_EQ(f.client->leader(), MemberId(3));
    f.group.leader = MemberId(2);
    EXPECT_TRUE(f.client->ReadIndex(Milliseconds(1000)).ok());
    EXPECT_EQ(f.client->leader(), MemberId(2));
  });
}

TEST(StorageClient, LeavesAHungLeader) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.Put("a", "1").ok());
    f.member(1).mute = true;
    f.group.leader = MemberId(3);
    EXPECT_EQ(f.Put("a", "2")->kind, wire::VerdictKind::kAccepted);
    EXPECT_TRUE(f.client->ReadIndex(Milliseconds(2000)).ok());
  });
}

// The others name a dead leader until they elect another: they are asked now and then, not as fast
// as they answer.
TEST(StorageClient, ADeadLeaderThatIsStillNamedIsWaitedFor) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.Put("a", "1").ok());
    f.member(1).Kill();
    while (f.client->members_up() > 2)
      ASSERT_TRUE(env::FiberSleep(std::chrono::milliseconds(1)).ok());
    env::FiberHandle read = env::Spawn(
        f.loop, "read", [&] { EXPECT_TRUE(f.client->ReadIndex(Milliseconds(10000)).ok()); });
    env::FiberHandle write = env::Spawn(
        f.loop, "write", [&] { EXPECT_TRUE(f.Put("a", "2", Milliseconds(10000)).ok()); });
    ASSERT_TRUE(env::FiberSleep(std::chrono::milliseconds(300)).ok());
    f.group.leader = MemberId(3);
    read.Join();
    write.Join();
    // One in ten milliseconds is 30 of each.
    EXPECT_LE(f.member(2).commit_frames + f.member(3).commit_frames, 60);
    EXPECT_LE(f.member(2).read_indexes + f.member(3).read_indexes, 60);
  });
}

TEST(StorageClient, ALeaderThatIsSlowForLongAnswersInTheEnd) {
  WithMembers([](Fixture& f) {
    f.member(1).answers_after = std::chrono::milliseconds(800);
    const auto version = f.client->ReadIndex(Milliseconds(20000));
    EXPECT_TRUE(version.ok()) << version.status().ToString();
    Storage::LockRequest request;
    request.session = 1;
    request.object = "x";
    const auto lock = f.client->AcquireLock(request, Milliseconds(20000));
    EXPECT_TRUE(lock.ok()) << lock.status().ToString();
    f.member(1).answers_after = env::Duration(0);
  });
}

// As when the leader's zone is cut off: a request to its neighbour would cost another timeout.
TEST(StorageClient, WhoIsCutOffWithTheLeaderIsNotWaitedFor) {
  for (const auto& [neighbour, successor] : {std::pair(2u, 3u), std::pair(3u, 2u)}) {
    for (const FrameType request : {FrameType::kCommitBatch, FrameType::kReadIndex}) {
      WithMembers([request, neighbour = neighbour, successor = successor](Fixture& f) {
        ASSERT_TRUE(f.Put("a", "1").ok());
        f.member(1).mute = f.member(neighbour).mute = true;
        f.group.leader = MemberId(successor);
        EXPECT_TRUE(request == FrameType::kCommitBatch
                        ? f.Put("a", "2").ok()
                        : f.client->ReadIndex(Milliseconds(3000)).ok());
        EXPECT_TRUE(f.member(1).ignored.contains(request));
        EXPECT_FALSE(f.member(neighbour).ignored.contains(request)) << "member " << neighbour;
      });
    }
  }
}

TEST(StorageClient, TheSilentAreLeftAloneHoweverLongTheElectionTakes) {
  WithMembers([](Fixture& f) {
    ASSERT_TRUE(f.Put("a", "1").ok());
    f.member(1).mute = f.member(3).mute = true;
    f.loop.RunAfter(std::chrono::milliseconds(2500), [&] { f.group.leader = MemberId(2); });
    EXPECT_TRUE(f.Put("a", "2", Milliseconds(10000)).ok());
    EXPECT_FALSE(f.member(3).ignored.contains(FrameType::kCommitBatch));
  });
}

TEST(StorageClient, ALeaderThatWasSilentIsFoundAgain) {
  WithMembers([](Fixture& f) {
    ASSERT_TRUE(f.Put("a", "1").ok());
    f.member(1).mute = true;
    f.loop.RunAfter(std::chrono::milliseconds(700), [&] { f.member(1).mute = false; });
    EXPECT_TRUE(f.Put("a", "2", Milliseconds(10000)).ok());
  });
}

}  // namespace
}  // namespace borealis::storage_client::test
