// What all parts of one run share. Everything is called on one thread, in virtual time.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "common/env/random.h"
#include "common/obs/log.h"
#include "common/testing/sim_loop.h"
#include "common/testing/sim_net.h"
#include "tests/sim/checks/clients.h"
#include "tests/sim/checks/copies.h"
#include "tests/sim/checks/level.h"
#include "tests/sim/checks/one_log.h"
#include "tests/sim/plan.h"

namespace borealis::sim {

inline const ClusterId kCluster = *ClusterId::Parse("6f9619ff-8b86-4011-b42d-00c04fc964ff");

struct World {
  explicit World(const Plan& p)
      : plan(p),
        random(p.seed),
        time(p.seed * 3 + 1),
        fabric(time, p.seed * 5 + 2),
        control(time, "control"),
        one_log(findings),
        level(findings, p.members),
        doubled(findings),
        model(findings, doubled),
        acknowledged(findings, model),
        strong_reads(findings, model, acknowledged),
        values(findings, model),
        stream(findings, model) {
    for (int i = 1; i <= p.members; ++i) group.emplace_back(static_cast<uint64_t>(i));
    // Leases need level 2. Where there are upgrades, the first one brings it.
    if (p.lease_holders > 0 && p.upgrade_weight == 0) newest_program = 2;
    if (p.log_only > 0) newest_program = 3;
  }

  uint64_t Uniform(uint64_t n) { return random.Uniform(n); }
  bool Chance(uint64_t percent) { return random.Uniform(100) < percent; }
  // Between the two, so that short ones are as likely as long ones by magnitude.
  env::Duration Between(env::Duration least, env::Duration most) {
    const auto spread = static_cast<uint64_t>((most - least).count());
    const uint64_t drawn = random.Uniform(spread + 1);
    return least + env::Duration(static_cast<int64_t>(Chance(50) ? drawn : drawn / 10));
  }
  env::MonotonicTime Now() { return time.clock().Monotonic(); }
  static std::string HostOf(MemberId id) { return "m" + std::to_string(id.value()); }
  static std::string AddressOf(MemberId id) { return HostOf(id) + ":5000"; }

  const Plan plan;
  env::SeededRandom random;
  testing::SimWorld time;
  testing::SimFabric fabric;
  testing::SimLoop control;  // never paused, never killed: faults and timers of the simulator
  obs::LogSink* sink = nullptr;

  Findings findings;
  OneLog one_log;
  Level level;
  Doubled doubled;
  Model model;
  Acknowledged acknowledged;
  StrongReads strong_reads;
  Values values;
  Stream stream;
  Copies copies{findings};

  std::vector<MemberId> group;             // whom writers know; members are replaced
  std::function<void(MemberId)> on_leads;  // called when a member has begun to lead
  std::map<std::string, uint64_t> faults;  // by kind, how many took place
  uint32_t newest_program = 1;             // its level; whoever starts, starts it
  uint64_t snapshots = 0;                  // from which members went on
  uint64_t leased_reads = 0;
  env::MonotonicTime last_commit;  // that any writer was told of
  uint64_t trace = 0;              // over decided entries
};

// Thrown out of a simulated process to end it there and then, as _exit, a signal or a power cut do.
struct ProcessDied {
  std::string why;
};

}  // namespace borealis::sim
