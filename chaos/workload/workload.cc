#include "chaos/workload/workload.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "chaos/workload/checked_workload.h"
#include "chaos/workload/tables.h"
#include "common/env/thread.h"

namespace borealis::chaos {

namespace {

// Ids of one client: its number times this, plus a counter.
constexpr int64_t kIdsPerClient = 1'000'000'000;

struct WorkloadType {
  const char* name;
  std::unique_ptr<CheckedWorkload> (*make)(WorkloadRun&);
};
constexpr WorkloadType kWorkloadTypes[] = {{"Bank", MakeBank},
                                           {"Append", MakeAppend},
                                           {"Counter", MakeCounter},
                                           {"Queue", MakeQueue},
                                           {"SQL", MakeScript}};

void RunClient(WorkloadRun& run, CheckedWorkload& workload, int client) {
  env::SeededRandom random(run.options.seed * 1000 + static_cast<uint64_t>(client));
  RovingSession session(run.options, static_cast<size_t>(client));
  int64_t id = client * kIdsPerClient;
  // Clients that only ever move on end up on one writer after a few faults: nothing conflicts
  // across writers any more, and that writer's absence looks like the cluster's. Knocking at one
  // that is still away takes time, so it is done only where each writer has a client that writes
  // meanwhile.
  const bool returns = static_cast<size_t>(run.options.clients) >= run.options.targets.size();
  while (!run.stop) {
    workload.Step(session, random, ++id);
    if (returns) session.ReturnIfDue();
  }
}

// Checks snapshots on one writer. Each has its own reader, so that a writer that is cut off is read
// all the time, and holds up no other.
void RunReader(WorkloadRun& run, CheckedWorkload& workload, size_t writer) {
  const WorkloadOptions& options = run.options;
  const Target& target = options.targets[writer];
  env::SeededRandom random(options.seed * 1000 + 999 - writer);
  const env::Duration pause = std::chrono::milliseconds(20) * options.targets.size();
  while (!run.stop) {
    const auto connection = Connection::Open(target, options.credentials, options.connect_timeout);
    do {
      if (connection.ok() && workload.Observe(**connection, target.name, random).ok) {
        const std::lock_guard lock(run.mu);
        run.snapshots++;
      }
      env::BlockThreadFor(pause);
    } while (connection.ok() && (*connection)->usable() && !run.stop);
  }
}

// Returns when the load ended.
env::MonotonicTime RunLoad(WorkloadRun& run, CheckedWorkload& workload, env::MonotonicTime start,
                           const WorkloadEvents& events) {
  const env::MonotonicTime last = start + run.options.duration;
  std::vector<env::Thread> threads;
  for (int client = 0; client < run.options.clients; client++) {
    threads.emplace_back("client", [&, client] { RunClient(run, workload, client); });
  }
  for (size_t writer = 0; writer < run.options.targets.size(); writer++) {
    threads.emplace_back("reader", [&, writer] { RunReader(run, workload, writer); });
  }
  while (env::SystemClock().Monotonic() < last && !(events.enough && events.enough())) {
    auto left = last - env::SystemClock().Monotonic();
    env::BlockThreadFor(std::min<env::Duration>(left, std::chrono::seconds(1)));
    if (events.progress) {
      events.progress(env::SystemClock().Monotonic() - start, run.history.acknowledged());
    }
  }
  const env::MonotonicTime end = std::min(last, env::SystemClock().Monotonic());
  run.stop = true;
  for (env::Thread& thread : threads) thread.Join();
  return end;
}

void ReportGaps(const WorkloadRun& run, env::MonotonicTime end, env::Duration ran,
                WorkloadReport* report) {
  report->write_gap_max = run.gaps.Max(end);
  report->write_gap_p99 = run.gaps.P99OverSeconds(end);
  report->longest_gaps = run.gaps.Longest(end, 10);
  std::vector<PlannedFault> faults = run.options.faults;
  std::stable_sort(faults.begin(), faults.end(),
                   [](const PlannedFault& a, const PlannedFault& b) { return a.at < b.at; });
  for (size_t i = 0; i < faults.size(); i++) {
    env::Duration until = i + 1 < faults.size() ? faults[i + 1].at : ran;
    report->faults.push_back(
        {faults[i].name, faults[i].at, run.gaps.MaxWithin(end, faults[i].at, until)});
  }
}

int64_t Milliseconds(env::Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

nlohmann::json LoadJson(const LoadFigures& load) {
  const auto rounded = [](double number) { return std::round(number * 100) / 100; };
  uint64_t errors = 0;
  for (const auto& [code, count] : load.errors) errors += count;
  const auto attempts = static_cast<double>(std::max<uint64_t>(load.transactions + errors, 1));
  return {{"transactions", load.transactions},
          {"perSecond", rounded(load.per_second)},
          {"meanUs", load.mean.count()},
          {"p50Us", load.p50.count()},
          {"p95Us", load.p95.count()},
          {"p99Us", load.p99.count()},
          {"errors", errors},
          {"errorPercent", rounded(100 * static_cast<double>(errors) / attempts)},
          {"errorsByCode", load.errors},
          {"firstError", load.first_error}};
}

// A server's message may have been cut within a character.
std::string ReportText(const nlohmann::json& json) {
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace

std::string WorkloadReport::ToJson() const {
  nlohmann::json json = {{"acknowledged", acknowledged},
                         {"inDoubt", in_doubt},
                         {"inDoubtCommitted", in_doubt_committed},
                         {"lost", lost},
                         {"duplicated", duplicated},
                         {"anomalies", anomalies},
                         {"snapshots", snapshots},
                         {"writeGapMaxMs", Milliseconds(write_gap_max)},
                         {"writeGapP99Ms", Milliseconds(write_gap_p99)},
                         {"ranMs", Milliseconds(ran)},
                         {"errors", errors},
                         {"findings", findings},
                         {"gaps", nlohmann::json::array()},
                         {"perFault", nlohmann::json::array()}};
  for (const Gap& gap : longest_gaps) {
    json["gaps"].push_back({{"atMs", Milliseconds(gap.at)}, {"ms", Milliseconds(gap.length)}});
  }
  for (const FaultReport& fault : faults) {
    json["perFault"].push_back({{"name", fault.name},
                                {"atMs", Milliseconds(fault.at)},
                                {"writeGapMs", Milliseconds(fault.write_gap)}});
  }
  if (load) json["load"] = LoadJson(*load);
  // Kubernetes keeps only 4096 bytes of a container's termination message.
  for (const char* list : {"gaps", "findings"}) {
    while (ReportText(json).size() > 4000 && !json[list].empty())
      json[list].erase(json[list].size() - 1);
  }
  return ReportText(json);
}

std::vector<std::string> WorkloadTypes() {
  std::vector<std::string> names;
  for (const WorkloadType& type : kWorkloadTypes) names.emplace_back(type.name);
  return names;
}

Result<WorkloadReport> RunWorkload(const WorkloadOptions& options, const WorkloadEvents& events) {
  if (options.targets.empty() || options.clients < 1 || options.accounts < 2) {
    return InvalidArgument("a workload needs a writer, a client and two accounts at least");
  }
  if ((options.type == "SQL") == options.script.transactions.empty()) {
    return InvalidArgument("the workload SQL needs a script, and the others take none");
  }
  WorkloadRun run{options, {}, GapMeter({}), {}, {}, {}, 0, 0};
  std::unique_ptr<CheckedWorkload> workload;
  for (const WorkloadType& type : kWorkloadTypes) {
    if (options.type == type.name) workload = type.make(run);
  }
  if (workload == nullptr) return InvalidArgument("unknown workload " + options.type);
  RETURN_IF_ERROR(MakeTables(options, *workload));
  const env::MonotonicTime start = env::SystemClock().Monotonic();
  run.gaps.StartAt(start);
  if (options.warmup) run.meter.MeasureBetween(start + *options.warmup, start + options.duration);
  if (events.started) events.started();
  const env::MonotonicTime end = RunLoad(run, *workload, start, events);
  if (events.verifying) events.verifying();

  WorkloadReport report;
  report.ran = end - start;
  report.acknowledged = run.history.acknowledged();
  report.errors = run.history.errors();
  ReportGaps(run, end, report.ran, &report);
  if (options.warmup) report.load = run.meter.Figures(end);
  for (const auto& [id, told] : run.history.transfers()) report.in_doubt += told == Told::kInDoubt;
  ASSIGN_OR_RETURN(const std::vector<FinalTables> states, ReadFinalTables(options, *workload));
  workload->Check(states, &report);
  for (const FinalTables& state : states) {
    if (state.tables == states[0].tables) continue;
    run.Anomaly("writers " + states[0].writer + " and " + state.writer + " show different tables");
  }
  report.anomalies = run.anomalies;
  report.snapshots = run.snapshots;
  report.findings = run.findings;
  if (options.drop_tables && report.lost + report.duplicated + report.anomalies == 0) {
    RETURN_IF_ERROR(DropTables(options, *workload));
  }
  return report;
}

}  // namespace borealis::chaos
