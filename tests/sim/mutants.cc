#include "tests/sim/mutants.h"

#include <sstream>

#include "common/env/file.h"

namespace borealis::sim {
namespace {

struct Name {
  const char* name;
  Mutant mutant;
};
constexpr Name kNames[] = {
    {"vote_not_persisted", Mutant::kVoteNotPersisted},
    {"acknowledge_before_fsync", Mutant::kAcknowledgeBeforeFsync},
    {"older_term_committed", Mutant::kOlderTermCommitted},
    {"read_index_without_quorum", Mutant::kReadIndexWithoutQuorum},
    {"read_joins_round_in_flight", Mutant::kReadJoinsRoundInFlight},
    {"applied_index_apart", Mutant::kAppliedIndexApart},
    {"window_recomputed", Mutant::kWindowRecomputed},
    {"corrupt_record_cut", Mutant::kCorruptRecordCut},
    {"secondary_key_not_certified", Mutant::kSecondaryKeyNotCertified},
    {"floor_passes", Mutant::kFloorPasses},
    {"blind_resend", Mutant::kBlindResend},
    {"stale_record_replayed", Mutant::kStaleRecordReplayed},
    {"wiped_member_returns", Mutant::kWipedMemberReturns},
    {"verdicts_not_saved", Mutant::kVerdictsNotSaved},
    {"state_not_synced", Mutant::kStateNotSynced},
    {"tombstone_dropped_early", Mutant::kTombstoneDroppedEarly},
    {"stream_not_reset", Mutant::kStreamNotReset},
    {"horizon_forgets_writers", Mutant::kHorizonForgetsWriters},
    {"fenced_writer_commits", Mutant::kFencedWriterCommits},
    {"hand_over_lingers", Mutant::kHandOverLingers},
    {"chunk_not_dooming", Mutant::kChunkNotDooming},
    {"level_ignores_silent", Mutant::kLevelIgnoresSilent},
    {"lease_used_after_end", Mutant::kLeaseUsedAfterEnd},
    {"commit_ignores_holders", Mutant::kCommitIgnoresHolders},
    {"new_leader_ignores_leases", Mutant::kNewLeaderIgnoresLeases},
    {"rows_dropped_unasked", Mutant::kRowsDroppedUnasked},
    {"log_trimmed_past_stores", Mutant::kLogTrimmedPastStores},
    {"state_taken_for_rows", Mutant::kStateTakenForRows},
};

}  // namespace

Result<PlantedBug> ReadPlantedBug(const std::string& directory, const std::string& name) {
  PlantedBug bug;
  for (const Name& known : kNames) {
    if (name == known.name) bug.mutant = known.mutant;
  }
  if (bug.mutant == Mutant::kNone) return NotFound("no planted bug is called " + name);
  const std::string path = env::JoinPath(directory, name);
  ASSIGN_OR_RETURN(const Bytes text, env::PosixFileSystem().ReadFile(path, 64 << 10));
  std::istringstream lines(text);
  std::string line;
  while (std::getline(lines, line)) {
    if (line.empty() || line[0] == '#') continue;
    std::istringstream words(line);
    std::string key, equals, word;
    words >> key >> equals;
    if (equals != "=") return InvalidArgument(path + ": not a line `name = value`: " + line);
    if (key == "tier") continue;  // test_mutants' business
    if (key == "check") {
      while (words >> word) bug.checks.insert(word);
      continue;
    }
    uint64_t value = 0;
    Plan plan;
    if (!(words >> value)) return InvalidArgument(path + ": no number: " + line);
    RETURN_IF_ERROR(plan.Set(key, value).WithContext(path));
    bug.tuning.emplace_back(key, value);
  }
  if (bug.checks.empty()) return InvalidArgument(path + ": no check is named");
  return bug;
}

}  // namespace borealis::sim
