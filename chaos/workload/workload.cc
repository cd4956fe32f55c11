#include "chaos/workload/workload.h"

#include <algorithm>
#include <cmath>
#include <latch>
#include <nlohmann/json.hpp>

#include "chaos/workload/application.h"
#include "chaos/workload/checked_workload.h"
#include "chaos/workload/pacing.h"
#include "chaos/workload/tables.h"
#include "common/env/idle_priority.h"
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

// Holds the schedule that the clients share, and what they measure.
struct Traffic {
  Traffic(const WorkloadOptions& options, env::MonotonicTime start)
      : arrivals(options.rate, options.seed),
        logins(options.clients),
        surge_from(start + options.duration / 3),
        surge_until(options.surge > 1 ? surge_from + options.duration / 3 : surge_from) {
    latency.MeasureBetween(start, env::MonotonicTime::max());
    surge_latency.MeasureBetween(start, env::MonotonicTime::max());
  }

  Arrivals arrivals;
  std::latch logins;  // of the clients that are there from the start
  const env::MonotonicTime surge_from, surge_until;
  LoadMeter latency, surge_latency;
  std::atomic<uint64_t> connected{0};
};

// Returns false if the run stops first.
bool AwaitMoment(const WorkloadRun& run, env::MonotonicTime moment) {
  while (!run.stop) {
    const env::Duration left = moment - env::SystemClock().Monotonic();
    if (left <= env::Duration(0)) return true;
    env::BlockThreadFor(std::min<env::Duration>(left, std::chrono::milliseconds(100)));
  }
  return false;
}

// SCRAM costs a client milliseconds of processor time. Many logins at once would hold up this
// program's other clients, and that would count as the cluster's latency.
void LogInWhenIdle(RovingSession* session) {
  env::Thread("login", [session] {
    env::RunOnlyWhenIdle();
    session->Get();
  }).Join();
}

