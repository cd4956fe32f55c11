#include "writer-node/session/resources/shared_resources.h"

#include <system_error>
#include <tuple>
#include <utility>

#include "common/env/fiber.h"

namespace borealis::session {

void SharedResources::ShareLoop(catalog::Oid role) {
  env::Loop& loop = env::CurrentFiberLoop();
  std::shared_ptr<env::FairShare>& share = shares_[&loop];
  if (share == nullptr) share = std::make_shared<env::FairShare>(loop);
  share->Join(role);
}

SharedResources::SideThread SharedResources::TakeSideThread() {
  if (!idle_threads_.empty()) {
    SideThread thread = std::move(idle_threads_.back());
    idle_threads_.pop_back();
    return thread;
  }
  try {
    return std::make_unique<env::WorkerPool>("side", 1, 1);
  } catch (const std::system_error&) {
    return nullptr;
  }
}

void SharedResources::ReturnSideThread(SideThread thread, bool reusable) {
  constexpr size_t kIdleThreadsPerLoop = 4;
  if (reusable && idle_threads_.size() < kIdleThreadsPerLoop * loops_) {
    idle_threads_.push_back(std::move(thread));
  } else {
    Dispose(std::move(thread));  // which waits for the thread's end
  }
}

// A full queue destroys the task, which drops the reference here.
void SharedResources::Dispose(std::shared_ptr<void> garbage) {
  std::ignore = disposer_.Submit([garbage = std::move(garbage)]() mutable { garbage.reset(); });
}

}  // namespace borealis::session
