#include "writer-node/storage_client/storage_client.h"

#include <gtest/gtest.h>

#include "writer-node/storage_client/members_test_util.h"

namespace borealis::storage_client::test {
namespace {

// The parts of a large transaction, with an answer lost on the way of a chunk and of the final
// part.
TEST(StorageClient, PartsArriveOnceWhateverIsLost) {
  WithMembers([](Fixture& f) {
    const TxnId txn = f.client->NextTxnId();
    const auto send = [&](const TxnId& id, const wire::PartOf& part, const std::string& key) {
      wire::RequestBuilder builder;
      builder.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, kPrefix + key, "v", Version());
      builder.SetPart(part);
      return f.client->Commit(id, builder, Milliseconds(5000));
    };
    EXPECT_EQ(send(f.client->NextTxnId(), {wire::Part::kChunk, txn.sequence, 0}, "a")->kind,
              wire::VerdictKind::kStaged);
    f.member(1).lose_verdicts = true;
    EXPECT_EQ(send(f.client->NextTxnId(), {wire::Part::kChunk, txn.sequence, 1}, "b")->kind,
              wire::VerdictKind::kStaged);
    EXPECT_TRUE(f.group.cluster.Dump().empty());
    f.member(1).lose_verdicts = true;
    const auto verdict = send(txn, {wire::Part::kFinal, 0, 2}, "c");
    EXPECT_EQ(verdict->kind, wire::VerdictKind::kAccepted);
    EXPECT_EQ(f.group.cluster.version(), verdict->version);
    EXPECT_EQ(f.group.cluster.Dump().size(), 3u);
    // One that is given up is ended with the members, too.
    const TxnId abandoned = f.client->NextTxnId();
    EXPECT_TRUE(send(f.client->NextTxnId(), {wire::Part::kChunk, abandoned.sequence, 0}, "d").ok());
    f.client->Abandon(abandoned);
    for (int i = 0; i < 500 && f.group.cluster.open_large() > 0; ++i) {
      EXPECT_TRUE(env::FiberSleep(std::chrono::milliseconds(2)).ok());
    }
    EXPECT_EQ(f.group.cluster.open_large(), 0u);
    // Also when it is old: what commits meanwhile does not put it below the watermark.
    const TxnId old = f.client->NextTxnId();
    EXPECT_TRUE(send(f.client->NextTxnId(), {wire::Part::kChunk, old.sequence, 0}, "e").ok());
    for (int i = 0; i < 3000; ++i) f.client->Abandon(f.client->NextTxnId());
    f.client->Abandon(old);
    EXPECT_TRUE(f.Put("f", "1").ok());
    EXPECT_LT(f.member(1).watermark, old.sequence);
  });
}

TEST(StorageClient, AChunkThatOvertakesIsSentAgain) {
  WithMembers([](Fixture& f) {
    const TxnId txn = f.client->NextTxnId();
    const auto stage = [&](const TxnId& id, uint64_t before) {
      wire::RequestBuilder builder;
      builder.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, kPrefix + std::to_string(before),
                       "v", Version());
      builder.SetPart({wire::Part::kChunk, txn.sequence, before});
      return f.client->Commit(id, builder, Milliseconds(30000))->kind;
    };
    EXPECT_EQ(stage(f.client->NextTxnId(), 0), wire::VerdictKind::kStaged);
    // The member refuses the first of the next two, as one does whose queue is full.
    const TxnId second = f.client->NextTxnId(), third = f.client->NextTxnId();
    f.member(1).refuse_once = second;
    env::FiberHandle earlier = env::Spawn(
        f.loop, "chunk", [&] { EXPECT_EQ(stage(second, 1), wire::VerdictKind::kStaged); });
    env::FiberHandle later = env::Spawn(
        f.loop, "chunk", [&] { EXPECT_EQ(stage(third, 2), wire::VerdictKind::kStaged); });
    earlier.Join();
    later.Join();
    // With nothing before it, a chunk that does not fit is malformed for good.
    EXPECT_EQ(stage(f.client->NextTxnId(), 9), wire::VerdictKind::kMalformed);
    f.client->Abandon(txn);
  });
}

