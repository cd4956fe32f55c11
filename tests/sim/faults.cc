#include "tests/sim/faults.h"

#include <algorithm>

namespace borealis::sim {

void Faults::Start() {
  world_.on_leads = [this](MemberId leader) { OnLeads(leader); };
  After(world_.Between(std::chrono::seconds(1), std::chrono::seconds(3)), [this] { Next(); });
}

void Faults::Next() {
  ForgetReplaced();
  // What is drawn may not be possible now. The first ones are drawn again, so that no run has
  // fewer.
  constexpr uint64_t kFaultsMin = 5;
  const uint64_t before = count_;
  do {
    Inject();
  } while (count_ == before && count_ < kFaultsMin);
  After(world_.plan.fault_every / 2 + env::Duration(static_cast<int64_t>(world_.Uniform(
                                          static_cast<uint64_t>(world_.plan.fault_every.count())))),
        [this] { Next(); });
}

void Faults::OnLeads(MemberId leader) {
  for (int i = 0; i < 2; ++i) {
    if (stopped_ || !world_.Chance(world_.plan.ambush_percent)) continue;
    // From 16 us to half a second, each magnitude as likely as the others.
    const uint64_t magnitude = uint64_t{16} << world_.Uniform(15);
    const env::Duration delay(static_cast<int64_t>(magnitude + world_.Uniform(magnitude)));
    const bool another = i > 0 && world_.Chance(50);
    const size_t at = another ? world_.Uniform(members_.size()) : leader.value() - 1;
    After(delay, [this, at] { Ambush(members_[at].get()); });
  }
}

void Faults::Ambush(Member* aim) {
  const Plan& plan = world_.plan;
  const uint64_t drawn =
      world_.Uniform(1 + plan.crash_weight + plan.network_weight + plan.pause_weight);
  aim_ = aim;
  if (drawn < plan.crash_weight) {
    Crash();
  } else if (drawn < plan.crash_weight + plan.pause_weight) {
    Pause();
  } else {
    Isolate();
  }
  aim_ = nullptr;
}

void Faults::After(env::Duration delay, std::function<void()> f) {
  world_.control.RunAfter(delay, [this, f = std::move(f)] {
    if (!stopped_) f();
  });
}

void Faults::Count(const char* kind) {
  ++count_;
  ++world_.faults[kind];
}

MemberId Faults::Leader() const {
  for (const auto& member : members_) {
    if (member->running() && member->replica().is_leader()) return member->id();
  }
  return MemberId();
}

std::vector<Member*> Faults::Victims(size_t wanted) {
  const auto allowed =
      static_cast<size_t>(world_.plan.lose_quorum ? world_.plan.members : world_.plan.impaired_max);
  std::vector<Member*> healthy;
  for (const auto& member : members_) {
    if (!impaired_.contains(member->id()) && !damaged_.contains(member->id()) &&
        !member->retired()) {
      healthy.push_back(member.get());
    }
  }
  const size_t impaired = impaired_.size() + damaged_.size();
  std::vector<Member*> victims;
  if (impaired >= allowed) return victims;
  wanted = std::min({wanted, allowed - impaired, healthy.size()});
  const MemberId leader = Leader();
  while (victims.size() < wanted) {
    size_t at = world_.Uniform(healthy.size());
    if (victims.empty() && (aim_ != nullptr || world_.Chance(world_.plan.leader_percent))) {
      const MemberId wanted_first = aim_ != nullptr ? aim_->id() : leader;
      for (size_t i = 0; i < healthy.size(); ++i) {
        if (healthy[i]->id() == wanted_first) at = i;
      }
    }
    victims.push_back(healthy[at]);
    healthy.erase(healthy.begin() + static_cast<ptrdiff_t>(at));
  }
  return victims;
}

Member* Faults::Victim() {
  const auto victims = Victims(1);
  return victims.empty() ? nullptr : victims[0];
}

void Faults::Recover(Member* member) {
  const auto it = impaired_.find(member->id());
  if (it != impaired_.end() && --it->second == 0) impaired_.erase(it);
  if (impaired_.empty()) whole_since_ = world_.Now();
}

env::Duration Faults::Outage() {
  // Of one that was waited for: long enough for another leader.
  constexpr env::Duration kElection = std::chrono::milliseconds(400);
  if (aim_ != nullptr) {
    const auto more = std::max<int64_t>(1, (world_.plan.outage_max - kElection).count());
    return kElection +
           env::Duration(static_cast<int64_t>(world_.Uniform(static_cast<uint64_t>(more))));
  }
  return world_.Between(std::chrono::milliseconds(50), world_.plan.outage_max);
}

void Faults::RestartLater(Member* member) {
  Impair(member);
  After(Outage(), [this, member] {
    member->Restore();
    member->Start();
    Recover(member);
    if (member->lost() && !member->retired()) damaged_.insert(member->id());
  });
}

void Faults::Inject() {
  struct Kind {
    uint64_t weight;
    void (Faults::*inject)();
  };
  const Plan& plan = world_.plan;
  const uint64_t crash = plan.crash_weight, network = plan.network_weight, disk = plan.disk_weight;
  const Kind kinds[] = {{2 * crash, &Faults::Crash},
                        {crash, &Faults::CrashInCall},
                        {crash, &Faults::CrashSeveral},
                        {crash, &Faults::Restart},
                        {plan.pause_weight, &Faults::Pause},
                        {2 * network, &Faults::Isolate},
                        {network, &Faults::OneWay},
                        {network, &Faults::CutPair},
                        {network, &Faults::Resets},
                        {plan.slow_weight, &Faults::SlowLink},
                        {disk, &Faults::SlowDisk},
                        {disk, &Faults::DiskError},
                        {disk, &Faults::FailedSync},
                        {disk / 2, &Faults::DiskFull},
                        {disk / 2, &Faults::StoreError},
                        {disk / 2, &Faults::BitFlip},
                        {plan.lie_weight, &Faults::MisdirectedWrite},
                        {plan.lie_weight, &Faults::LostSyncs},
                        {plan.upgrade_weight, &Faults::Upgrade},
                        {plan.wipe_weight, &Faults::Wipe},
                        {1, &Faults::ClockJump},
                        {2 * plan.leader_weight, &Faults::Transfer},
                        {plan.replace_weight, &Faults::Replace},
                        {2, &Faults::WriterCrash},
                        {2, &Faults::WriterCut},
                        {plan.kind_weight, &Faults::SwitchKind}};
  uint64_t sum = 0;
  for (const Kind& kind : kinds) sum += kind.weight;
  uint64_t drawn = world_.Uniform(sum);
  for (const Kind& kind : kinds) {
    if (drawn < kind.weight) return (this->*kind.inject)();
    drawn -= kind.weight;
  }
}

// --- Processes ---

void Faults::Crash() {
  Member* member = Victim();
  if (member == nullptr) return;
  const bool power = world_.Chance(60);
  Count(power ? "power lost" : "killed");
  member->Die(power ? Death::kPowerLost : Death::kKilled);
  RestartLater(member);
}

void Faults::CrashInCall() {
  Member* member = Victim();
  if (member == nullptr) return;
  Count("killed in a call of its disk");
  member->DieAtFileCall(1 + world_.Uniform(40));
  RestartLater(member);
}

void Faults::CrashSeveral() {
  const auto victims = Victims(1 + world_.Uniform(6));
  if (victims.empty()) return;
  Count("power lost by several");
  for (Member* member : victims) {
    member->Die(Death::kPowerLost);
    RestartLater(member);
  }
}

void Faults::Restart() {
  Member* member = Victim();
  if (member == nullptr) return;
  Count("restarted");
  StopCleanly(member);
}

// Any member may get the flag, also the last ones that have rows.
void Faults::SwitchKind() {
  Member* member = replacing() ? nullptr : Victim();
  if (member == nullptr) return;
  Count("--log-only switched");
  member->set_log_only(!member->log_only());
  member->StopCleanly();
  RestartLater(member);
}

void Faults::StopCleanly(Member* member) {
  if (member->running() && member->replica().is_leader()) {
    (void)member->replica().TransferLeadership(MemberId());
  }
  Impair(member);
  After(std::chrono::milliseconds(100), [this, member] {
    member->StopCleanly();
    Recover(member);
    RestartLater(member);
  });
}

// A program that knows one more level comes out, and the members are restarted one by one.
void Faults::Upgrade() {
  if (std::exchange(rolling_, true)) return;
  Count("upgrade begun");
  ++world_.newest_program;
  RollOn();
}

void Faults::RollOn() {
  rolling_ = false;
  for (const auto& member : members_) {
    if (member->lost() || member->level_max() == world_.newest_program) continue;
    rolling_ = true;
    aim_ = member.get();
    const bool may = damaged_.contains(member->id()) || Victim() == aim_;
    aim_ = nullptr;
    if (!may) continue;
    StopCleanly(member.get());
    break;
  }
  if (!rolling_) return;
  After(world_.Between(std::chrono::milliseconds(200), std::chrono::seconds(2)),
        [this] { RollOn(); });
}

void Faults::Pause() {
  Member* member = Victim();
  if (member == nullptr) return;
  Count("paused");
  const env::Duration time =
      world_.Between(std::chrono::milliseconds(100), std::chrono::seconds(5));
  member->Stall(time);
  Impair(member);
  After(time, [this, member] { Recover(member); });
}

// --- Network ---

void Faults::Isolate() {
  const auto victims = Victims(aim_ != nullptr ? 1 : 1 + world_.Uniform(3));
  if (victims.empty()) return;
  Count("partition");
  const bool writers_too = world_.Chance(world_.plan.writers_cut_percent);
  std::vector<std::pair<std::string, std::string>> cuts;
  for (Member* victim : victims) {
    Impair(victim);
    for (const auto& other : members_) {
      const bool inside = std::find(victims.begin(), victims.end(), other.get()) != victims.end();
      if (!inside) cuts.emplace_back(victim->host(), other->host());
    }
    for (const auto& writer : writers_) {
      if (writers_too) cuts.emplace_back(victim->host(), writer->host());
    }
  }
  for (const auto& [a, b] : cuts) world_.fabric.Cut(a, b);
  After(Outage(), [this, victims, cuts] {
    for (const auto& [a, b] : cuts) world_.fabric.Heal(a, b);
    for (Member* victim : victims) Recover(victim);
  });
}

void Faults::OneWay() {
  Member* member = Victim();
  if (member == nullptr) return;
  Count("one-way partition");
  Impair(member);
  const bool out = world_.Chance(50);
  for (const auto& other : members_) {
    if (other.get() == member) continue;
    if (out) {
      world_.fabric.CutOneWay(member->host(), other->host());
    } else {
      world_.fabric.CutOneWay(other->host(), member->host());
    }
  }
  After(Outage(), [this, member] {
    HealFromMembers(member);
    Recover(member);
  });
}

void Faults::CutPair() {
  Member* member = Victim();
  if (member == nullptr || members_.size() < 2) return;
  Count("partial partition");
  Impair(member);
  std::vector<std::string> others;
  for (const auto& other : members_) {
    if (other.get() != member && world_.Chance(50)) others.push_back(other->host());
  }
  for (const std::string& other : others) world_.fabric.Cut(member->host(), other);
  After(Outage(), [this, member, others] {
    for (const std::string& other : others) world_.fabric.Heal(member->host(), other);
    Recover(member);
  });
}

void Faults::Resets() {
  Count("connections reset");
  ResetSome(static_cast<int>(5 + world_.Uniform(20)));
}

void Faults::ResetSome(int left) {
  if (left == 0) return;
  std::vector<std::string> hosts;
  for (const auto& member : members_) hosts.push_back(member->host());
  const std::string a = hosts[world_.Uniform(hosts.size())];
  for (const auto& writer : writers_) hosts.push_back(writer->host());
  const std::string b = hosts[world_.Uniform(hosts.size())];
  if (a != b) world_.fabric.Reset(a, b);
  After(world_.Between(std::chrono::milliseconds(5), std::chrono::milliseconds(100)),
        [this, left] { ResetSome(left - 1); });
}

void Faults::SlowLink() {
  const MemberId leader = Leader();
  const bool leads = leader && world_.Chance(world_.plan.leader_percent);
  const size_t at = leads ? leader.value() - 1 : world_.Uniform(members_.size());
  const std::string host = members_[at]->host();
  Count("slow link");
  world_.fabric.SetDelay(
      host, world_.Between(std::chrono::milliseconds(1), std::chrono::milliseconds(150)));
  After(Outage(), [this, host] { world_.fabric.SetDelay(host, env::Duration(0)); });
}

void Faults::CutFromMembers(Member* member) {
  for (const auto& other : members_) {
    if (other.get() != member) world_.fabric.Cut(member->host(), other->host());
  }
}

void Faults::HealFromMembers(Member* member) {
  for (const auto& other : members_) world_.fabric.Heal(member->host(), other->host());
}

// --- Others ---

void Faults::ClockJump() {
  Count("wall clock jumped");
  const auto hours = static_cast<int64_t>(world_.Uniform(48)) - 24;
  members_[world_.Uniform(members_.size())]->JumpWallClock(std::chrono::hours(hours));
}

void Faults::Transfer() {
  if (!Leader() || members_.size() == 1) return;
  const MemberId target =
      world_.Chance(50) ? MemberId() : MemberId(1 + world_.Uniform(members_.size()));
  if (HandOver(target)) Count("leadership transferred");
}

bool Faults::HandOver(MemberId target) {
  const MemberId leader = Leader();
  return leader && members_[leader.value() - 1]->replica().TransferLeadership(target).ok();
}

// One whose disk is damaged, if there is any: so the group becomes whole again.
void Faults::Replace() {
  constexpr size_t kMembersEver = 12;
  if (replacing() || members_.size() >= kMembersEver) return;
  MemberId old = world_.group[world_.Uniform(world_.group.size())];
  if (!damaged_.empty()) old = *damaged_.begin();
  Count("replacement begun");
  replacements_.Begin(members_[old.value() - 1].get());
}

void Faults::ForgetReplaced() {
  // The new one hears of the others' disks within this time, as they tell each other.
  constexpr env::Duration kPresence = std::chrono::seconds(4);
  const Member* replaced = replacements_.TakeReplaced();
  if (replaced == nullptr) return;
  damaged_.erase(replaced->id());
  remembered_from_ = world_.Now() + kPresence;
}

void Faults::WriterCrash() {
  Writer* writer = writers_[world_.Uniform(writers_.size())].get();
  if (!writer->running()) return;
  Count("writer killed");
  writer->Die();
  After(world_.Between(std::chrono::milliseconds(50), std::chrono::seconds(2)),
        [writer] { writer->Start(); });
}

void Faults::WriterCut() {
  const std::string writer = writers_[world_.Uniform(writers_.size())]->host();
  Count("writer cut off");
  for (const auto& member : members_) world_.fabric.Cut(writer, member->host());
  After(world_.Between(std::chrono::milliseconds(50), std::chrono::seconds(3)), [this, writer] {
    for (const auto& member : members_) world_.fabric.Heal(writer, member->host());
  });
}

void Faults::StopAndHeal() {
  stopped_ = true;
  world_.fabric.HealAll();
  for (const auto& member : members_) {
    world_.fabric.SetDelay(member->host(), env::Duration(0));
    // The power cut after a lie, and the rest of an upgrade, may have been still to come.
    if (damaged_.contains(member->id())) member->Die(Death::kPowerLost);
    member->Restore();
    if (member->level_max() < world_.newest_program) member->StopCleanly();
    member->Start();
  }
  for (const auto& writer : writers_) writer->Start();
  // One may still be about to end by what it met before.
  world_.control.RunAfter(std::chrono::seconds(1), [this] {
    for (const auto& member : members_) member->Start();
  });
}

}  // namespace borealis::sim
