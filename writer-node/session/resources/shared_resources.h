// Declares what a writer's connections compete for: its loops, its side threads and its memory.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "common/env/fair_share.h"
#include "common/env/thread.h"
#include "writer-node/executor/helpers.h"
#include "writer-node/session/resources/tenants.h"

namespace borealis::session {

// Owned by the session manager. Requires the loop lock, unless a method says otherwise.
class SharedResources {
 public:
  using SideThread = std::unique_ptr<env::WorkerPool>;

  explicit SharedResources(size_t loops) : loops_(loops), helpers_(loops - 1) {}

  // Returns the number of loops, which is also the number of cores that a role's side threads get.
  size_t loops() const { return loops_; }
  Tenants& tenants() { return tenants_; }
  // Returns the threads that let a statement use the cores of the other loops. Any thread.
  executor::HelperPool& helpers() { return helpers_; }

  // Makes the calling fiber share its loop as one of the role's.
  void ShareLoop(catalog::Oid role);

  // Returns null if no thread can be started. There is at most one for each running statement.
  SideThread TakeSideThread();
  // Keeps the thread for later if it is `reusable` and few are idle.
  void ReturnSideThread(SideThread thread, bool reusable);

  // Drops the reference on a background thread. Any thread.
  void Dispose(std::shared_ptr<void> garbage);

 private:
  static constexpr size_t kGarbageQueueMax = 1024;

  const size_t loops_;
  Tenants tenants_;
  executor::HelperPool helpers_;
  std::map<const env::Loop*, std::shared_ptr<env::FairShare>> shares_;
  std::vector<SideThread> idle_threads_;
  env::WorkerPool disposer_{"dispose", 1, kGarbageQueueMax};
};

}  // namespace borealis::session
