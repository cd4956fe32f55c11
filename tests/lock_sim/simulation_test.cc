#include "tests/lock_sim/simulation.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>
#include <set>
#include <string>

#include "common/base/mutant.h"

namespace borealis::lock_sim {
namespace {

constexpr uint64_t kSeeds = 1000;

TEST(LockSimulation, SeedsAreClean) {
  const char* const wanted = std::getenv("LOCK_SEEDS");  // NOLINT(concurrency-mt-unsafe)
  const uint64_t seeds = wanted != nullptr ? std::stoull(wanted) : 200;
  Outcome sum;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    const Outcome outcome = Simulate(seed);
    ASSERT_EQ(outcome.report, "") << "seed " << seed;
    sum.commits += outcome.commits;
    sum.deadlocks += outcome.deadlocks;
    sum.failovers += outcome.failovers;
    sum.expulsions += outcome.expulsions;
    for (const auto& [type, count] : outcome.messages) sum.messages[type] += count;
  }
  std::cout << seeds << " seeds: " << sum.commits << " commits, " << sum.deadlocks << " deadlocks, "
            << sum.failovers << " failovers, " << sum.expulsions << " expulsions\n";
  EXPECT_GT(sum.commits, 50 * seeds);
  EXPECT_GT(sum.deadlocks, 0U);
  EXPECT_GT(sum.failovers, 0U);
  EXPECT_GT(sum.expulsions, 0U);
  using enum wire::LockMessageType;
  for (const auto type : {kDelegate, kDelegateSpan, kRecallSpans, kBorrow, kEndLoan, kReturnSpan}) {
    EXPECT_GT(sum.messages[type], seeds / 4) << static_cast<int>(type);
  }
}

void ExpectFound(Mutant mutant, const std::set<std::string>& checks) {
  planted_mutant = mutant;
  std::string report;
  uint64_t seed = 0;
  while (report.empty() && seed < kSeeds) report = Simulate(++seed).report;
  planted_mutant = Mutant::kNone;
  std::cout << "seed " << seed << ": " << report << "\n";
  EXPECT_TRUE(checks.contains(report));
}

TEST(PlantedLockBug, NewLeaderGrantsBeforeAllHaveDeclared) {
  ExpectFound(Mutant::kLocksGrantedBeforeDeclared, {"exclusion", "needless_abort"});
}

TEST(PlantedLockBug, RowsAreGrantedBeforeTheDelegateReturnsThem) {
  ExpectFound(Mutant::kRecallNotAwaited, {"exclusion", "needless_abort"});
}

TEST(PlantedLockBug, StrongLockDoesNotAwaitWeakOnes) {
  ExpectFound(Mutant::kWeakLocksNotAwaited, {"exclusion"});
}

TEST(PlantedLockBug, DelegateReturnsATableWithoutItsLocks) {
  ExpectFound(Mutant::kReturnWithoutLocks, {"exclusion"});
}

TEST(PlantedLockBug, DelegateTrustsASnapshotFromBeforeTheDelegation) {
  ExpectFound(Mutant::kDelegateTrustsOldSnapshot, {"needless_abort"});
}

TEST(PlantedLockBug, AKeyIsGrantedBeforeItIsLent) {
  ExpectFound(Mutant::kLoanNotAwaited, {"exclusion", "needless_abort"});
}

TEST(PlantedLockBug, AKeyIsLentWithoutItsLocks) {
  ExpectFound(Mutant::kLoanWithoutLocks, {"exclusion", "needless_abort"});
}

TEST(PlantedLockBug, ALoanEndsWhileAnotherWriterHoldsTheKey) {
  ExpectFound(Mutant::kLoanEndsWhileHeld, {"exclusion", "needless_abort"});
}

TEST(PlantedLockBug, CommitsDuringALoanAreIgnored) {
  ExpectFound(Mutant::kLoanLeavesNoTrace, {"needless_abort"});
}

TEST(PlantedLockBug, ASpanIncludesKeysThatOthersHold) {
  ExpectFound(Mutant::kSpanIncludesLockedKeys, {"exclusion", "needless_abort"});
}

TEST(PlantedLockBug, LocalWaitsAreNotReported) {
  ExpectFound(Mutant::kLocalWaitsHidden, {"progress"});
}

TEST(PlantedLockBug, TableLocksAreNotCertified) {
  ExpectFound(Mutant::kTableLocksNotCertified, {"table_lock", "index"});
}

}  // namespace
}  // namespace borealis::lock_sim
