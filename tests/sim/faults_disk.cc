// What goes wrong with disks.
#include <algorithm>

#include "tests/sim/faults.h"

namespace borealis::sim {

using testing::FileOp;

void Faults::SlowDisk() {
  Member* member = members_[world_.Uniform(members_.size())].get();
  Count("slow disk");
  member->SetSlowDisk(world_.Between(std::chrono::milliseconds(2), std::chrono::milliseconds(100)));
  After(Outage(), [member] { member->SetSlowDisk(std::chrono::microseconds(400)); });
}

void Faults::DiskError() {
  Member* member = Victim();
  if (member == nullptr) return;
  Count("disk error");
  const FileOp ops[] = {FileOp::kWrite, FileOp::kWrite, FileOp::kRead, FileOp::kOpen,
                        FileOp::kRename};
  member->FailFileCall(ops[world_.Uniform(5)], 1 + world_.Uniform(3),
                       IoError("Input/output error"));
  RestartLater(member);
}

void Faults::FailedSync() {
  Member* member = Victim();
  if (member == nullptr) return;
  Count("failed sync");
  member->FailFileCall(FileOp::kSync, 1 + world_.Uniform(5), IoError("Input/output error"));
  RestartLater(member);
}

void Faults::DiskFull() {
  Member* member = Victim();
  if (member == nullptr) return;
  Count("disk full");
  member->FillDisk();
  RestartLater(member);
}

void Faults::StoreError() {
  Member* member = Victim();
  if (member == nullptr) return;
  Count("store error");
  member->FailStore(IoError("store: Input/output error"));
  RestartLater(member);
}

// At most one member's disk lies, and only where a majority is there without it.
Member* Faults::Liar() {
  if (world_.plan.members < 6 || !damaged_.empty() || world_.plan.lose_quorum || replacing()) {
    return nullptr;
  }
  return Victim();
}

void Faults::BitFlip() {
  Member* member = Liar();
  if (member == nullptr) return;
  member->Die(world_.Chance(50) ? Death::kPowerLost : Death::kKilled);
  if (member->FlipBit()) {
    Count("bit flipped");
    damaged_.insert(member->id());
  }
  RestartLater(member);
}

void Faults::MisdirectedWrite() {
  Member* member = Liar();
  if (member == nullptr) return;
  Count("write misdirected");
  member->MisdirectWrite();
  CutPowerSoon(member);
}

void Faults::LostSyncs() {
  Member* member = Liar();
  if (member == nullptr) return;
  Count("syncs lost");
  member->IgnoreSyncs();
  CutPowerSoon(member);
}

// Then it has nothing but what its lying disk has kept.
void Faults::CutPowerSoon(Member* member) {
  damaged_.insert(member->id());
  After(world_.Between(std::chrono::milliseconds(20), std::chrono::seconds(3)), [this, member] {
    member->Die(Death::kPowerLost);
    RestartLater(member);
  });
}

// A member comes back under its old id with an empty disk, perhaps after all have lost their power.
// Its peers must remember it (protocol.md, 1), and they write down which disk it has with the next
// entry: so all have been well for a moment.
void Faults::Wipe() {
  constexpr env::Duration kRemembered = std::chrono::seconds(1);
  if (replacing() || world_.Now() < remembered_from_) return;
  if (members_.size() == 1 || !damaged_.empty() || !impaired_.empty() || !whole_since_ ||
      world_.Now() - *whole_since_ < kRemembered) {
    return;
  }
  const auto victims = Victims(1 + world_.Uniform(members_.size()));
  const auto wiped = std::find_if(victims.begin(), victims.end(),
                                  [](const Member* member) { return member->running(); });
  if (wiped == victims.end()) return;
  Count("disk wiped");
  damaged_.insert((*wiped)->id());
  // Somebody else may miss the last entries then: the empty disk was needed for their majority.
  Member* const behind = members_[world_.Uniform(members_.size())].get();
  const bool lags = world_.plan.lose_quorum && behind != *wiped && world_.Chance(70);
  for (Member* victim : victims) Impair(victim);
  if (lags) CutFromMembers(behind);
  const env::Duration lag = env::Duration(static_cast<int64_t>(lags ? world_.Uniform(200'000) : 0));
  After(lag, [this, victims, wiped = *wiped, behind, lags] {
    for (Member* victim : victims) {
      victim->Die(Death::kPowerLost);
      RestartLater(victim);
      Recover(victim);
    }
    wiped->Wipe();
    if (lags) HealFromMembers(behind);
    // However often it starts, it is not what it was.
    for (uint64_t n = world_.Uniform(4); n > 0; --n) {
      After(world_.Between(std::chrono::seconds(1), std::chrono::seconds(20)), [this, wiped] {
        wiped->Die(Death::kKilled);
        RestartLater(wiped);
      });
    }
  });
}

}  // namespace borealis::sim
