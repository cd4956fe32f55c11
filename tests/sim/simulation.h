// One run of one seed: a cluster and its writers, faults, then calm and a demand for progress.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/faults.h"

namespace borealis::sim {

struct RunResult {
  bool ok = false;
  std::string check;  // that failed
  std::string what;
  uint64_t trace = 0;  // equal for equal runs
  uint64_t commits = 0;
  uint64_t conflicts = 0;
  uint64_t strong_reads = 0;
  uint64_t leased_reads = 0;  // among those
  uint64_t reads = 0;
  uint64_t streamed = 0;
  uint64_t entries = 0;
  uint64_t faults = 0;
  uint32_t level = 1;      // at the end
  uint64_t snapshots = 0;  // from which members went on
  std::map<std::string, uint64_t> fault_kinds;
  double healthy_commits_per_second = 0;  // before the first fault
  double longest_gap_ms = 0;              // without an answer while leadership is handed over
  double virtual_seconds = 0;
};

class Simulation {
 public:
  // Log lines at or above the level go to `log`, if it is set.
  using LogLine = std::function<void(obs::Level, std::string_view)>;
  explicit Simulation(const Plan& plan, obs::Level level = obs::Level::kError, LogLine log = {});
  ~Simulation();

  RunResult Run();

 private:
  void OnLogLine(obs::Level level, std::string_view line);
  bool RunFor(env::Duration time);
  void DemandProgress();
  void DemandReplacement();
  void DemandLevel();
  void DemandSteadyWrites();
  void DemandEnd();
  void CompareMembers();
  bool AllCaughtUp();
  RunResult Result();

  World world_;
  LogLine log_;
  std::unique_ptr<obs::LogSink> sink_;
  std::vector<std::unique_ptr<Member>> members_;
  std::vector<std::unique_ptr<Writer>> writers_;
  std::unique_ptr<Faults> faults_;
  double healthy_rate_ = 0;
  env::Duration longest_gap_{0};
  bool over_ = false;
};

}  // namespace borealis::sim