TEST(StorageClient, FollowsTheGroupAwayFromItsFlags) {
  WithMembers([](Fixture& f) {
    f.members.push_back(std::make_unique<FakeMember>(&f.group, f.network, MemberId(4)));
    const auto connected_to = [&](size_t count) {
      for (int i = 0; i < 1000 && f.client->members_up() != count; ++i) {
        EXPECT_TRUE(env::FiberSleep(std::chrono::milliseconds(2)).ok());
      }
      return f.client->members_up() == count;
    };
    // Member 2's address of the flags counts; a learner is none to ask; 1 and 3 are not there.
    const wire::GroupMember stays{MemberId(2), true, "nowhere:1", "z2"};
    f.member(3).Tell({LogIndex(7),
                      {stays,
                       {MemberId(4), true, f.member(4).address, "z1"},
                       {MemberId(5), false, "nowhere:1", "z1"}}});
    EXPECT_TRUE(connected_to(2));
    f.group.leader = MemberId(4);
    EXPECT_TRUE(f.Put("a", "1").ok());
    f.member(2).Tell({LogIndex(6), {stays}});  // older news
    f.member(1).Kill();
    f.member(3).Kill();
    f.member(2).Kill();
    EXPECT_TRUE(connected_to(1));
    EXPECT_TRUE(f.Put("b", "2").ok());
    EXPECT_EQ(f.client->stream_source(), MemberId(4));
  });
}

TEST(StorageClient, CommitsReadsAndFollowsTheStream) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.client->incarnation());
    EXPECT_EQ(f.client->stream_source(), MemberId(2));  // of its zone
    auto verdict = f.Put("a", "1");
    ASSERT_TRUE(verdict.ok());
    ASSERT_EQ(verdict->kind, wire::VerdictKind::kAccepted);
    EXPECT_TRUE(f.client->WaitForLocal(verdict->version, Milliseconds(1000)).ok());
    EXPECT_EQ(f.recorder.rows[kPrefix + "a"], "1");  // its own, with the accesses
    EXPECT_EQ(*f.client->ReadIndex(Milliseconds(1000)), verdict->version);
    const Bytes keys[] = {kPrefix + "a", kPrefix + "b"};
    auto values = f.client->MultiGet(verdict->version, keys);
    ASSERT_TRUE(values.ok());
    EXPECT_EQ((*values)[0], "1");
    EXPECT_FALSE((*values)[1].has_value());
    auto page = f.client->Scan(verdict->version, {kPrefix, wire::PrefixEnd(kPrefix), false, 10, 0});
    ASSERT_TRUE(page.ok());
    EXPECT_EQ(page->rows.size(), 1u);
    // Another writer's commit arrives as well.
    FakeStorage other(&f.group.cluster, "w-1");
    wire::RequestBuilder builder;
    builder.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, kPrefix + "b", "2",
                     verdict->version);
    EXPECT_TRUE(other.Commit(other.NextTxnId(), builder, {}).ok());
    EXPECT_TRUE(f.client->WaitForLocal(f.group.cluster.version(), Milliseconds(1000)).ok());
    EXPECT_EQ(f.recorder.rows[kPrefix + "b"], "2");
  });
}

TEST(StorageClient, OpensInTheEndWhenTheQuorumGoesHalfWay) {
  WithMembers([](Fixture& f) {
    for (auto& member : f.members) member->lose_read_indexes = true;
    obs::Registry metrics;
    StorageClient client(f.loop, f.network, f.random, obs::Logger(), &metrics, f.options);
    while (!client.incarnation()) EXPECT_FALSE(client.Open(Milliseconds(50)).ok());
    const Incarnation incarnation = client.incarnation();
    EXPECT_FALSE(client.Open(Milliseconds(50)).ok());
    for (auto& member : f.members) member->lose_read_indexes = false;
    EXPECT_TRUE(client.Open(Milliseconds(3000)).ok());
    EXPECT_TRUE(f.Put("a", "1").ok());
    EXPECT_TRUE(client.WaitForLocal(f.group.cluster.version(), Milliseconds(3000)).ok());
    // Again, without a majority: there is nothing left to do.
    for (auto& member : f.members) member->lose_read_indexes = true;
    EXPECT_TRUE(client.Open(Milliseconds(50)).ok());
    EXPECT_EQ(client.incarnation(), incarnation);
    client.Stop();
  });
}

