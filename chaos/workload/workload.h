// Runs a workload against the writers of a cluster, and reports what its checks found.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/sql/connection.h"
#include "chaos/workload/gaps.h"
#include "chaos/workload/load_meter.h"
#include "chaos/workload/script.h"
#include "common/env/clock.h"

namespace borealis::chaos {

// A moment, from the start of the run, at which somebody else breaks something: for the report.
struct PlannedFault {
  std::string name;
  env::Duration at{};
};

struct WorkloadOptions {
  std::string type = "Bank";  // One of WorkloadTypes().
  std::vector<Target> targets;
  Credentials credentials;
  std::string prefix = "bank";  // of the tables, which are dropped and created anew
  bool drop_tables = false;     // Drops them at the end, unless the checks found something.
  int clients = 16;
  int accounts = 1000;
  env::Duration duration = std::chrono::seconds(60);
  env::Duration statement_timeout = std::chrono::seconds(3);  // then the client goes elsewhere
  env::Duration connect_timeout = std::chrono::seconds(2);
  env::Duration check_timeout = std::chrono::seconds(120);  // for each step of the final check
  uint64_t seed = 1;
  std::vector<PlannedFault> faults;
  std::string application_dir;    // An application's files; then `type` does not count.
  bool check_during_load = true;  // Whether an application's invariant is also checked meanwhile.
  int64_t rate = 0;               // Transactions a second, of all clients; 0: as many as they can.
  // During the middle third of the run there are so many times the clients. The rate stays.
  int surge = 1;
  Script script;  // of the type SQL
  // If set, the report has the figures of the load from this time of the run on.
  std::optional<env::Duration> warmup;
};

struct FaultReport {
  std::string name;
  env::Duration at{};
  env::Duration write_gap{};  // the longest gap from the fault to the next fault
};

struct WorkloadReport {
  uint64_t acknowledged = 0;
  uint64_t in_doubt = 0;
  uint64_t in_doubt_committed = 0;
  uint64_t lost = 0;
  uint64_t duplicated = 0;
  uint64_t anomalies = 0;
  uint64_t snapshots = 0;
  std::map<std::string, uint64_t> errors;  // by SQLSTATE, or "connection"; each was retried
  env::Duration write_gap_max{};
  env::Duration write_gap_p99{};
  std::vector<Gap> longest_gaps;
  std::vector<FaultReport> faults;
  std::vector<std::string> findings;  // sentences about what was wrong, at most 20
  env::Duration ran{};
  LoadFigures latency;         // from their arrival, of the transactions outside the surge
  LoadFigures surge_latency;   // of the others
  uint64_t surge_clients = 0;  // those that had a connection during the surge
  env::Duration throughput_step{};
  std::vector<uint64_t> throughput;  // acknowledgements in each step
  std::optional<LoadFigures> load;

  std::string ToJson() const;
};

// Events of a run, for progress and for readiness.
struct WorkloadEvents {
  std::function<void()> started;  // tables are there, the clients begin
  std::function<void(env::Duration, uint64_t)>
      progress;                  // about every second: elapsed, acknowledged
  std::function<bool()> enough;  // asked about every second: true ends the load before its time
  std::function<void()> verifying;
};

std::vector<std::string> WorkloadTypes();

// Runs the whole workload: set-up, load, checks. An error only when the tables could not be made or
// the final check could not be done in time: then nothing is known. Blocks the calling thread.
Result<WorkloadReport> RunWorkload(WorkloadOptions options, const WorkloadEvents& events);

}  // namespace borealis::chaos
