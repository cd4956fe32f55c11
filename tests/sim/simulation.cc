#include "tests/sim/simulation.h"

#include <algorithm>

namespace borealis::sim {
namespace {

constexpr env::Duration kStep = std::chrono::milliseconds(500);
// After the faults: an election may fail once or twice, connections come back within a second, and
// calls that were swallowed are given up after 2.5 s.
constexpr env::Duration kProgressWithin = std::chrono::seconds(10);
constexpr env::Duration kHealthy = std::chrono::seconds(4);
constexpr env::Duration kHandOverEvery = std::chrono::milliseconds(600);
constexpr env::Duration kGapMax = std::chrono::milliseconds(800);

}  // namespace

Simulation::Simulation(const Plan& plan, obs::Level level, LogLine log)
    : world_(plan), log_(std::move(log)) {
  sink_ = std::make_unique<obs::LogSink>(
      world_.time.clock(), [this](obs::Level l, std::string_view line) { OnLogLine(l, line); });
  sink_->SetLevel(level);
  world_.sink = sink_.get();
  world_.fabric.SetLatency(std::chrono::microseconds(50), plan.latency_max);
  for (int i = 1; i <= plan.members; ++i) {
    members_.push_back(std::make_unique<Member>(world_, MemberId(static_cast<uint64_t>(i))));
  }
  for (int i = 1; i <= plan.writers; ++i) writers_.push_back(std::make_unique<Writer>(world_, i));
  faults_ = std::make_unique<Faults>(world_, members_, writers_);
}

Simulation::~Simulation() {
  over_ = true;
  for (const auto& writer : writers_) writer->Die();
  for (const auto& member : members_) member->Die(Death::kKilled);
}

// An error says that a person must act: only a broken disk is a reason.
void Simulation::OnLogLine(obs::Level level, std::string_view line) {
  if (over_) return;  // the sink repeats what it folded
  if (log_) log_(level, line);
  if (level != obs::Level::kError) return;
  for (const auto& member : members_) {
    const std::string component = " " + member->host() + " ";
    if (line.find(component) != std::string_view::npos && member->disk_faulty()) return;
  }
  world_.findings.Fail("error_line", line);
}

bool Simulation::RunFor(env::Duration time) {
  for (env::Duration done{0}; done < time && world_.findings.ok(); done += kStep) {
    world_.time.RunFor(std::min(kStep, time - done));
  }
  return world_.findings.ok();
}

RunResult Simulation::Run() {
  const env::MonotonicTime start = world_.Now();
  for (const auto& member : members_) member->Start();
  for (const auto& writer : writers_) writer->Start();
  RunFor(std::chrono::seconds(2));
  const uint64_t before = world_.model.version().value();
  RunFor(kHealthy);
  healthy_rate_ = static_cast<double>(world_.model.version().value() - before) /
                  (static_cast<double>(kHealthy.count()) / 1e6);
  faults_->Start();
  RunFor(world_.plan.length - world_.plan.calm - kHealthy - std::chrono::seconds(2));
  faults_->StopAndHeal();
  DemandProgress();
  DemandReplacement();
  DemandLevel();
  DemandSteadyWrites();
  RunFor(world_.plan.length - (world_.Now() - start));
  DemandEnd();
  return Result();
}

// Every writer commits again.
void Simulation::DemandProgress() {
  if (!world_.findings.ok()) return;
  std::vector<uint64_t> before;
  for (const auto& writer : writers_) before.push_back(writer->commits());
  const bool progress = world_.time.RunUntil(
      [&] {
        if (!world_.findings.ok()) return true;
        for (size_t i = 0; i < writers_.size(); ++i) {
          if (writers_[i]->commits() <= before[i] + 10) return false;
        }
        return true;
      },
      kProgressWithin);
  for (size_t i = 0; !progress && i < writers_.size(); ++i) {
    if (writers_[i]->commits() > before[i] + 10) continue;
    world_.findings.Fail("progress", "everything is healed, and after ",
                         kProgressWithin.count() / 1'000'000, " s ", writers_[i]->ToString(),
                         " has not committed again");
  }
}

// Who was being replaced is replaced now.
void Simulation::DemandReplacement() {
  const auto done = [this] { return !world_.findings.ok() || !faults_->replacing(); };
  if (world_.time.RunUntil(done, kProgressWithin)) return;
  world_.findings.Fail("progress", "everything is healed, and after ",
                       kProgressWithin.count() / 1'000'000, " s a member is still being replaced");
}

// The newest program's level comes into force, unless a member has lost its data and may not know
// whom to tell.
void Simulation::DemandLevel() {
  for (const auto& member : members_) {
    if (member->lost_data() && !member->retired()) return;
  }
  const auto raised = [this] {
    return !world_.findings.ok() || world_.level.in_force() == world_.newest_program;
  };
  if (world_.time.RunUntil(raised, kProgressWithin)) return;
  world_.findings.Fail("progress", "all members know a higher level than ", world_.level.in_force(),
                       ", which is still in force");
}

// Leadership goes around, again and again, and nothing else is wrong: a commit may wait for the
// next leader to begin, and for nobody's timeout.
void Simulation::DemandSteadyWrites() {
  constexpr env::Duration kFor = std::chrono::seconds(3);
  const env::MonotonicTime end = world_.Now() + kFor;
  world_.last_commit = world_.Now();
  while (members_.size() > 1 && world_.Now() < end && world_.findings.ok()) {
    faults_->HandOver(MemberId());
    // With leases each new leader has to wait before its first commit.
    const env::Duration pause = world_.plan.lease_holders > 0
                                    ? 2 * kHandOverEvery
                                    : world_.Between(std::chrono::milliseconds(5), kHandOverEvery);
    for (env::Duration waited{0}; waited < pause; waited += std::chrono::milliseconds(20)) {
      world_.time.RunFor(std::chrono::milliseconds(20));
      longest_gap_ = std::max(longest_gap_, world_.Now() - world_.last_commit);
    }
  }
  if (longest_gap_ <= kGapMax) return;
  world_.findings.Fail("write_gap", "nothing is wrong but that leadership is handed over, and for ",
                       longest_gap_.count() / 1000, " ms nobody got an answer");
}

bool Simulation::AllCaughtUp() {
  for (const auto& member : members_) {
    if (member->lost()) continue;
    if (!member->running()) return false;
    if (member->disk_faulty()) continue;  // its disk has lied: it may be refused for good
    if (!member->log_only() && !member->replica().has_rows()) return false;
    const auto status = member->replica().status();
    if (status.certified_index != world_.one_log.last() || status.applied != status.certified) {
      return false;
    }
  }
  return true;
}

// The load ends: every transaction gets its answer, and all members come to the same state.
void Simulation::DemandEnd() {
  if (!world_.findings.ok()) return;
  for (const auto& writer : writers_) writer->Drain();
  const bool done = world_.time.RunUntil(
      [&] {
        if (!world_.findings.ok()) return true;
        for (const auto& writer : writers_) {
          if (!writer->drained()) return false;
        }
        return AllCaughtUp();
      },
      kProgressWithin);
  if (!world_.findings.ok()) return;
  for (const auto& writer : writers_) {
    if (done || writer->drained()) continue;
    world_.findings.Fail("progress", "the load has ended, and after ",
                         kProgressWithin.count() / 1'000'000, " s ", writer->ToString(),
                         " has no answer to some of them");
  }
  if (!done) {
    world_.findings.Fail("progress", "the load has ended, and after ",
                         kProgressWithin.count() / 1'000'000, " s members differ");
  }
  CompareMembers();
  world_.acknowledged.AtTheEnd();
}

void Simulation::CompareMembers() {
  const Version version = world_.model.version();
  const auto expected = world_.model.RowsAt("", "", version, false, SIZE_MAX);
  for (const auto& member : members_) {
    if (!member->running() || member->disk_faulty()) continue;
    if (member->replica().status().verdict_hash != world_.one_log.hash_at(world_.one_log.last())) {
      world_.findings.Fail("equal_verdicts", "member ", member->id(), " ends with another hash");
    }
    if (!member->replica().has_rows()) continue;
    mvcc::ScanRequest request;
    request.version = version;
    request.rows_max = 1'000'000;
    request.bytes_max = 1u << 30;
    request.steps_max = UINT32_MAX;
    const auto page = member->replica().store().Scan(request);
    bool same = page.ok() && page->rows.size() == expected.size();
    for (size_t i = 0; same && i < expected.size(); ++i) {
      same = page->rows[i].key == expected[i].key && page->rows[i].value == expected[i].value;
    }
    if (!same) {
      world_.findings.Fail("values", "member ", member->id(), " ends with other rows at version ",
                           version);
    }
  }
}

RunResult Simulation::Result() {
  RunResult result;
  result.ok = world_.findings.ok();
  result.check = world_.findings.check();
  result.what = world_.findings.what();
  result.trace = world_.trace ^ world_.fabric.trace();
  result.commits = world_.model.version().value();
  for (const auto& writer : writers_) result.conflicts += writer->conflicts();
  result.strong_reads = world_.strong_reads.count();
  result.leased_reads = world_.leased_reads;
  result.reads = world_.values.count();
  result.streamed = world_.stream.count();
  result.entries = world_.one_log.last().value();
  result.faults = faults_->count();
  result.snapshots = world_.snapshots;
  result.level = world_.level.in_force();
  result.fault_kinds = world_.faults;
  result.healthy_commits_per_second = healthy_rate_;
  result.longest_gap_ms = static_cast<double>(longest_gap_.count()) / 1000;
  result.virtual_seconds = static_cast<double>((world_.Now() - env::MonotonicTime()).count()) / 1e6;
  return result;
}

}  // namespace borealis::sim