TEST(StorageClient, OneTurnIsOneBatchAndReadIndexesAreShared) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.Put("warm", "1").ok());
    const int frames = f.member(1).commit_frames;
    const int reads = f.member(1).read_indexes;
    std::vector<env::FiberHandle> fibers;
    int committed = 0, read = 0;
    for (int i = 0; i < 50; ++i) {
      fibers.push_back(
          env::Spawn(f.loop, "c", [&, i] { committed += f.Put(std::to_string(i), "x").ok(); }));
      fibers.push_back(
          env::Spawn(f.loop, "r", [&] { read += f.client->ReadIndex(Milliseconds(1000)).ok(); }));
    }
    for (auto& fiber : fibers) fiber.Join();
    EXPECT_EQ(committed, 50);
    EXPECT_EQ(read, 50);
    EXPECT_LE(f.member(1).commit_frames - frames, 3);
    EXPECT_LE(f.member(1).read_indexes - reads, 3);
  });
}

// The only request of the batch in flight gives up, and the leader hangs: those behind it go on.
TEST(StorageClient, WhoWaitsBehindOneThatGaveUpIsSent) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.Put("a", "1").ok());
    f.member(1).lose_answers = true;
    const int frames = f.member(1).commit_frames;
    env::FiberHandle first =
        env::Spawn(f.loop, "first", [&] { (void)f.Put("x", "1", Milliseconds(50)); });
    while (f.member(1).commit_frames == frames)
      ASSERT_TRUE(env::FiberSleep(std::chrono::milliseconds(1)).ok());
    env::FiberHandle second = env::Spawn(f.loop, "second", [&] {
      const auto verdict = f.Put("y", "1", Milliseconds(10000));
      EXPECT_TRUE(verdict.ok()) << verdict.status().ToString();
    });
    // Its last sign of life, so that its silence is noticed after the first has given up.
    ASSERT_TRUE(env::FiberSleep(std::chrono::milliseconds(300)).ok());
    f.member(1).lose_answers = false;
    EXPECT_TRUE(f.client->ReadIndex(Milliseconds(5000)).ok());
    f.member(1).mute = true;
    f.group.leader = MemberId(3);
    first.Join();
    second.Join();
  });
}

TEST(StorageClient, ABusyLeaderIsNotAskedTwice) {
  WithMembers([](Fixture& f) {
    f.member(1).work = std::chrono::milliseconds(250);
    ASSERT_TRUE(f.Put("warm", "1").ok());  // the round trip is long: batches leave ahead
    const int frames = f.member(1).commit_frames;
    std::vector<env::FiberHandle> fibers;
    for (int i = 0; i < 4; ++i) {
      fibers.push_back(env::Spawn(
          f.loop, "put", [&f, i] { EXPECT_TRUE(f.Put("k" + std::to_string(i), "1").ok()); }));
      EXPECT_TRUE(env::FiberSleep(std::chrono::milliseconds(5)).ok());
    }
    for (env::FiberHandle& fiber : fibers) fiber.Join();  // the last after a second
    EXPECT_EQ(f.member(1).commit_frames - frames, 4);
    EXPECT_EQ(f.member(2).commit_frames + f.member(3).commit_frames, 0);
  });
}

