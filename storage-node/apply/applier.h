// The applier: writes certified entries to the MVCC store, in order, on a thread of its own (in a
// simulation: in tasks of its feeder's loop).
//
// The queue is bounded by its feeder: Raft hands out at most apply_bytes_max beyond what was
// reported by on_applied. Entries that wait together become one batch. A failed write is reported
// once by `on_error`; nothing is applied after it.
//
// While no read waits, entries are gathered first: the store sorts a batch, and takes a large one
// as table files (docs/design/reads.md). A read that needs a gathered entry ends that at once. If
// such reads come so often that little is gathered, entries are applied as they come for a while.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "common/env/function.h"
#include "common/env/thread.h"
#include "storage-node/apply/state_machine.h"
#include "storage-node/mvcc/store.h"

namespace borealis::apply {

// Returns what consecutive entries (at least one) change in the store. It borrows from them.
mvcc::ApplyBatch BatchOf(const std::vector<std::shared_ptr<const CertifiedEntry>>& entries);

class Applier {
 public:
  struct Options {
    size_t batch_bytes_max = 4u << 20;
    // Only an applier with a thread gathers. It stops at the first of these bounds, or when no
    // entry has come for `idle_time` and no large transaction is arriving.
    env::Duration gather_time = std::chrono::seconds(1);
    env::Duration idle_time = std::chrono::milliseconds(25);
    size_t gather_bytes_max = 512u << 10;
    // Half of the lag with which a learner may still become a voter (nodes::MayVote).
    uint64_t gather_versions_max = 2048;
    // Both run on the applier's thread and must not block.
    std::function<void(LogIndex, Version)> on_applied;
    std::function<void(const Status&)> on_error;
    // Without: a thread is started. With: there is none; the work runs in tasks that are given to
    // this, one at a time, to be run later on the feeder's thread.
    std::function<void(env::Task)> post = {};
  };

  // `store` is borrowed. Starts the thread, if there is to be one.
  Applier(mvcc::Store* store, Options options);
  ~Applier();  // Stop()

  // Any thread; entries in log order.
  void Enqueue(std::shared_ptr<const CertifiedEntry> entry);

  // Runs `task` once the store has applied `version`: at once, in the call, if it has already, else
  // on the applier's thread, where it must not block. Returns a handle for Forget; 0 if it ran
  // already. After Stop() tasks that wait are destroyed without running. Any thread.
  uint64_t WhenApplied(Version version, env::Task task);
  // Destroys a waiting task. No effect if it ran or runs now. Any thread.
  void Forget(uint64_t handle);

  // The store was replaced by a later one, with nothing queued: goes on from there. Wakes who waits
  // for a version that it has.
  void Rebase();

  // Applies what is queued, flushes the store, joins the thread. Idempotent.
  Status Stop();

  size_t queued_bytes() const;
  // Returns how many tasks had to wait in WhenApplied since the last call.
  uint64_t TakeWaitCount();

 private:
  void Run();
  void RunPosted();
  // Waits for more to come; requires mu_, and entries in the queue.
  void Gather(std::unique_lock<std::mutex>* lock);
  // Returns whether gathering must end; requires the same.
  bool MustWrite() const;
  // The next entries to be written together; requires mu_.
  std::vector<std::shared_ptr<const CertifiedEntry>> TakeSome();
  // False when nothing may follow.
  bool WriteAndTell(const std::vector<std::shared_ptr<const CertifiedEntry>>& entries);
  Status ApplySome(const std::vector<std::shared_ptr<const CertifiedEntry>>& entries);
  void RunWaiters(Version version);

  mvcc::Store* const store_;
  const Options options_;

  mutable std::mutex mu_;
  std::condition_variable wake_;
  std::deque<std::shared_ptr<const CertifiedEntry>> queue_;         // guarded by mu_
  size_t queued_bytes_ = 0;                                         // guarded by mu_
  bool stopping_ = false;                                           // guarded by mu_
  bool gathering_ = false;                                          // guarded by mu_
  int prompt_batches_ = 0;                                          // guarded by mu_; not gathered
  uint64_t wait_count_ = 0;                                         // guarded by mu_
  Version applied_;                                                 // guarded by mu_
  uint64_t next_handle_ = 1;                                        // guarded by mu_
  std::multimap<Version, std::pair<uint64_t, env::Task>> waiters_;  // guarded by mu_
  std::map<uint64_t, Version> waiting_versions_;  // guarded by mu_; handle -> key above
  bool posted_ = false;                           // guarded by mu_; a task will come, or runs
  Status result_;                                 // applier's thread, then after the join
  bool finished_ = false;
  env::Thread thread_;
  // Null once stopped: a task that was posted then does nothing.
  std::shared_ptr<Applier*> alive_;
};

}  // namespace borealis::apply
