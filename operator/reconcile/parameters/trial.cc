#include "operator/reconcile/parameters/trial.h"

#include <chrono>

#include "operator/specs/trial.h"

namespace borealis::reconcile {
namespace {

constexpr Reason kParameterTrial{"ParameterTrial", Severity::kNotice};
constexpr int64_t kTrialDownSecondsMax = 120;  // beyond a drain

struct TrialMeasurements {
  std::string revision;
  specs::Traffic before;                       // of the writer, up to the trial
  std::map<std::string, specs::Traffic> last;  // each writer's counters at the last look
  specs::Traffic trial, others;
  int64_t began = 0;  // when the writer first served with the set
  int64_t down_since = 0;
};

specs::Traffic CountersOf(const nodes::Beat& beat) {
  return {beat.load.statements, beat.load.statement_us, beat.load.errors};
}

void Measure(const Run& run, const std::string& writer, TrialMeasurements* measured) {
  for (int n = 0; n < run.cluster.writers; ++n) {
    const std::string name = specs::WriterName(run.cluster, n);
    if (!IsHeard(run.Beat(name))) continue;
    const specs::Traffic now = CountersOf(run.Beat(name));
    specs::Traffic& last = measured->last.try_emplace(name, now).first->second;
    (name == writer ? measured->trial : measured->others) += specs::TrafficSince(last, now);
    last = now;
  }
}

void FailTrial(Run& run, const std::string& why, ParameterRecord* record) {
  record->failure = {record->trial->set.revision, record->trial->writer, why};
  record->trial.reset();
  run.Event("Warning", "ParametersTakenBack", "on " + record->failure.writer + ": " + why);
}

}  // namespace

void BeginTrial(Run& run, const nodes::ParameterSet& set, ParameterRecord* record) {
  std::string busiest;
  for (int n = 0; n < run.cluster.writers; ++n) {
    const std::string name = specs::WriterName(run.cluster, n);
    if (!WriterIsServing(run, name)) continue;
    if (busiest.empty() || run.Beat(name).sessions > run.Beat(busiest).sessions) busiest = name;
  }
  run.Again(std::chrono::seconds(1));
  if (busiest.empty()) return;
  record->trial = {busiest, set};
  auto& measured = run.State<TrialMeasurements>();
  measured = {};
  measured.revision = set.revision;
  measured.before = CountersOf(run.Beat(busiest));
  run.Event("Normal", "ParameterTrial", "trying the changed parameters on " + busiest);
}

void WatchTrial(Run& run, ParameterRecord* record) {
  const ParameterRecord::Trial trial = *record->trial;
  const Json& limits = run.cluster.At("/parameters/trial");
  auto& measured = run.State<TrialMeasurements>();
  if (measured.revision != trial.set.revision) measured = {};
  measured.revision = trial.set.revision;
  run.Again(std::chrono::seconds(1));
  run.WaitFor(kParameterTrial, "the trial of changed parameters on " + trial.writer,
              "the other pods get them once it has passed");

  const int64_t now = run.context.now();
  const nodes::Beat beat = run.Beat(trial.writer);
  // Without a quorum no writer serves, whatever its parameters.
  const bool down = !WriterIsServing(run, trial.writer) && QuorumMargin(run) >= 0;
  measured.down_since = !down ? 0 : measured.down_since == 0 ? now : measured.down_since;
  if (down && now - measured.down_since > run.cluster.drain_seconds + kTrialDownSecondsMax) {
    return FailTrial(run, "it did not serve", record);
  }
  if (!WriterIsServing(run, trial.writer) ||
      beat.settings.parameters_revision != trial.set.revision ||
      !beat.settings.restart_required.empty()) {
    return;
  }
  if (measured.began == 0) measured.began = now;
  Measure(run, trial.writer, &measured);
  const bool over = now - measured.began >= limits["seconds"].get<int64_t>();
  const auto harm = specs::FindHarm({limits["maxErrorIncreasePercent"].get<double>(),
                                     limits["maxLatencyIncreasePercent"].get<double>()},
                                    measured.trial, {measured.before, measured.others}, over);
  if (harm) return FailTrial(run, *harm, record);
  if (!over) return;
  record->accepted = trial.set;
  record->trial.reset();
  run.Event("Normal", "ParameterTrialPassed",
            specs::IsEnoughTraffic(measured.trial)
                ? "neither errors nor latency rose on " + trial.writer
                : trial.writer + " served, but had too little traffic to compare");
}

}  // namespace borealis::reconcile
