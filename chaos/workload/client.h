// A session that moves on: what a client with a multi-host connection string does.
#pragma once

#include <atomic>
#include <memory>

#include "chaos/workload/history.h"
#include "chaos/workload/workload.h"
#include "common/env/random.h"

namespace borealis::chaos {

// Holds a connection to one of the targets, and opens one to the next when that breaks. One thread.
class RovingSession {
 public:
  RovingSession(const WorkloadOptions& options, size_t first_target)
      : options_(options), home_(first_target % options.targets.size()), target_(home_) {}

  // The open connection, or null: nothing answered in one try each (the caller tries again).
  Connection* Get();
  // The connection is no good any more: the next Get() starts with the next target.
  void MoveOn();
  // Between transactions: after two seconds elsewhere, the next Get() starts with the first target.
  void ReturnIfDue();
  const std::string& target_name() const { return options_.targets[target_].name; }

 private:
  const WorkloadOptions& options_;
  const size_t home_;
  size_t target_;
  env::MonotonicTime connected_at_;
  std::unique_ptr<Connection> connection_;
};

// What the threads of a run share.
struct WorkloadRun {
  const WorkloadOptions& options;
  History history;
  GapMeter gaps;
  std::atomic<bool> stop{false};
  std::mutex mu;
  std::vector<std::string> findings;  // guarded by mu
  uint64_t anomalies = 0;             // guarded by mu
  uint64_t snapshots = 0;             // guarded by mu
  LoadMeter meter = {};

  // Records a sentence about a defect. Anomaly also counts it; lost and duplicated writes have
  // counters of their own.
  void Finding(const std::string& sentence);
  void Anomaly(const std::string& sentence);
};

inline constexpr size_t kFindingsMax = 20;
inline constexpr env::Duration kRetryPause = std::chrono::milliseconds(5);

// Runs a transaction's statements, and returns the last answer or the first that is not ok.
using TxnBody = std::function<Answer(Connection&)>;

// Runs `begin`, the body and COMMIT, and records the outcome under `id`.
Told TransactOnce(WorkloadRun& run, RovingSession& session, int64_t id, const std::string& begin,
                  const TxnBody& body);
// Repeats TransactOnce while it is refused and the run lasts. A transaction in doubt is never
// repeated, since it may have committed.
Told Transact(WorkloadRun& run, RovingSession& session, int64_t id, const std::string& begin,
              const TxnBody& body);

// Returns the first value of the first row, or 0 if there is no row.
int64_t FirstNumber(const Answer& answer);

}  // namespace borealis::chaos