void RunClient(WorkloadRun& run, CheckedWorkload& workload, Traffic& traffic, int client) {
  const env::Clock& clock = env::SystemClock();
  const bool surges = client >= run.options.clients;
  if (surges && !AwaitMoment(run, traffic.surge_from)) return;
  env::SeededRandom random(run.options.seed * 1000 + static_cast<uint64_t>(client));
  RovingSession session(run.options, static_cast<size_t>(client));
  if (surges && run.options.rate > 0) LogInWhenIdle(&session);
  if (session.Get() != nullptr && (!surges || clock.Monotonic() < traffic.surge_until)) {
    traffic.connected++;
  }
  // At a fixed rate, transactions would otherwise queue up behind the first logins.
  if (!surges && run.options.rate > 0) traffic.logins.arrive_and_wait();
  int64_t id = client * kIdsPerClient;
  // Clients that only ever move on end up on one writer after a few faults: nothing conflicts
  // across writers any more, and that writer's absence looks like the cluster's. Knocking at one
  // that is still away takes time, so it is done only where each writer has a client that writes
  // meanwhile.
  const bool returns = static_cast<size_t>(run.options.clients) >= run.options.targets.size();
  while (!surges || clock.Monotonic() < traffic.surge_until) {
    const env::MonotonicTime arrival = traffic.arrivals.Next(clock.Monotonic());
    if (!AwaitMoment(run, arrival)) return;
    workload.Step(session, random, ++id);
    const bool in_surge = arrival >= traffic.surge_from && arrival < traffic.surge_until;
    (in_surge ? traffic.surge_latency : traffic.latency).Succeeded(arrival, clock.Monotonic());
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
env::MonotonicTime RunLoad(WorkloadRun& run, CheckedWorkload& workload, Traffic& traffic,
                           env::MonotonicTime start, const WorkloadEvents& events) {
  const env::MonotonicTime last = start + run.options.duration;
  std::vector<env::Thread> threads;
  for (int client = 0; client < run.options.clients * run.options.surge; client++) {
    threads.emplace_back("client", [&, client] { RunClient(run, workload, traffic, client); });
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

void ReportTraffic(const WorkloadRun& run, Traffic& traffic, env::MonotonicTime end,
                   WorkloadReport* report) {
  constexpr env::Duration kStepUnit = std::chrono::milliseconds(250);
  constexpr int kStepsMax = 120;
  report->latency = traffic.latency.Figures(end);
  report->surge_latency = traffic.surge_latency.Figures(end);
  report->surge_clients = run.options.surge > 1 ? traffic.connected.load() : 0;
  report->throughput_step =
      kStepUnit * (1 + (report->ran - env::Duration(1)) / (kStepUnit * kStepsMax));
  report->throughput = run.gaps.CountsBy(report->throughput_step, end);
}

Result<std::unique_ptr<CheckedWorkload>> MakeWorkload(WorkloadRun& run, WorkloadOptions* options) {
  for (const WorkloadType& type : kWorkloadTypes) {
    if (options->application_dir.empty() && options->type == type.name) return type.make(run);
  }
  ASSIGN_OR_RETURN(Application application, LoadApplication(*options));
  options->credentials.options = ApplicationSettings(*options);
  return MakeApplication(run, std::move(application));
}

nlohmann::json LatencyJson(const LoadFigures& latency) {
  return {{"p50Us", latency.p50.count()}, {"p99Us", latency.p99.count()}};
}

// Kubernetes keeps only 4096 bytes of a container's termination message.
std::string FitReport(nlohmann::json json) {
  const auto too_long = [&json] { return ReportText(json).size() > 4000; };
  const auto shorten = [&](const char* list, size_t least) {
    while (too_long() && json[list].size() > least) json[list].erase(json[list].size() - 1);
  };
  shorten("gaps", 0);
  shorten("findings", 3);
  if (too_long()) json.erase("throughput");
  shorten("findings", 0);
  if (too_long()) json.erase("latency");
  return ReportText(json);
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
  json["latency"] = LatencyJson(latency);
  json["throughput"] = {{"stepMs", Milliseconds(throughput_step)}, {"acknowledged", throughput}};
  if (surge_clients > 0) {
    json["surge"] = {{"clients", surge_clients}, {"latency", LatencyJson(surge_latency)}};
  }
  return FitReport(std::move(json));
}

std::vector<std::string> WorkloadTypes() {
  std::vector<std::string> names;
  for (const WorkloadType& type : kWorkloadTypes) names.emplace_back(type.name);
  for (std::string& example : ExampleTypes()) names.push_back(std::move(example));
  return names;
}

Result<WorkloadReport> RunWorkload(WorkloadOptions options, const WorkloadEvents& events) {
  if (options.targets.empty() || options.clients < 1 || options.accounts < 2) {
    return InvalidArgument("a workload needs a writer, a client and two accounts at least");
  }
  if ((options.type == "SQL") == options.script.transactions.empty()) {
    return InvalidArgument("the workload SQL needs a script, and the others take none");
  }
  WorkloadRun run{options, {}, GapMeter({}), {}, {}, {}, 0, 0};
  ASSIGN_OR_RETURN(const auto workload, MakeWorkload(run, &options));
  RETURN_IF_ERROR(MakeTables(options, *workload));
  const env::MonotonicTime start = env::SystemClock().Monotonic();
  run.gaps.StartAt(start);
  if (options.warmup) run.meter.MeasureBetween(start + *options.warmup, start + options.duration);
  if (events.started) events.started();
  Traffic traffic(options, start);
  const env::MonotonicTime end = RunLoad(run, *workload, traffic, start, events);
  if (events.verifying) events.verifying();

  WorkloadReport report;
  report.ran = end - start;
  report.acknowledged = run.history.acknowledged();
  report.errors = run.history.errors();
  ReportGaps(run, end, report.ran, &report);
  ReportTraffic(run, traffic, end, &report);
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
