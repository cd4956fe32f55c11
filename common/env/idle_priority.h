// Lets a thread use only the processor time that nothing else wants.
#pragma once

#include <sched.h>

namespace borealis::env {

// Applies to the calling thread for the rest of its life. If it is refused, only latency suffers.
inline void RunOnlyWhenIdle() {
  const sched_param parameters{};
  (void)sched_setscheduler(0, SCHED_IDLE, &parameters);
}

}  // namespace borealis::env
