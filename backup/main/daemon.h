// `borealis-backup run`: one thread archives the log; another takes bases, tests restores and
// applies the retention, one job at a time. All its state can be read again from the archive, so
// the process may be killed at any moment, and has no orderly shutdown.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <string>

#include "backup/main/commands.h"
#include "common/obs/log.h"
#include "common/obs/metrics.h"

namespace borealis::backup {

class Daemon {
 public:
  Daemon(const CommandContext& context, obs::Registry* metrics, obs::Logger logger);

  [[noreturn]] void Run();

  // These may be called from any thread.
  Json Describe() const;
  // Takes {"kind": "backup" or "test-restore", "name": ..., "id": ...}. Queues that job unless it
  // is known, and returns its state, so a caller polls by asking again. A job without an id is
  // queued again once its failure was reported.
  Result<Json> Request(const Json& request);

 private:
  struct Job {
    std::string kind;
    std::string name;
    std::string id = {};
    std::string phase = "Pending";  // then Running, and Completed or Failed
    Json result = {};
    std::string message = {};
  };

  void RegisterMetrics();
  Status Reload();
  [[noreturn]] void ArchiveForever();
  [[noreturn]] void WorkForever();
  void RunJob(Job* job);
  Result<Json> Execute(const Job& job);
  Status Maintain();
  void MeasureArchive();

  const CommandContext context_;
  const Archive archive_;
  obs::Registry* const metrics_;
  const obs::Logger logger_;
  obs::Counter* gaps_ = nullptr;
  obs::Counter* failures_ = nullptr;
  obs::Gauge* stored_bytes_ = nullptr;
  env::MonotonicTime next_prune_;  // worker thread only

  mutable std::mutex mu_;
  std::condition_variable changed_;
  // Guarded by mu_.
  std::optional<Inventory> inventory_;  // none until the archive was read
  Status archiving_ = Unavailable("starting");
  Status maintenance_;
  bool base_wanted_ = false;
  std::deque<Job> jobs_;  // in the order of their requests; old ones that have ended are dropped
};

}  // namespace borealis::backup
