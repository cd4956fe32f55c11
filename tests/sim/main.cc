// borealis-sim: runs seeds of the simulator. scripts/sim builds and calls it.
//
//   borealis-sim [--seed S | --first S --seeds N [--step K]] [--seconds V] [--keep-going]
//                [--verbose] [--for REAL_SECONDS] [--plant NAME | --tune NAME]
//                [--mutants DIRECTORY] [--set NAME=NUMBER]...
//
// One line a seed, and one for all of them; exit code 1 when a check failed. --plant (a build with
// planted bugs): until one of the bug's checks finds it. --tune: the same plans without the bug.
// --set: that field of every plan (Plan::Set).
#include <malloc.h>

#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string>

#include "tests/sim/allocator.h"
#include "tests/sim/mutants.h"
#include "tests/sim/simulation.h"

namespace borealis::sim {
namespace {

struct Flags {
  uint64_t first = 1;
  uint64_t seeds = 1;
  uint64_t step = 1;
  uint64_t run_for = ~uint64_t{0};  // no new seed after so many seconds
  uint64_t seconds = 60;
  bool verbose = false;
  bool keep_going = false;
  std::string plant;
  std::string tune;  // the plan of that planted bug, without the bug
  std::string mutants = "tests/sim/mutants";
  PlantedBug bug;
  std::vector<std::pair<std::string, uint64_t>> settings;
};

[[noreturn]] void Usage() {
  std::fprintf(stderr,
               "usage: borealis-sim [--seed S] [--first S] [--seeds N] [--step K] [--seconds V]"
               " [--for REAL_SECONDS] [--keep-going] [--verbose] [--set NAME=NUMBER]\n");
  std::exit(2);
}

Flags ParseFlags(int argc, char** argv) {
  Flags flags;
  for (int i = 1; i < argc; ++i) {
    const std::string flag = argv[i];
    const auto number = [&]() -> uint64_t {
      if (i + 1 >= argc) Usage();
      return std::strtoull(argv[++i], nullptr, 10);
    };
    if (flag == "--seed") {
      flags.first = number();
      flags.seeds = 1;
    } else if (flag == "--first") {
      flags.first = number();
    } else if (flag == "--seeds") {
      flags.seeds = number();
    } else if (flag == "--step") {
      flags.step = number();
    } else if (flag == "--for") {
      flags.run_for = number();
    } else if (flag == "--seconds") {
      flags.seconds = number();
    } else if (flag == "--plant" && i + 1 < argc) {
      flags.plant = argv[++i];
    } else if (flag == "--tune" && i + 1 < argc) {
      flags.tune = argv[++i];
    } else if (flag == "--mutants" && i + 1 < argc) {
      flags.mutants = argv[++i];
    } else if (flag == "--set" && i + 1 < argc) {
      const std::string text = argv[++i];
      const std::string name = text.substr(0, text.find('='));
      if (name == text || !Plan().Set(name, 0).ok()) Usage();
      flags.settings.emplace_back(name, std::strtoull(&text[name.size() + 1], nullptr, 10));
    } else if (flag == "--verbose") {
      flags.verbose = true;
    } else if (flag == "--keep-going") {
      flags.keep_going = true;
    } else {
      Usage();
    }
  }
  return flags;
}

RunResult RunSeed(uint64_t seed, const Flags& flags) {
  Plan plan = Plan::Draw(seed);
  plan.length = std::chrono::seconds(flags.seconds);
  for (const auto& [name, value] : flags.bug.tuning) (void)plan.Set(name, value);
  for (const auto& [name, value] : flags.settings) (void)plan.Set(name, value);
  const std::clock_t cpu_start = std::clock();
  const env::MonotonicTime start = env::SystemClock().Monotonic();
  TidyMemory();
  RunResult result;
  {
    const auto log = [](obs::Level, std::string_view line) {
      std::fprintf(stderr, "%.*s\n", static_cast<int>(line.size()), line.data());
    };
    Simulation simulation(plan, flags.verbose ? obs::Level::kInfo : obs::Level::kError,
                          flags.verbose ? Simulation::LogLine(log) : Simulation::LogLine());
    result = simulation.Run();
  }
  const double cpu = static_cast<double>(std::clock() - cpu_start) / CLOCKS_PER_SEC;
  const double real = static_cast<double>((env::SystemClock().Monotonic() - start).count()) / 1e6;
  std::printf(
      "seed %llu: %s members=%d commits=%llu conflicts=%llu entries=%llu strong_reads=%llu "
      "reads=%llu "
      "streamed=%llu faults=%llu snapshots=%llu healthy_rate=%.0f/s gap=%.0fms virtual=%.1fs "
      "real=%.3fs "
      "cpu=%.3fs "
      "speed=%.0fx "
      "trace=%016llx\n",
      static_cast<unsigned long long>(seed), result.ok ? "ok" : "FAILED", plan.members,
      static_cast<unsigned long long>(result.commits),
      static_cast<unsigned long long>(result.conflicts),
      static_cast<unsigned long long>(result.entries),
      static_cast<unsigned long long>(result.strong_reads),
      static_cast<unsigned long long>(result.reads),
      static_cast<unsigned long long>(result.streamed),
      static_cast<unsigned long long>(result.faults),
      static_cast<unsigned long long>(result.snapshots), result.healthy_commits_per_second,
      result.longest_gap_ms, result.virtual_seconds, real, cpu, result.virtual_seconds / cpu,
      static_cast<unsigned long long>(result.trace));
  if (!result.ok) {
    std::printf("  check %s: %s\n  plan: %s\n", result.check.c_str(), result.what.c_str(),
                plan.ToString().c_str());
  }
  if (flags.verbose || !result.ok) {
    for (const auto& [kind, count] : result.fault_kinds) {
      std::printf("  %s: %llu\n", kind.c_str(), static_cast<unsigned long long>(count));
    }
  }
  std::fflush(stdout);
  return result;
}

bool RunSeeds(const Flags& flags) {
  const env::MonotonicTime start = env::SystemClock().Monotonic();
  const std::clock_t cpu_start = std::clock();
  uint64_t seeds = 0, failed = 0, commits = 0, faults = 0;
  double virtual_seconds = 0;
  for (uint64_t i = 0; i < flags.seeds; i += flags.step) {
    const env::Duration passed = env::SystemClock().Monotonic() - start;
    if (static_cast<uint64_t>(passed.count()) / 1'000'000 >= flags.run_for) break;
    const RunResult result = RunSeed(flags.first + i, flags);
    ++seeds;
    commits += result.commits;
    faults += result.faults;
    virtual_seconds += result.virtual_seconds;
    if (result.ok) continue;
    ++failed;
    if (!flags.keep_going) break;
  }
  const double cpu = static_cast<double>(std::clock() - cpu_start) / CLOCKS_PER_SEC;
  std::printf("all: seeds=%llu failed=%llu commits=%llu faults=%llu virtual=%.0fs cpu=%.1fs\n",
              static_cast<unsigned long long>(seeds), static_cast<unsigned long long>(failed),
              static_cast<unsigned long long>(commits), static_cast<unsigned long long>(faults),
              virtual_seconds, cpu);
  return failed == 0;
}

// 0: one of its checks found it; 1: no seed did, or another check; 2: it cannot be planted.
int FindPlantedBug(Flags flags) {
#ifdef BOREALIS_MUTANTS
  auto bug = ReadPlantedBug(flags.mutants, flags.plant);
  if (!bug.ok()) {
    std::fprintf(stderr, "%s\n", bug.status().ToString().c_str());
    return 2;
  }
  flags.bug = std::move(*bug);
  planted_mutant = flags.bug.mutant;
  const env::MonotonicTime start = env::SystemClock().Monotonic();
  for (uint64_t i = 0; i < flags.seeds; i += flags.step) {
    const env::Duration passed = env::SystemClock().Monotonic() - start;
    if (static_cast<uint64_t>(passed.count()) / 1'000'000 >= flags.run_for) break;
    const RunResult result = RunSeed(flags.first + i, flags);
    if (result.ok) continue;
    const bool meant = flags.bug.checks.contains(result.check);
    std::printf("planted %s: found by %s%s after %llu seeds\n", flags.plant.c_str(),
                result.check.c_str(), meant ? "" : ", which is none of those named,",
                static_cast<unsigned long long>(i + 1));
    return meant ? 0 : 1;
  }
  std::printf("planted %s: not found in %llu seeds\n", flags.plant.c_str(),
              static_cast<unsigned long long>(flags.seeds));
  return 1;
#else
  std::fprintf(stderr, "this build has no planted bugs (preset mutants has)\n");
  return 2;
#endif
}

}  // namespace
}  // namespace borealis::sim

int main(int argc, char** argv) {
  // Segments and connections come and go: their memory is better kept than given back each time.
  mallopt(M_MMAP_THRESHOLD, 64 << 20);
  mallopt(M_TRIM_THRESHOLD, 1 << 30);
  auto flags = borealis::sim::ParseFlags(argc, argv);
  if (!flags.plant.empty()) return borealis::sim::FindPlantedBug(flags);
  if (!flags.tune.empty()) {
    auto bug = borealis::sim::ReadPlantedBug(flags.mutants, flags.tune);
    if (!bug.ok()) {
      std::fprintf(stderr, "%s\n", bug.status().ToString().c_str());
      return 2;
    }
    flags.bug = std::move(*bug);
  }
  return borealis::sim::RunSeeds(flags) ? 0 : 1;
}
