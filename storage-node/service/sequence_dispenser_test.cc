#include "storage-node/service/sequence_dispenser.h"

#include <gtest/gtest.h>

namespace borealis::service {
namespace {

class Dispenser : public ::testing::Test {
 protected:
  using Action = wire::SequenceRequest::Action;
  using Outcome = wire::SequenceReply::Outcome;

  wire::SequenceReply Ask(Action action, uint64_t count = 0, wire::SequenceRun run = {},
                          uint64_t version = 0) {
    return dispenser_.Serve({action, key_, count, run, Version(version)}, now_);
  }

  void Write(uint64_t version) {
    wire::RequestBuilder builder;
    builder.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, key_, "state", Version(1));
    const Bytes bytes = builder.Finish({Incarnation(1), version}, 0);
    dispenser_.OnAccepted(Version(version), *wire::RequestView::Parse(bytes));
  }

  // Leaves the values 2 to 10.
  void Fill() {
    ASSERT_EQ(Ask(Action::kTake, 1).outcome, Outcome::kReserve);
    Write(5);
    Ask(Action::kDeposit, 1, {7, 1, 1, 10}, 5);
  }

  const Bytes key_ = wire::MakeKeyPrefix(wire::Keyspace::kSystem, TableId(7), IndexId(1)) + "s";
  env::MonotonicTime now_ = env::MonotonicTime() + std::chrono::hours(1);
  SequenceDispenser dispenser_;
};

TEST_F(Dispenser, LetsOneWriterReserveAtATime) {
  EXPECT_EQ(Ask(Action::kTake, 1).outcome, Outcome::kReserve);
  EXPECT_EQ(Ask(Action::kTake, 1).outcome, Outcome::kWait);
  now_ += std::chrono::seconds(1);
  EXPECT_EQ(Ask(Action::kTake, 1).outcome, Outcome::kReserve);
}

TEST_F(Dispenser, TakesARunOnceAndOnlyIfItIsTheNewest) {
  Fill();
  EXPECT_EQ(Ask(Action::kTake, 3).run.first, 2);
  Ask(Action::kDeposit, 1, {7, 1, 1, 10}, 5);
  EXPECT_EQ(Ask(Action::kTake, 1).run.first, 5);
  Write(6);
  Write(7);
  Ask(Action::kDeposit, 1, {8, 11, 1, 10}, 6);
  EXPECT_EQ(Ask(Action::kTake, 1).outcome, Outcome::kReserve);
}

TEST_F(Dispenser, TakesBackOnlyTheLastValues) {
  Fill();
  wire::SequenceRun first = Ask(Action::kTake, 3).run;
  wire::SequenceRun second = Ask(Action::kTake, 3).run;
  first.TakeFront(1);
  second.TakeFront(1);
  EXPECT_EQ(Ask(Action::kGiveBack, 0, first).run.first, 8);
  EXPECT_EQ(Ask(Action::kGiveBack, 0, second).run.first, 6);
}

TEST_F(Dispenser, HandsOutNothingOfAFrozenRun) {
  Fill();
  EXPECT_EQ(Ask(Action::kFreeze).run.Previous(), 1);
  const wire::SequenceReply reply = Ask(Action::kTake, 1);
  EXPECT_EQ(reply.outcome, Outcome::kReserve);
  EXPECT_EQ(reply.run.Previous(), 1);
}

TEST_F(Dispenser, ForgetsItsRunsInANewTerm) {
  Fill();
  dispenser_.EnterTerm(Term(2));
  EXPECT_EQ(Ask(Action::kTake, 1).outcome, Outcome::kReserve);
}

}  // namespace
}  // namespace borealis::service
