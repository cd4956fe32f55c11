// Runs one long computation of a connection on a side thread (docs/design/long-calls.md).
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>

#include "common/env/fiber.h"
#include "writer-node/session/resources/shared_resources.h"
#include "writer-node/session/running_statement.h"

namespace borealis::session {

// Lives on the fiber's stack, and borrows all that it is given. The fiber and the thread take
// turns: one of them always waits, so they share the connection's state without a lock.
class SideCall {
 public:
  SideCall(SharedResources* shared, Usage* role, const RunningStatement* statement);

  // Called on the fiber, with the loop lock. Returns kResourceExhausted if there is no thread.
  Status Run(const std::function<void()>& work);

  // ---- called on the side thread
  void RunOnFiber(const std::function<void()>& work);
  // Waits for the role's next time slice if the current one is over. Cancellation ends the wait.
  void ShareTime();

 private:
  void RunOnThread(const std::function<void()>& work);
  void ServeThread();
  void BeginSlice();
  void EndSlice();
  // Returns the part of a role's time that one thread uses up by running for so long.
  env::Duration::rep Booked(env::Duration time) const;

  SharedResources& shared_;
  Usage& role_;
  const RunningStatement& statement_;
  env::Loop& loop_;
  env::FiberEvent wake_fiber_;
  bool done_ = false;               // guarded by the loop lock
  env::MonotonicTime slice_began_;  // side thread only

  std::mutex mu_;
  std::condition_variable wake_thread_;
  const std::function<void()>* request_ = nullptr;  // guarded by mu_
};

}  // namespace borealis::session
