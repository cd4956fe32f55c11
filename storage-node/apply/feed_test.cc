#include <gtest/gtest.h>

#include "storage-node/apply/state_machine.h"

namespace borealis::apply {
namespace {

class Feed : public ::testing::Test {
 protected:
  void SetUp() override {
    Decide(wire::EncodeLevel(wire::kLevel2));
    wire::IncarnationEntry allocate;
    allocate.writer_name = "writer";
    Decide(wire::EncodeIncarnation(allocate));
  }
  Decided Decide(const Bytes& payload) {
    const auto owner = std::make_shared<const Bytes>(payload);
    return *machine_->Decide(machine_->index().Next(), owner, *owner);
  }
  // Updates a row at the empty snapshot. Returns how far the feed then reaches, or 0 if nothing was
  // appended.
  uint64_t Commit(uint64_t sequence, const std::string& row, ByteView changes) {
    wire::FeedHead head;
    head.length = wire::FeedLength(changes.size());
    head.changes = changes;
    const Bytes key = wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(100), IndexId(1)) + row;
    const Bytes append = wire::EncodeAppend(head);
    wire::RequestBuilder request;
    request.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, key, "v", Version());
    request.AddPoint(wire::AccessKind::kWriteUnchecked, wire::Op::kAppend, wire::FeedHeadPrefix(),
                     append, Version());
    wire::CommitBodyBuilder body;
    body.Add(request.Finish({Incarnation(1), sequence}, 0));
    const Decided decided = Decide(wire::EncodeEntry(wire::EntryType::kCommit, body.body()));
    if (decided.entry == nullptr || decided.entry->appended.empty()) return 0;
    const FeedRow& stored = decided.entry->appended[0];
    const Result<wire::FeedHead> read = wire::DecodeFeedHead(stored.key, stored.value);
    EXPECT_EQ(read->changes, changes);
    EXPECT_EQ(read->version, machine_->version());
    return read->end.value() - wire::kFirstLsn.value();
  }

  const certifier::Options options_{.bucket_bits = 4};
  std::unique_ptr<StateMachine> machine_ = std::make_unique<StateMachine>(options_, true);
};

TEST_F(Feed, OnlyATransactionThatCommitsTakesPositions) {
  EXPECT_EQ(Commit(1, "a", "12345678"), 10u);
  EXPECT_EQ(Commit(1, "a", "12345678"), 0u);  // sent again
  EXPECT_EQ(Commit(2, "a", "conflict"), 0u);
  EXPECT_EQ(Commit(3, "b", "123"), 15u);
}

TEST_F(Feed, ASavedStateContinuesAtItsEnd) {
  EXPECT_EQ(Commit(1, "a", "12345678"), 10u);
  auto loaded = StateMachine::Load(machine_->Save(), options_, /*recording=*/true);
  ASSERT_TRUE(loaded.ok()) << loaded.status().ToString();
  machine_ = *std::move(loaded);
  EXPECT_EQ(Commit(2, "b", "123"), 15u);
}

}  // namespace
}  // namespace borealis::apply