// So many values of 3 MiB at once, after `pause` another, and `more`; what became of them.
struct Flood {
  Flood(Fixture& f, int count, env::Duration pause, int more = 0) {
    const std::string large(3 << 20, 'x');
    std::vector<env::FiberHandle> fibers;
    for (int i = 0; i <= count + more; ++i) {
      if (i >= count) (void)env::FiberSleep(i == count ? pause : std::chrono::milliseconds(150));
      fibers.push_back(env::Spawn(f.loop, "put", [&, i] {
        const auto verdict = f.Put("k" + std::to_string(i), large, Milliseconds(60000));
        committed += verdict.ok();
        refused += verdict.code() == Code::kResourceExhausted;
      }));
    }
    for (env::FiberHandle& fiber : fibers) fiber.Join();
    EXPECT_EQ(committed + refused, count + 1 + more);
  }
  int committed = 0;
  int refused = 0;
};

TEST(StorageClient, MoreThanMayWaitIsRefusedAtOnce) {
  WithMembers([](Fixture& f) {
    f.member(1).work = std::chrono::milliseconds(30);
    const Flood flood(f, 60, env::Duration(0));
    EXPECT_GE(flood.refused, 10);  // 128 MiB are 42 of them, and some were done meanwhile
    EXPECT_GE(flood.committed, 42);
    EXPECT_EQ(f.member(1).commit_frames, flood.committed);
    EXPECT_TRUE(f.Put("after", "1").ok());
  });
}

TEST(StorageClient, WhatWouldWaitForTooLongIsRefusedAtOnce) {
  WithMembers([](Fixture& f) {
    // They take 7.6 s. After 5 s the oldest that waits has done so for longer than allowed, and the
    // queue is far from empty, however busy this machine is. Where it stood still for a moment, the
    // leader counts as silent, which admits one: hence more than one are tried.
    f.member(1).work = std::chrono::milliseconds(200);
    const Flood flood(f, 38, std::chrono::seconds(5), 4);
    EXPECT_GE(flood.committed, 38);
    EXPECT_GE(flood.refused, 1);
  });
}

TEST(StorageClient, LostVerdictIsAskedForAgainAndCommitsOnce) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.Put("a", "1").ok());
    const Version before = f.group.cluster.version();
    f.member(1).lose_verdicts = true;
    auto verdict = f.Put("a", "2");
    ASSERT_TRUE(verdict.ok());
    EXPECT_EQ(verdict->kind, wire::VerdictKind::kAccepted);
    EXPECT_EQ(f.group.cluster.version(), before.Next());
  });
}

// Nothing but the question for its id can tell what became of it.
TEST(StorageClient, ACommitThatTimesOutIsResolvedByItsId) {
  WithMembers(
      [](Fixture& f) {
        EXPECT_TRUE(f.Put("a", "1").ok());
        const Version before = f.group.cluster.version();
        f.member(1).keep_verdicts = true;
        const auto verdict = f.Put("a", "2", Milliseconds(100));
        ASSERT_TRUE(verdict.ok()) << verdict.status().ToString();
        EXPECT_EQ(verdict->kind, wire::VerdictKind::kAccepted);
        EXPECT_EQ(verdict->version, before.Next());
        EXPECT_EQ(f.group.cluster.version(), before.Next());
      },
      Milliseconds(20000));
}

// Commits as another writer, so that only the stream can bring the version.
void CommitElsewhere(Fixture& f) {
  FakeStorage other(&f.group.cluster, "elsewhere");
  wire::RequestBuilder builder;
  builder.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, kPrefix + "elsewhere", "v",
                   f.group.cluster.version());
  EXPECT_TRUE(other.Commit(other.NextTxnId(), builder, Milliseconds(1000)).ok());
}

TEST(StorageClient, AnOwnVerdictForTheNextVersionNeedsNoStream) {
  WithMembers([](Fixture& f) {
    for (auto& member : f.members) member->HoldStream(true);
    const auto next = f.Put("a", "1");
    ASSERT_TRUE(next.ok());
    EXPECT_EQ(f.client->local_version(), next->version);
    EXPECT_EQ(f.recorder.rows[kPrefix + "a"], "1");
    CommitElsewhere(f);
    const auto later = f.Put("a", "2");
    ASSERT_TRUE(later.ok());
    EXPECT_EQ(f.client->local_version(), next->version);
    for (auto& member : f.members) member->HoldStream(false);
    EXPECT_TRUE(f.client->WaitForLocal(later->version, Milliseconds(10000)).ok());
    EXPECT_EQ(f.recorder.versions.size(), 3u);
  });
}

