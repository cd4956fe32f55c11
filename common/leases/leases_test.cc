// A leader and two holders in virtual time, under cut links, pauses and new leaders.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <optional>
#include <utility>

#include "common/base/mutant.h"
#include "common/env/random.h"
#include "common/leases/grantor.h"
#include "common/leases/holder.h"

namespace borealis::leases {
namespace {

env::MonotonicTime At(int64_t milliseconds) {
  return env::MonotonicTime(std::chrono::milliseconds(milliseconds));
}

struct Tally {
  uint64_t leased_reads = 0;
  uint64_t stale_reads = 0;
  int64_t longest_stall_ms = 0;
};

// Each entry has the version of its index, and is on a quorum as soon as it is appended.
class LeaseWorld {
 public:
  explicit LeaseWorld(uint64_t seed) : random_(seed) {}

  Tally Run() {
    for (; now_ < 20'000; ++now_) {
      if (now_ >= calm_until_ && Chance(200)) Fault();
      StepLeader();
      for (Writer& writer : writers_) StepWriter(&writer);
    }
    return tally_;
  }

 private:
  struct Writer {
    Holder holder;
    std::deque<wire::LeaseMessage> up;
    std::deque<wire::LeaseNotice> down;
    int64_t deaf_until = 0;
    int64_t paused_until = 0;
  };

  bool Chance(uint64_t one_in) { return random_.Uniform(one_in) == 0; }

  void Fault() {
    calm_until_ = now_ + 1000;
    Writer& writer = writers_[random_.Uniform(writers_.size())];
    const int64_t until = now_ + static_cast<int64_t>(random_.Uniform(600));
    (Chance(2) ? writer.deaf_until : writer.paused_until) = until;
    if (!Chance(3)) return;
    term_ = term_.Next();
    grantor_.emplace(term_, /*inherits=*/true, At(now_));
    for (Writer& each : writers_) each.up.clear();
  }

  void StepLeader() {
    grantor_->Expire(At(now_));
    for (uint64_t i = 0; i < writers_.size(); ++i) {
      for (const wire::LeaseMessage& message : std::exchange(writers_[i].up, {})) {
        if (message.type == wire::LeaseMessage::Type::kAcknowledge) {
          grantor_->OnAcknowledged(i, message.term, message.index);
        } else if (grantor_->CommitLimit() != LogIndex()) {
          grantor_->Grant(i, message.asked_at, last_, At(now_));
        }
      }
    }
    if (Chance(10)) last_ = last_.Next();
    const LogIndex reached = std::min(last_, grantor_->CommitLimit().value_or(last_));
    if (reached > commit_ || commit_ == last_) progressed_at_ = now_;
    commit_ = std::max(commit_, reached);
    tally_.longest_stall_ms = std::max(tally_.longest_stall_ms, now_ - progressed_at_);
    grantor_->Notify({last_, commit_, Version(commit_.value())},
                     [this](uint64_t to, const wire::LeaseNotice& notice) {
                       writers_[to].down.push_back(notice);
                     });
  }

  // A writer that wakes up reads before it looks at its messages. Its clock is 15% slow.
  void StepWriter(Writer* writer) {
    if (now_ < writer->paused_until) return;
    const auto send = [writer](const std::optional<wire::LeaseMessage>& message) {
      if (message) writer->up.push_back(*message);
    };
    const env::MonotonicTime clock = At(now_ * 85 / 100);
    const bool hears = now_ >= writer->deaf_until;
    if (const auto needed = writer->holder.Needed(clock)) {
      send(writer->holder.OnLeasedRead(clock));
      const std::optional<Version> version = writer->holder.VersionAt(*needed);
      tally_.leased_reads += version ? 1 : 0;
      tally_.stale_reads += version && version->value() < commit_.value() ? 1 : 0;
    } else if (hears) {
      send(writer->holder.OnRound(clock));
    }
    for (; hears && !writer->down.empty(); writer->down.pop_front()) {
      send(writer->holder.OnNotice(writer->down.front()));
    }
  }

  env::SeededRandom random_;
  int64_t now_ = 1000;
  int64_t calm_until_ = 0;
  int64_t progressed_at_ = 1000;
  Term term_{1};
  std::optional<Grantor> grantor_{std::in_place, Term(1), false, At(0)};
  LogIndex last_{1};
  LogIndex commit_{1};
  std::array<Writer, 2> writers_;
  Tally tally_;
};

Tally RunSeeds(Mutant mutant) {
  planted_mutant = mutant;
  Tally sum;
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    const Tally tally = LeaseWorld(seed).Run();
    sum.leased_reads += tally.leased_reads;
    sum.stale_reads += tally.stale_reads;
    sum.longest_stall_ms = std::max(sum.longest_stall_ms, tally.longest_stall_ms);
  }
  planted_mutant = Mutant::kNone;
  return sum;
}

TEST(Leases, NoReadIsStaleAndNoWriterHoldsUpCommitsForLong) {
  const Tally tally = RunSeeds(Mutant::kNone);
  EXPECT_GT(tally.leased_reads, 100'000U);
  EXPECT_EQ(tally.stale_reads, 0U);
  // One that cannot hear renews once more, up to half a lease after the last notice it got.
  EXPECT_LE(tally.longest_stall_ms, 375);
}

TEST(PlantedLeaseBug, ALeaseIsUsedAfterItsEnd) {
  EXPECT_GT(RunSeeds(Mutant::kLeaseUsedAfterEnd).stale_reads, 0U);
}

TEST(PlantedLeaseBug, ACommitDoesNotWaitForAHolder) {
  EXPECT_GT(RunSeeds(Mutant::kCommitIgnoresHolders).stale_reads, 0U);
}

TEST(PlantedLeaseBug, ANewLeaderDoesNotWait) {
  EXPECT_GT(RunSeeds(Mutant::kNewLeaderIgnoresLeases).stale_reads, 0U);
}

TEST(Leases, ALeaseCountsFromTheAskingHoweverLateItsGrantComes) {
  Holder holder;
  EXPECT_FALSE(holder.OnRound(At(1000)));
  const auto ask = holder.OnRound(At(1001));
  ASSERT_TRUE(ask);
  EXPECT_FALSE(holder.OnNotice({.grants = true, .asked_at = ask->asked_at, .term = Term(1)}));
  EXPECT_TRUE(holder.Needed(At(1200)));
  EXPECT_FALSE(holder.Needed(At(1201)));
}

TEST(Leases, RareReadsTakeNoLease) {
  Holder holder;
  for (int64_t at = 1000; at < 5000; at += 500) EXPECT_FALSE(holder.OnRound(At(at)));
}

TEST(Leases, AReleasedLeaseIsNeitherUsedNorWaitedFor) {
  Grantor grantor(Term(1), /*inherits=*/false, At(1000));
  Holder holder;
  grantor.Grant(7, 1'000'000, LogIndex(3), At(1000));
  grantor.Notify({LogIndex(3), LogIndex(3), Version(2)},
                 [&](uint64_t, const wire::LeaseNotice& notice) { holder.OnNotice(notice); });
  EXPECT_EQ(grantor.CommitLimit(), LogIndex(3));
  ASSERT_TRUE(holder.Needed(At(1001)));
  EXPECT_EQ(holder.Release().type, wire::LeaseMessage::Type::kRelease);
  grantor.OnReleased(7);
  EXPECT_FALSE(holder.Needed(At(1002)));
  EXPECT_FALSE(grantor.CommitLimit());
}

}  // namespace
}  // namespace borealis::leases
