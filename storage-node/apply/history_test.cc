#include <gtest/gtest.h>

#include "storage-node/apply/state_machine.h"

namespace borealis::apply {
namespace {

using wire::LogTime;

class History : public ::testing::Test {
 protected:
  void SetUp() override {
    Decide(wire::EncodeLevel(wire::kLevel2));
    wire::IncarnationEntry allocate;
    allocate.writer_name = "writer";
    Decide(wire::EncodeIncarnation(allocate));
  }
  Decided Decide(const Bytes& payload) {
    const auto owner = std::make_shared<const Bytes>(payload);
    return *machine_.Decide(machine_.index().Next(), owner, *owner);
  }
  void CommitAt(uint64_t time) {
    wire::RequestBuilder request;
    const Bytes key = wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(1), IndexId(1));
    request.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, key, "v", machine_.version());
    wire::CommitBodyBuilder body;
    body.Add(request.Finish({Incarnation(1), machine_.version().value() + 1}, 0));
    Decide(wire::EncodeEntry(wire::EntryType::kCommit, body.body(), LogTime(time)));
  }
  Code HoldVersion(uint64_t version, uint32_t seconds) {
    const Bytes body = wire::EncodeHold({wire::Hold::Kind::kVersion, "test", version, seconds});
    return Decide(wire::EncodeEntry(wire::EntryType::kHold, body)).hold;
  }
  std::optional<Version> At(uint64_t time) { return machine_.timeline().VersionAt(LogTime(time)); }

  const certifier::Options options_{.bucket_bits = 4};
  StateMachine machine_{options_, /*recording=*/true};
};

TEST_F(History, TimeNeverFalls) {
  for (const uint64_t time : {100, 300, 200}) CommitAt(time);
  EXPECT_EQ(At(99), std::nullopt);
  EXPECT_EQ(At(299), Version(1));
  EXPECT_EQ(At(300), Version(3));
}

TEST_F(History, AHoldStopsTheHorizonUntilItExpires) {
  for (const uint64_t time : {100, 200, 300}) CommitAt(time);
  EXPECT_EQ(HoldVersion(2, 5), Code::kOk);
  Decide(wire::EncodeHorizon(Version(3)));
  EXPECT_EQ(machine_.horizon(), Version(2));
  EXPECT_EQ(At(150), std::nullopt);
  EXPECT_EQ(HoldVersion(1, 5), Code::kBelowHorizon);

  const auto loaded = StateMachine::Load(machine_.Save(), options_, /*recording=*/true);
  ASSERT_TRUE(loaded.ok()) << loaded.status().ToString();
  EXPECT_EQ((*loaded)->Save(), machine_.Save());
  EXPECT_EQ((*loaded)->holds().Least(wire::Hold::Kind::kVersion), 2u);

  CommitAt(5'000'300);
  Decide(wire::EncodeHorizon(Version(3)));
  EXPECT_EQ(machine_.horizon(), Version(3));
}

TEST(HistoryAtLevel1, TimesAndHoldsAreRefused) {
  const Bytes hold = wire::EncodeHold({wire::Hold::Kind::kLog, "test", 1, 1});
  for (const Bytes& payload : {wire::EncodeEntry(wire::EntryType::kNoop, {}, LogTime(1)),
                               wire::EncodeEntry(wire::EntryType::kHold, hold)}) {
    StateMachine machine(certifier::Options{.bucket_bits = 4});
    EXPECT_EQ(machine.Decide(LogIndex(1), nullptr, payload).code(), Code::kUnsupported);
  }
}

TEST(TimelineTest, OldSamplesAreThinnedToOneASecondAndNeverTooNew) {
  constexpr uint64_t kMillisecond = 1000;
  constexpr uint64_t kCommits = Timeline::kExactSamplesMax + 10'000;
  Timeline timeline;
  for (uint64_t n = 1; n <= kCommits; ++n) {
    timeline.AdvanceTo(LogTime(n * kMillisecond));
    timeline.Record(Version(n));
  }
  for (uint64_t n = 1; n <= kCommits; n += 37) {
    const uint64_t found =
        timeline.VersionAt(LogTime(n * kMillisecond)).value_or(Version()).value();
    ASSERT_LE(found, n);
    ASSERT_LE(n - found, n > 10'000 ? 0u : 1000u);
  }
  Bytes saved;
  timeline.Save(&saved);
  EXPECT_LT(saved.size(), (Timeline::kExactSamplesMax + 20) * 16);
}

}  // namespace
}  // namespace borealis::apply
