// Bugs planted on purpose, to see that the simulator's checks find them: each is one small change
// at one place, `if (MutantIs(Mutant::kX)) ...`. Only builds with -DBOREALIS_MUTANTS=ON (preset
// `mutants`) have any of it; everywhere else the condition is the constant false and the branch is
// gone. tests/sim/mutants says of each what it breaks and which check finds it.
#pragma once

#include <cstdint>

namespace borealis {

enum class Mutant : uint8_t {
  kNone,
  kVoteNotPersisted,
  kAcknowledgeBeforeFsync,
  kOlderTermCommitted,
  kReadIndexWithoutQuorum,
  kReadJoinsRoundInFlight,
  kAppliedIndexApart,
  kWindowRecomputed,
  kCorruptRecordCut,
  kStaleRecordReplayed,
  kWipedMemberReturns,
  kSecondaryKeyNotCertified,
  kFloorPasses,
  kBlindResend,
  kVerdictsNotSaved,
  kStateNotSynced,
  kTombstoneDroppedEarly,
  kStreamNotReset,
  kHorizonForgetsWriters,
  kFencedWriterCommits,
  kHandOverLingers,
  kChunkNotDooming,
  kLevelIgnoresSilent,
  kLocksGrantedBeforeDeclared,
  kRecallNotAwaited,
  kWeakLocksNotAwaited,
  kReturnWithoutLocks,
  kDelegateTrustsOldSnapshot,
  kLocalWaitsHidden,
  kTableLocksNotCertified,
  kLeaseUsedAfterEnd,
  kCommitIgnoresHolders,
  kNewLeaderIgnoresLeases,
  kLoanNotAwaited,
  kLoanWithoutLocks,
  kLoanEndsWhileHeld,
  kLoanLeavesNoTrace,
  kSpanIncludesLockedKeys,
  kRowsDroppedUnasked,
  kLogTrimmedPastStores,
  kStateTakenForRows,
};

#ifdef BOREALIS_MUTANTS
// Set once, before anything runs.
inline Mutant planted_mutant = Mutant::kNone;
inline bool MutantIs(Mutant mutant) {
  return planted_mutant == mutant;
}
#else
constexpr bool MutantIs(Mutant) {
  return false;
}
#endif

}  // namespace borealis
