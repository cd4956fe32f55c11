#include "chaos/workload/counter.h"

#include <algorithm>
#include <array>
#include <mutex>

#include "chaos/workload/checked_workload.h"

namespace borealis::chaos {
namespace {

class CounterWorkload : public CheckedWorkload {
 public:
  explicit CounterWorkload(WorkloadRun& run) : run_(run) {}

  std::vector<Table> Tables() const override {
    return {{table_, "id integer PRIMARY KEY, n bigint NOT NULL"}};
  }
  std::vector<std::string> SetUp() const override {
    return {"INSERT INTO " + table_ + " SELECT i, 0 FROM generate_series(0, " +
            std::to_string(kCounters - 1) + ") i"};
  }

  void Step(RovingSession& session, env::Random& random, int64_t id) override {
    const size_t counter = random.Uniform(kCounters);
    int64_t value = 0;
    const Told told = Transact(run_, session, id, "BEGIN", [&](Connection& connection) {
      Answer answer =
          connection.Execute("UPDATE " + table_ + " SET n = n + 1 WHERE id = $1::int RETURNING n",
                             {std::to_string(counter)}, run_.options.statement_timeout);
      value = FirstNumber(answer);
      return answer;
    });
    const std::lock_guard lock(mu_);
    if (told == Told::kInDoubt) histories_[counter].in_doubt++;
    if (told != Told::kAcknowledged) return;
    histories_[counter].acknowledged.push_back(value);
    highest_[counter] = std::max(highest_[counter].load(), value);
  }

  Answer Observe(Connection& connection, const std::string& writer, env::Random& random) override {
    const size_t counter = random.Uniform(kCounters);
    const int64_t before = highest_[counter];
    Answer answer = connection.Execute("SELECT n FROM " + table_ + " WHERE id = $1::int",
                                       {std::to_string(counter)}, run_.options.statement_timeout);
    if (answer.ok && FirstNumber(answer) < before) {
      run_.Anomaly("counter " + std::to_string(counter) + " was acknowledged at " +
                   std::to_string(before) + ", and a later statement on " + writer + " found " +
                   std::to_string(FirstNumber(answer)));
    }
    return answer;
  }

  void Check(const std::vector<FinalTables>& states, WorkloadReport* report) override {
    std::map<size_t, int64_t> values;
    for (const auto& row : states[0].tables[0]) values[std::stoul(row[0])] = std::stoll(row[1]);
    for (size_t counter = 0; counter < kCounters; counter++) {
      CheckCounter(run_, "counter " + std::to_string(counter), std::move(histories_[counter]),
                   values[counter], report);
    }
  }

 private:
  static constexpr size_t kCounters = 16;

  WorkloadRun& run_;
  const std::string table_ = run_.options.prefix + "_counters";
  std::mutex mu_;
  std::array<CounterHistory, kCounters> histories_;           // Guarded by mu_.
  std::array<std::atomic<int64_t>, kCounters> highest_ = {};  // Written under mu_.
};

}  // namespace

void CheckCounter(WorkloadRun& run, const std::string& name, CounterHistory history, int64_t value,
                  WorkloadReport* report) {
  std::vector<int64_t>& values = history.acknowledged;
  const auto acknowledged = static_cast<int64_t>(values.size());
  // Of the increments that returned one value, only one can be part of the final value, and none
  // that returned more than it.
  std::erase_if(values, [value](int64_t returned) { return returned < 1 || returned > value; });
  std::sort(values.begin(), values.end());
  const int64_t kept = std::unique(values.begin(), values.end()) - values.begin();
  const int64_t extra = value - kept - history.in_doubt;
  const int64_t lost = acknowledged - kept;
  if (lost > 0) {
    report->lost += static_cast<uint64_t>(lost);
    run.Finding(name + " has lost " + std::to_string(lost) + " acknowledged increments");
  }
  if (extra > 0) {
    report->duplicated += static_cast<uint64_t>(extra);
    run.Finding(name + " holds " + std::to_string(extra) + " increments that no client made");
  }
  report->in_doubt_committed += static_cast<uint64_t>(std::min(value - kept, history.in_doubt));
}

std::unique_ptr<CheckedWorkload> MakeCounter(WorkloadRun& run) {
  return std::make_unique<CounterWorkload>(run);
}

}  // namespace borealis::chaos
