// Scheduling priority of threads.
#pragma once

namespace borealis::env {

// Makes the calling thread give way to the other threads of the process, for the rest of its life.
// Further calls have no effect.
void LowerThreadPriority();

}  // namespace borealis::env
