// Which level of the state machine the members' programs know, by their own reports: the leader
// raises the level once all do (docs/design/versions.md).
//
// Safety does not rest on it: a program that meets a level above its own stops before it judges
// anything under it. This only sees to it that no member has to. Pure; one thread.
#pragma once

#include <map>
#include <vector>

#include "common/env/clock.h"
#include "storage-node/raft/types.h"

namespace borealis::replica {

class Levels {
 public:
  // A member that was silent for longer may come back with an older program.
  static constexpr env::Duration kFresh = std::chrono::seconds(1);

  Levels(MemberId self, uint32_t level_max) : self_(self), level_max_(level_max) {}

  void OnReport(MemberId from, uint32_t level_max, env::MonotonicTime now) {
    reports_[from] = {level_max, now};
  }
  // The highest level that it is sure to know: without a fresh report 1, which every program does.
  uint32_t KnownBy(MemberId member, env::MonotonicTime now) const;
  // The same of all voters, outgoing ones too, and learners.
  uint32_t KnownByAll(const raft::Config& config, env::MonotonicTime now) const;

  // Notes the level that a writer knows. It cannot change during an incarnation.
  void OnWriter(Incarnation writer, uint32_t level_max) { writers_[writer] = level_max; }
  // Forgets all writers but these, which are in ascending order.
  void KeepWriters(const std::vector<Incarnation>& live);
  // Returns 2 for a writer that has not said: release 0.2 does not tell a new leader.
  uint32_t KnownBy(Incarnation writer) const;

 private:
  struct Report {
    uint32_t level_max = 1;
    env::MonotonicTime at;
  };
  const MemberId self_;
  const uint32_t level_max_;
  std::map<MemberId, Report> reports_;
  std::map<Incarnation, uint32_t> writers_;
};

}  // namespace borealis::replica