TEST(StorageClient, StreamMovesFromASilentMemberWithoutGapOrRepeat) {
  WithMembers([](Fixture& f) {
    for (int i = 0; i < 5; ++i) EXPECT_TRUE(f.Put("k" + std::to_string(i), "v").ok());
    ASSERT_EQ(f.client->stream_source(), MemberId(2));
    f.member(2).mute = true;
    CommitElsewhere(f);
    for (int i = 5; i < 10; ++i) EXPECT_TRUE(f.Put("k" + std::to_string(i), "v").ok());
    EXPECT_TRUE(f.client->WaitForLocal(f.group.cluster.version(), Milliseconds(2000)).ok());
    EXPECT_NE(f.client->stream_source(), MemberId(2));
    f.members[2]->Kill();
    f.members[0]->mute = false;
    EXPECT_TRUE(f.Put("last", "v").ok());
    EXPECT_TRUE(f.client->WaitForLocal(f.group.cluster.version(), Milliseconds(2000)).ok());
    for (size_t i = 1; i < f.recorder.versions.size(); ++i) {
      EXPECT_EQ(f.recorder.versions[i], f.recorder.versions[i - 1] + 1);
    }
    EXPECT_EQ(f.recorder.versions.size(), 12u);
    EXPECT_EQ(f.recorder.gaps, 0);
  });
}

TEST(StorageClient, ARestartOfTheStreamLeavesNothingBehind) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.Put("a", "1").ok());
    EXPECT_TRUE(f.client->WaitForLocal(f.group.cluster.version(), Milliseconds(2000)).ok());
    // The source falls silent, and no member has what it would have brought next.
    f.member(2).mute = true;
    CommitElsewhere(f);
    auto verdict = f.Put("b", "1");
    ASSERT_TRUE(verdict.ok());
    EXPECT_EQ(f.client->kept_requests(), 1u);
    for (auto& member : f.members) member->trimmed = verdict->version;
    EXPECT_TRUE(f.client->WaitForLocal(verdict->version, Milliseconds(3000)).ok());
    EXPECT_EQ(f.recorder.gaps, 1);
    EXPECT_EQ(f.client->kept_requests(), 0u) << "an own request that the stream will never bring";
  });
}

TEST(StorageClient, ARestartOfTheStreamUnsubscribesAtTheOldSource) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.Put("a", "1").ok());
    EXPECT_TRUE(f.client->WaitForLocal(f.group.cluster.version(), Milliseconds(2000)).ok());
    f.member(2).mute = true;
    CommitElsewhere(f);
    EXPECT_TRUE(f.client->WaitForLocal(f.group.cluster.version(), Milliseconds(2000)).ok());
    const MemberId old = f.client->stream_source();
    ASSERT_NE(old, MemberId(2));
    f.member(2).mute = false;
    // An own commit whose bytes nobody has kept: too large, and its outcome stays unknown.
    for (auto& member : f.members) member->HoldStream(true);
    f.member(1).lose_answers = true;
    auto lost = f.Put("c", std::string(2u << 20, 'x'), Milliseconds(300));
    EXPECT_EQ(lost.code(), Code::kOutcomeUnknown) << lost.status().ToString();
    f.member(1).lose_answers = false;
    for (auto& member : f.members) member->HoldStream(false);
    EXPECT_TRUE(f.client->WaitForLocal(f.group.cluster.version(), Milliseconds(5000)).ok());
    for (int i = 0; i < 500 && f.client->stream_source() != MemberId(2); ++i)
      EXPECT_TRUE(env::FiberSleep(std::chrono::milliseconds(2)).ok());
    EXPECT_EQ(f.client->stream_source(), MemberId(2));
    EXPECT_TRUE(env::FiberSleep(std::chrono::milliseconds(20)).ok());
    EXPECT_EQ(f.member(old.value()).live_subscriptions(), 0u);
  });
}

