// Lets a statement use further cores of its writer (docs/design/helpers.md).
#pragma once

#include <cstddef>
#include <memory>

#include "common/env/thread.h"
#include "common/sql/batch/row_batch.h"

namespace borealis::executor {

// The threads that all statements of a writer share. Thread-safe.
class HelperPool {
 public:
  explicit HelperPool(size_t threads) : threads_(threads), pool_("helper", threads, kQueueMax) {}

  size_t threads() const { return threads_; }
  // Returns false if too many tasks wait. Requires a pool with threads.
  bool Submit(env::Task task) { return pool_.Submit(std::move(task)).ok(); }

 private:
  static constexpr size_t kQueueMax = 1024;

  const size_t threads_;
  env::WorkerPool pool_;
};

// A millisecond or so of work. It owns or shares all that it reads, because it may outlive its
// statement, and may be destroyed on any thread.
class HelperJob {
 public:
  virtual ~HelperJob() = default;
  // Runs on a helper, under the rules of sql::RunLong(): it may be unwound at any allocation. It
  // must leave its input as it is, and call sql::CheckRoomFor() now and then to learn whether it is
  // still wanted. Returns whether it has a result.
  virtual bool Run() = 0;
};

// The jobs of one operator, which takes them back in order. Helpers start with the newest job and
// the operator does the oldest itself unless a helper has. So it seldom waits, and never for a job
// that has not started: if the helpers are busy, the statement runs as it would without them.
// Belongs to a fiber, and needs no loop lock.
class HelperQueue {
 public:
  struct Taken {
    std::shared_ptr<HelperJob> job;
    bool done = false;  // otherwise the caller has to do the work; no helper touches it any more
  };

  // Borrows the pool. `check` is called while the fiber waits, and its error ends the wait.
  HelperQueue(HelperPool* pool, size_t helpers_max, sql::PaceCheck check);
  // Tells running jobs to stop, and does not wait for them.
  ~HelperQueue();
  HelperQueue(const HelperQueue&) = delete;
  HelperQueue& operator=(const HelperQueue&) = delete;

  size_t size() const { return size_; }
  void Push(std::shared_ptr<HelperJob> job);
  // Requires that the queue is not empty.
  sql::SqlResult<Taken> Take();

 private:
  class Shared;

  const std::shared_ptr<Shared> shared_;  // with the helpers
  const sql::PaceCheck check_;
  size_t size_ = 0;
};

}  // namespace borealis::executor
