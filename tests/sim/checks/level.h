// Levels: all members judge an entry under the level that the log has at its index, whether they
// came there by the log, a saved state or a snapshot; and it rises only to what all of them know.
#pragma once

#include <map>
#include <vector>

#include "storage-node/apply/state_machine.h"
#include "storage-node/raft/types.h"
#include "tests/sim/checks/findings.h"

namespace borealis::sim {

class Level {
 public:
  // The group begins with the members 1 to `founders`.
  Level(Findings& findings, int founders);

  void OnStarted(MemberId member, uint32_t level_max) { programs_[member] = level_max; }
  void OnDecided(MemberId member, const raft::Entry& entry, const apply::Decided& decided);
  uint32_t in_force() const { return since_.rbegin()->second; }

 private:
  void OnNewEntry(const raft::Entry& entry);

  Findings& findings_;
  std::vector<MemberId> voters_;  // as of last_
  std::map<MemberId, uint32_t> programs_;
  std::map<LogIndex, uint32_t> since_ = {{LogIndex(), 1}};
  LogIndex last_;
};

}  // namespace borealis::sim