TEST(StorageClient, FindsOutWhatBecameOfUnknownCommits) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.Put("a", "1").ok());
    for (auto& member : f.members) member->mute = true;
    EXPECT_EQ(f.Put("b", "1", Milliseconds(100)).code(), Code::kOutcomeUnknown);
    EXPECT_EQ(f.client->kept_requests(), 1u);
    for (auto& member : f.members) member->mute = false;
    // It never arrived, and now it never will: nothing is kept for it any more.
    for (int i = 0; i < 3000 && f.client->kept_requests() > 0; ++i)
      EXPECT_TRUE(env::FiberSleep(std::chrono::milliseconds(2)).ok());
    EXPECT_EQ(f.client->kept_requests(), 0u);
  });
}

TEST(StorageClient, AskingForAnIdDecidesNothingThatMayStillCome) {
  WithMembers([](Fixture& f) {
    const TxnId open = f.client->NextTxnId();
    EXPECT_EQ(f.client->Inquire(open, Milliseconds(1000))->kind, wire::VerdictKind::kUnseen);
    const TxnId next{open.incarnation, open.sequence + 1};
    EXPECT_EQ(f.client->Inquire(next, Milliseconds(1000)).code(), Code::kNotFound);
    EXPECT_EQ(f.Put("a", "1")->kind, wire::VerdictKind::kAccepted);
    EXPECT_EQ(f.client->Inquire(next, Milliseconds(1000))->kind, wire::VerdictKind::kAccepted);
    wire::RequestBuilder builder;
    builder.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, kPrefix + "b", "2",
                     f.group.cluster.version());
    EXPECT_EQ(f.client->Commit(open, builder, Milliseconds(1000))->kind,
              wire::VerdictKind::kAccepted);
    // Of another writer: neither its next id nor a writer to come.
    FakeStorage other(&f.group.cluster, "w-1");
    const TxnId theirs{other.incarnation(), 1};
    EXPECT_EQ(f.client->Inquire(theirs, Milliseconds(1000))->kind, wire::VerdictKind::kUnseen);
    EXPECT_EQ(f.client->Inquire({Incarnation(99), 1}, Milliseconds(1000)).code(), Code::kNotFound);
    wire::RequestBuilder second;
    second.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, kPrefix + "c", "2",
                    f.group.cluster.version());
    EXPECT_EQ(other.Commit(other.NextTxnId(), second, {})->kind, wire::VerdictKind::kAccepted);
  });
}

TEST(StorageClient, AnAbandonedIdIsAnsweredOnOtherWriters) {
  WithMembers([](Fixture& f) {
    const TxnId told = f.client->NextTxnId();
    EXPECT_EQ(f.group.cluster.Inquire(told)->kind, wire::VerdictKind::kUnseen);
    f.client->Abandon(told);
    for (int i = 0; i < 1000; ++i) {
      if (f.group.cluster.Inquire(told)->kind == wire::VerdictKind::kAborted) return;
      EXPECT_TRUE(env::FiberSleep(std::chrono::milliseconds(2)).ok());
    }
    ADD_FAILURE() << "nobody will ever know that it was rolled back";
  });
}

