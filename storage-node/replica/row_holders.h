// Tracks which members have rows, by their own reports, and decides what follows from that: who may
// drop rows, and how far logs may be trimmed (docs/design/log-only-members.md).
//
// Pure; belongs to the replica's loop. A member records its own report here too.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <vector>

#include "common/env/clock.h"
#include "common/wire/holdings.h"
#include "storage-node/raft/raft.h"

namespace borealis::replica {

class RowHolders {
 public:
  static constexpr size_t kCopies = 3;
  static constexpr env::Duration kFresh = std::chrono::seconds(1);

  explicit RowHolders(MemberId self) : self_(self) {}

  void SetConfig(const raft::Config& config);
  void OnReport(MemberId from, const wire::Holdings& holdings, env::MonotonicTime now);

  // Returns whether another member has reported, which proves that level 3 is in force.
  bool heard_others() const { return reports_.size() > reports_.count(self_); }
  // Returns the voters that are known to have no rows.
  std::set<MemberId> Rowless() const;

  // Returns whether enough other voters keep all that this member's log lacks.
  bool MayDropRows(LogIndex log_first, env::MonotonicTime now) const;
  // Returns the last entry that the stores of `copies` voters are known to have flushed.
  LogIndex FlushedBy(size_t copies) const;
  // Refuses a change that takes the voters further from having kCopies full ones.
  Status CheckChange(const raft::ConfigChange& change) const;

  // Returns the live members that can serve the rows as of `at_least`, those of this zone first.
  std::vector<MemberId> RowSources(LogIndex at_least, env::MonotonicTime now) const;
  // Returns the live voters whose logs lead from the end of voter `behind`'s to `leader_first`.
  std::vector<MemberId> Bridges(MemberId behind, LogIndex leader_first,
                                env::MonotonicTime now) const;
  // Returns whether no other member is restarting on its new rows, or comes first in doing so.
  bool MayReopen(env::MonotonicTime now) const;

 private:
  struct Report : wire::Holdings {
    env::MonotonicTime at;
  };

  const Report* Find(MemberId member) const;
  const Report* FindFresh(MemberId member, env::MonotonicTime now) const;
  std::string_view ZoneOf(MemberId member) const;
  size_t MissingCopies(const std::vector<MemberId>& voters) const;

  const MemberId self_;
  raft::Config config_;
  std::map<MemberId, Report> reports_;
};

}  // namespace borealis::replica
