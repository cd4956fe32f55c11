// Checks that every committed entry stays on three members, as rows or in a log. A disk that was
// lost or retired still counts: only what members discard by themselves is their fault.
#pragma once

#include <algorithm>
#include <map>

#include "common/wire/holdings.h"
#include "tests/sim/checks/findings.h"

namespace borealis::sim {

class Copies {
 public:
  explicit Copies(Findings& findings) : findings_(findings) {}

  void OnHoldings(MemberId member, const wire::Holdings& holdings, LogIndex committed,
                  bool lost_data) {
    Kept& kept = kept_[member];
    if (lost_data) {
      kept = {holdings.has_rows ? LogIndex(1) : kept.first, std::max(kept.last, holdings.log_last)};
      return;
    }
    const LogIndex before = kept.first;
    kept = {holdings.has_rows ? LogIndex(1) : holdings.log_first, holdings.log_last};
    if (kept.first <= before) return;
    // The count can only fall where a member's entries end.
    Check(LogIndex(1), member);
    for (const auto& [id, other] : kept_) {
      if (other.last < committed) Check(other.last.Next(), member);
    }
  }

 private:
  struct Kept {
    LogIndex first{1};
    LogIndex last;
  };

  void Check(LogIndex entry, MemberId discarded_by) {
    const auto copies = std::ranges::count_if(kept_, [entry](const auto& member) {
      return member.second.first <= entry && entry <= member.second.last;
    });
    if (copies >= 3) return;
    findings_.Fail("copies", "member ", discarded_by, " has left entry ", entry, " on ", copies,
                   " members");
  }

  Findings& findings_;
  std::map<MemberId, Kept> kept_;
};

}  // namespace borealis::sim
