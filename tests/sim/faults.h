// What goes wrong in a run, drawn by its seed: never more at once than the promises cover
// (design.md, P7), unless the plan means to lose the quorum.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "tests/sim/member.h"
#include "tests/sim/replacements.h"
#include "tests/sim/writer.h"

namespace borealis::sim {

class Faults {
 public:
  Faults(World& world, std::vector<std::unique_ptr<Member>>& members,
         std::vector<std::unique_ptr<Writer>>& writers)
      : world_(world), members_(members), writers_(writers), replacements_(world, members) {}

  // From now on, until Stop().
  void Start();
  // No new ones; all that goes on is ended: networks whole, disks healthy, everybody runs.
  void StopAndHeal();
  // The leader, if there is one, hands over to that member, or to the closest.
  bool HandOver(MemberId target);  // whether it has begun
  bool replacing() const { return !replacements_.idle(); }
  uint64_t count() const { return count_; }

 private:
  void Next();
  void Inject();
  // Leaders are most vulnerable when they have just begun: many of Raft's rules are about those
  // that fail then, one after the other. So faults also wait for them.
  void OnLeads(MemberId leader);
  void Ambush(Member* aim);
  // Members for a fault that impairs each of them; none when too many are impaired already.
  std::vector<Member*> Victims(size_t wanted);
  Member* Victim();
  MemberId Leader() const;
  void Impair(Member* member) {
    impaired_[member->id()]++;
    whole_since_.reset();
  }
  void Recover(Member* member);
  void After(env::Duration delay, std::function<void()> f);
  void RestartLater(Member* member);
  void Count(const char* kind);
  env::Duration Outage();

  void Crash();
  void CrashInCall();
  void CrashSeveral();
  void Restart();
  void SwitchKind();
  void StopCleanly(Member* member);
  void Upgrade();
  void RollOn();
  void Pause();
  void Isolate();
  void OneWay();
  void CutPair();
  void Resets();
  void SlowLink();
  void SlowDisk();
  void DiskError();
  void FailedSync();
  void DiskFull();
  void StoreError();
  // The one member whose disk may lie; none where the promises do not cover that.
  Member* Liar();
  void BitFlip();
  void MisdirectedWrite();
  void LostSyncs();
  void CutPowerSoon(Member* member);
  void Wipe();
  void ClockJump();
  void Transfer();
  void Replace();
  void ForgetReplaced();
  void WriterCrash();
  void WriterCut();
  void ResetSome(int left);
  void CutFromMembers(Member* member);
  void HealFromMembers(Member* member);

  World& world_;
  std::vector<std::unique_ptr<Member>>& members_;
  std::vector<std::unique_ptr<Writer>>& writers_;
  Replacements replacements_;
  env::MonotonicTime remembered_from_;  // by members that came lately, too
  Member* aim_ = nullptr;               // the next victim, if it is healthy
  std::map<MemberId, int> impaired_;
  std::set<MemberId> damaged_;  // its disk has lied, or all is gone: impaired for good
  std::optional<env::MonotonicTime> whole_since_;  // nobody is impaired
  bool rolling_ = false;                           // an upgrade is under way
  bool stopped_ = false;
  uint64_t count_ = 0;
};

}  // namespace borealis::sim