// A standby may wait for its lock for days: the members forget verdicts all the same.
TEST(StorageClient, ALockThatWaitsHoldsNoVerdicts) {
  WithMembers([](Fixture& f) {
    Storage::LockRequest request;
    request.session = 1;
    request.object = "leader";
    const auto held = f.client->AcquireLock(request, Milliseconds(3000));
    ASSERT_TRUE(held.ok()) << held.status().ToString();
    EXPECT_EQ(held->state, wire::LockState::kHeld);
    Result<Storage::LockAnswer> later = Cancelled("not answered");
    env::FiberHandle standby = env::Spawn(f.loop, "standby", [&] {
      request.session = 2;
      later = f.client->AcquireLock(request, Milliseconds(3000));
    });
    while (f.group.locks_asked < 2) ASSERT_TRUE(env::FiberSleep(std::chrono::milliseconds(1)).ok());
    // The answer is on its way; what is behind it on the same channel comes after it.
    EXPECT_TRUE(f.Put("a", "1").ok());
    for (int i = 0; i < 5000; ++i) f.client->Abandon(f.client->NextTxnId());
    const TxnId newest = f.client->NextTxnId();
    f.client->Abandon(newest);
    EXPECT_TRUE(f.Put("b", "1").ok());
    EXPECT_GE(f.member(1).watermark + StorageClientOptions().verdicts_kept, newest.sequence);
    f.client->ReleaseLocks({held->lock}, Milliseconds(3000));
    standby.Join();
    ASSERT_TRUE(later.ok()) << later.status().ToString();
    EXPECT_EQ(later->state, wire::LockState::kHeld);
    f.client->ReleaseLocks({later->lock}, Milliseconds(3000));
    EXPECT_EQ(f.group.locks.StateOf(later->lock), certifier::LockState::kNone);
  });
}

TEST(StorageClient, AFewFibersReleaseManyLocks) {
  WithMembers([](Fixture& f) {
    std::vector<TxnId> locks;
    for (int i = 0; i < 5000; ++i) locks.push_back(f.client->NextTxnId());
    f.member(1).answers_after = std::chrono::milliseconds(300);
    env::FiberHandle release =
        env::Spawn(f.loop, "release", [&] { f.client->ReleaseLocks(locks, Milliseconds(30000)); });
    while (f.group.locks_asked == 0)
      ASSERT_TRUE(env::FiberSleep(std::chrono::milliseconds(1)).ok());
    ASSERT_TRUE(env::FiberSleep(std::chrono::milliseconds(50)).ok());
    EXPECT_LE(f.group.locks_asked, 1000);
    f.member(1).answers_after = env::Duration(0);
    release.Join();
    EXPECT_EQ(f.group.locks_seen.size(), locks.size());
  });
}

// One that was told its id early (pg_current_xact_id) and stays open: it ends at a bound.
TEST(StorageClient, AnIdThatIsNotUsedHoldsVerdictsUpToABound) {
  WithMembers([](Fixture& f) {
    const uint64_t bound = StorageClientOptions().ids_open_max;
    const auto pass = [&](uint64_t count) {
      for (uint64_t i = 0; i < count; ++i) f.client->Abandon(f.client->NextTxnId());
    };
    const auto commit = [&](const TxnId& txn, const wire::PartOf& part, const std::string& key) {
      wire::RequestBuilder builder;
      builder.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, kPrefix + key, "v",
                       f.group.cluster.version());
      builder.SetPart(part);
      return f.client->Commit(txn, builder, Milliseconds(5000));
    };
    const TxnId whole = f.client->NextTxnId();
    const TxnId rolled_back = f.client->NextTxnId();
    const TxnId large = f.client->NextTxnId();
    const TxnId staged = f.client->NextTxnId();
    EXPECT_TRUE(commit(f.client->NextTxnId(), {wire::Part::kChunk, staged.sequence, 0}, "s").ok());
    pass(bound - 10);
    const TxnId young = f.client->NextTxnId();
    EXPECT_TRUE(f.Put("a", "1").ok());
    EXPECT_EQ(f.member(1).watermark, whole.sequence - 1) << "within the bound";
    pass(10);
    EXPECT_TRUE(f.Put("b", "1").ok());
    EXPECT_EQ(f.member(1).watermark, staged.sequence - 1) << "something was sent for that one";
    const int frames = f.member(1).commit_frames;
    EXPECT_EQ(commit(whole, {}, "c")->kind, wire::VerdictKind::kAborted);
    EXPECT_EQ(commit(f.client->NextTxnId(), {wire::Part::kChunk, large.sequence, 0}, "d")->kind,
              wire::VerdictKind::kAborted);
    EXPECT_EQ(f.member(1).commit_frames, frames) << "nothing of them is sent";
    f.client->Abandon(large);
    EXPECT_EQ(f.client->Inquire(rolled_back, Milliseconds(1000))->kind,
              wire::VerdictKind::kAborted);
    f.client->Abandon(rolled_back);
    EXPECT_EQ(commit(young, {}, "e")->kind, wire::VerdictKind::kAccepted);
    EXPECT_EQ(commit(staged, {wire::Part::kFinal, 0, 1}, "f")->kind, wire::VerdictKind::kAccepted);
  });
}

