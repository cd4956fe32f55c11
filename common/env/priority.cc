#include "common/env/priority.h"

#include <sys/resource.h>
#include <unistd.h>

#include <utility>

namespace borealis::env {

void LowerThreadPriority() {
  constexpr int kNiceSteps = 10;  // about a tenth of the share of a normal thread
  thread_local bool lowered = false;
  if (std::exchange(lowered, true)) return;
  // On Linux each thread has its own nice value. If the call is refused, only latency suffers.
  const auto thread = static_cast<id_t>(gettid());
  (void)setpriority(PRIO_PROCESS, thread, getpriority(PRIO_PROCESS, thread) + kNiceSteps);
}

}  // namespace borealis::env
