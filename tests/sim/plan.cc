#include "tests/sim/plan.h"

#include <algorithm>
#include <map>
#include <sstream>

#include "common/env/random.h"

namespace borealis::sim {

Plan Plan::Draw(uint64_t seed) {
  env::SeededRandom random(seed * 0x9E3779B97F4A7C15ull + 1);
  const auto chance = [&](uint64_t percent) { return random.Uniform(100) < percent; };
  const auto pick = [&](std::initializer_list<uint64_t> values) {
    return *(values.begin() + random.Uniform(values.size()));
  };
  Plan plan;
  plan.seed = seed;
  const uint64_t size = random.Uniform(20);
  plan.members = size < 14 ? 6 : size < 19 ? 3 : 1;
  plan.impaired_max = plan.members / 3;
  plan.lose_quorum = plan.members == 1 || chance(25);
  plan.log_segment_bytes = pick({64 << 10, 128 << 10, 256 << 10});
  plan.window_keys = pick({20, 100, 1000, 4000});
  plan.inflight_appends = static_cast<int>(pick({1, 1, 2, 8}));
  plan.entry_bytes_max = pick({1 << 20, 1 << 20, 4096});
  plan.append_bytes_max = pick({1 << 20, 1 << 20, 1 << 20, 2000});
  plan.store_flush_one_in = pick({20, 200, 2000});
  plan.keys = pick({30, 150, 150, 400, 400, 1500});
  plan.value_bytes_max = pick({16, 50, 150});
  plan.batch_max = 18;
  // Few keys: many conflicts, so more is tried.
  if (plan.keys < 100) plan.batch_max = 28;
  if (plan.keys == 150) plan.batch_max = 21;
  plan.round = std::chrono::milliseconds(70 + random.Uniform(20));
  plan.fault_every = std::chrono::milliseconds(pick({1000, 2500, 4000}));
  // The smaller the log's bound, the more often the state is saved, which costs more the larger the
  // window is: it would take half of a run's time.
  plan.log_bytes_max = pick({200 << 10, 500 << 10, 500 << 10, 64 << 20, 64 << 20, 64 << 20});
  if (plan.log_bytes_max < (500 << 10))
    plan.window_keys = std::min<uint64_t>(plan.window_keys, 500);
  plan.outage_max = std::chrono::seconds(pick({6, 6, 15}));
  plan.snapshot_bytes_per_second = pick({1 << 20, 100 << 20});
  plan.horizon_interval = std::chrono::milliseconds(pick({0, 100, 100, 300, 300, 1000}));
  plan.promise_silence_max = std::chrono::milliseconds(pick({1500, 8000}));
  plan.latency_max = std::chrono::microseconds(pick({150, 150, 150, 1000, 8000}));
  plan.stray_percent = pick({2, 2, 20});
  plan.questions = pick({0, 0, 0, 0, 5});
  plan.crash_weight = pick({1, 4, 4, 10});
  plan.network_weight = pick({1, 4, 4, 10});
  plan.disk_weight = pick({0, 3, 3, 8});
  plan.wipe_weight = pick({0, 1, 3});
  plan.pause_weight = pick({0, 4, 10});
  plan.slow_weight = pick({0, 4, 10});
  plan.leader_weight = pick({0, 2, 2, 10});
  plan.replace_weight = plan.members > 1 ? pick({0, 2, 10}) : 0;
  plan.leader_percent = pick({20, 40, 80});
  plan.ambush_percent = pick({0, 0, 20, 60});
  plan.writers_cut_percent = pick({0, 50, 50, 100});
  plan.upgrade_weight = pick({0, 0, 4});
  plan.lie_weight = plan.disk_weight > 0 ? pick({0, 2, 8}) : 0;
  plan.append_delay = std::chrono::milliseconds(pick({0, 1, 5, 5, 5, 5}));
  return plan;
}

Status Plan::Set(const std::string& name, uint64_t value) {
  const std::map<std::string, uint64_t*> numbers = {
      {"window_keys", &window_keys},
      {"entry_bytes_max", &entry_bytes_max},
      {"append_bytes_max", &append_bytes_max},
      {"store_flush_one_in", &store_flush_one_in},
      {"log_segment_bytes", &log_segment_bytes},
      {"log_bytes_max", &log_bytes_max},
      {"keys", &keys},
      {"crash_weight", &crash_weight},
      {"network_weight", &network_weight},
      {"disk_weight", &disk_weight},
      {"pause_weight", &pause_weight},
      {"slow_weight", &slow_weight},
      {"wipe_weight", &wipe_weight},
      {"replace_weight", &replace_weight},
      {"leader_weight", &leader_weight},
      {"leader_percent", &leader_percent},
      {"ambush_percent", &ambush_percent},
      {"commits_per_second", &commits_per_second},
      {"questions", &questions},
      {"lease_holders", &lease_holders},
      {"stray_percent", &stray_percent},
      {"writers_cut_percent", &writers_cut_percent},
      {"upgrade_weight", &upgrade_weight},
      {"lie_weight", &lie_weight},
      {"kind_weight", &kind_weight},
  };
  const std::map<std::string, env::Duration*> times = {
      {"horizon_interval_ms", &horizon_interval},
      {"fault_every_ms", &fault_every},
      {"outage_max_ms", &outage_max},
      {"latency_max_ms", &latency_max},
      {"round_ms", &round},
      {"append_delay_ms", &append_delay},
  };
  if (numbers.contains(name)) {
    *numbers.at(name) = value;
  } else if (times.contains(name)) {
    *times.at(name) = std::chrono::milliseconds(value);
  } else if (name == "members") {
    members = static_cast<int>(value);
    impaired_max = members / 3;
  } else if (name == "log_only") {
    log_only = value;
    kind_weight = seed % 3 * 6;
    return Set("members", 6);
  } else if (name == "lose_quorum") {
    lose_quorum = value != 0;
  } else if (name == "inflight_appends") {
    inflight_appends = static_cast<int>(value);
  } else {
    return InvalidArgument("a plan has no " + name);
  }
  return Status::Ok();
}

std::string Plan::ToString() const {
  std::ostringstream out;
  out << members << " members, " << (lose_quorum ? "any number" : std::to_string(impaired_max))
      << " impaired at once, a fault every " << fault_every.count() / 1000 << " ms, " << keys
      << " keys, window of " << window_keys << ", segments of " << log_segment_bytes
      << ", a log of " << log_bytes_max << ", horizon every " << horizon_interval.count() / 1000
      << " ms";
  return out.str();
}

}  // namespace borealis::sim
