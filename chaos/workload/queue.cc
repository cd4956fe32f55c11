#include "chaos/workload/queue.h"

#include <map>
#include <mutex>

#include "chaos/workload/checked_workload.h"

namespace borealis::chaos {
namespace {

class QueueWorkload : public CheckedWorkload {
 public:
  explicit QueueWorkload(WorkloadRun& run) : run_(run) {}

  std::vector<Table> Tables() const override {
    return {{table_, "id bigint PRIMARY KEY, lane integer NOT NULL, position bigint NOT NULL"}};
  }
  std::vector<std::string> SetUp() const override {
    return {"CREATE INDEX " + table_ + "_lane ON " + table_ + " (lane, position)"};
  }

  void Step(RovingSession& session, env::Random& random, int64_t id) override {
    const std::string from = std::to_string(random.Uniform(kLanes));
    const std::string to = std::to_string(random.Uniform(kLanes));
    const env::Duration timeout = run_.options.statement_timeout;
    QueueTxn txn{id};
    txn.told = Transact(run_, session, id, "BEGIN", [&](Connection& connection) {
      Answer answer = connection.Execute("SELECT id FROM " + table_ +
                                             " WHERE lane = $1::int ORDER BY position LIMIT 1 "
                                             "FOR UPDATE SKIP LOCKED",
                                         {from}, timeout);
      txn.taken = FirstNumber(answer);
      if (txn.taken != 0) {
        answer = connection.Execute("DELETE FROM " + table_ + " WHERE id = $1::bigint",
                                    {std::to_string(txn.taken)}, timeout);
      }
      if (!answer.ok) return answer;
      return connection.Execute(
          "INSERT INTO " + table_ + " VALUES ($1::bigint, $2::int, $3::bigint)",
          {std::to_string(id), to, std::to_string(++position_)}, timeout);
    });
    if (txn.told == Told::kAcknowledged && txn.taken != 0) last_taken_ = txn.taken;
    const std::lock_guard lock(mu_);
    if (txn.told != Told::kRefused) txns_.push_back(txn);
  }

  Answer Observe(Connection& connection, const std::string& writer, env::Random&) override {
    const std::string job = std::to_string(last_taken_);
    Answer answer = connection.Execute("SELECT id FROM " + table_ + " WHERE id = $1::bigint", {job},
                                       run_.options.statement_timeout);
    if (answer.ok && !answer.rows.empty()) {
      run_.Anomaly("job " + job + " was taken, and a later statement on " + writer + " found it");
    }
    return answer;
  }

  void Check(const std::vector<FinalTables>& states, WorkloadReport* report) override {
    std::set<int64_t> queued;
    for (const auto& row : states[0].tables[0]) {
      if (!queued.insert(std::stoll(row[0])).second) report->duplicated++;
    }
    CheckQueue(run_, txns_, queued, report);
  }

 private:
  static constexpr uint64_t kLanes = 16;

  WorkloadRun& run_;
  const std::string table_ = run_.options.prefix + "_jobs";
  std::atomic<int64_t> position_{0};
  std::atomic<int64_t> last_taken_{0};
  std::mutex mu_;
  std::vector<QueueTxn> txns_;  // Guarded by mu_.
};

struct Job {
  const QueueTxn* added_by = nullptr;
  uint64_t taken = 0;  // By transactions that are known to have committed.
  bool perhaps_taken = false;
};

}  // namespace

void CheckQueue(WorkloadRun& run, const std::vector<QueueTxn>& txns,
                const std::set<int64_t>& queued, WorkloadReport* report) {
  // A transaction in doubt has committed if its job is queued, or another transaction saw it.
  std::set<int64_t> seen = queued;
  for (const QueueTxn& txn : txns) seen.insert(txn.taken);
  std::map<int64_t, Job> jobs;
  for (const int64_t id : queued) jobs[id];
  for (const QueueTxn& txn : txns) {
    const bool committed = txn.told == Told::kAcknowledged || seen.contains(txn.id);
    if (committed && txn.told == Told::kInDoubt) report->in_doubt_committed++;
    jobs[txn.id].added_by = &txn;
    if (txn.taken == 0) continue;
    jobs[txn.taken].taken += committed ? 1 : 0;
    jobs[txn.taken].perhaps_taken = true;
  }
  for (const auto& [id, job] : jobs) {
    const auto name = [number = id] { return "job " + std::to_string(number); };
    if (job.added_by == nullptr) {
      run.Anomaly(name() + " exists, but its client was told that it was not added");
    } else if (job.taken > 1) {
      report->duplicated += job.taken - 1;
      run.Finding(name() + " was taken " + std::to_string(job.taken) + " times");
    } else if (job.taken == 1 && queued.contains(id)) {
      report->lost++;
      run.Finding(name() + " was taken and is still queued: the removal is lost");
    } else if (job.added_by->told == Told::kAcknowledged && !job.perhaps_taken &&
               !queued.contains(id)) {
      report->lost++;
      run.Finding(name() + " was acknowledged and is lost");
    }
  }
}

std::unique_ptr<CheckedWorkload> MakeQueue(WorkloadRun& run) {
  return std::make_unique<QueueWorkload>(run);
}

}  // namespace borealis::chaos