TEST(StorageClient, ReadsGoToAnotherMember) {
  WithMembers([](Fixture& f) {
    auto verdict = f.Put("a", "1");
    ASSERT_TRUE(verdict.ok());
    f.member(2).mute = true;
    const Bytes keys[] = {kPrefix + "a"};
    auto values = f.client->MultiGet(verdict->version, keys);
    ASSERT_TRUE(values.ok()) << values.status().ToString();
    EXPECT_EQ((*values)[0], "1");
  });
}

TEST(StorageClient, WhatOneDiskCannotReadIsReadFromAnother) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.Put("a", "1").ok());
    const std::vector<Bytes> keys{kPrefix + "a"};
    for (const Code error : {Code::kIoError, Code::kCorruption}) {
      f.member(2).read_error = error;  // that of the writer's zone
      const auto values = f.client->MultiGet(f.client->local_version(), keys);
      ASSERT_TRUE(values.ok()) << values.status().ToString();
      EXPECT_EQ((*values)[0], "1");
    }
  });
}

TEST(StorageClient, RemembersWhoServesReads) {
  WithMembers([](Fixture& f) {
    const auto verdict = f.Put("a", "1");
    ASSERT_TRUE(verdict.ok());
    f.member(2).lose_reads = true;  // the nearest
    const Bytes keys[] = {kPrefix + "a"};
    const env::MonotonicTime began = f.loop.clock().Monotonic();
    for (int i = 0; i < 100; ++i) {
      ASSERT_TRUE(f.client->MultiGet(verdict->version, keys).ok());
    }
    const auto seconds =
        std::chrono::duration_cast<std::chrono::seconds>(f.loop.clock().Monotonic() - began);
    EXPECT_LE(f.member(2).reads, 2 + seconds.count());
    // It is asked again, and found to serve.
    f.member(2).lose_reads = false;
    const int before = f.member(2).reads;
    while (f.member(2).reads < before + 10) {
      ASSERT_TRUE(f.client->MultiGet(verdict->version, keys).ok());
      ASSERT_TRUE(env::FiberSleep(std::chrono::milliseconds(5)).ok());
    }
  });
}

TEST(StorageClient, SaysWhatItKnowsWhenThereIsNoQuorum) {
  WithMembers([](Fixture& f) {
    EXPECT_TRUE(f.Put("a", "1").ok());
    // All refuse, as in an election that does not end: nothing was taken by anyone.
    f.group.leader = MemberId();
    EXPECT_EQ(f.Put("b", "1", Milliseconds(100)).code(), Code::kUnavailable);
    for (auto& member : f.members) member->mute = true;
    EXPECT_EQ(f.client->ReadIndex(Milliseconds(100)).code(), Code::kUnavailable);
    // Something was sent: nobody knows.
    EXPECT_EQ(f.Put("b", "1", Milliseconds(100)).code(), Code::kOutcomeUnknown);
    for (auto& member : f.members) member->Kill();
    while (f.client->members_up() > 0)
      EXPECT_TRUE(env::FiberSleep(std::chrono::milliseconds(2)).ok());
    // Nothing was sent: it did not happen.
    EXPECT_EQ(f.Put("c", "1", Milliseconds(100)).code(), Code::kUnavailable);
  });
}

}  // namespace
}  // namespace borealis::storage_client::test
