// What a process settles with the operating system: signals, and how many files it may have open.
#pragma once

#include <cstdint>
#include <memory>

#include "common/env/function.h"
#include "common/env/loop.h"

namespace borealis::env {

// Calls `on_signal(SIGTERM or SIGINT)` on the loop's thread for each such signal, from construction
// until destruction (loop thread, or with the loop stopped). One at a time in a process.
class ShutdownSignals {
 public:
  ShutdownSignals(AsioLoop& loop, UniqueFunction<void(int)> on_signal);
  ~ShutdownSignals();

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

// Until ShutdownSignals take over, SIGTERM and SIGINT end the process at once, with exit code 0.
// The first process of a container needs this: without a handler the kernel ignores them there, and
// a start that takes long could be ended by nothing but SIGKILL.
void ExitOnShutdownSignals();

// Writes to a closed socket answer EPIPE instead of killing the process, and as many files may be
// open as the system lets this process have (container runtimes start it with 1024). Until the
// program handles them, SIGTERM and SIGINT end it also as a container's first process, for which
// the kernel would drop them. Called first in main().
void PrepareProcess();

// How many files may be open at once, sockets included.
uint64_t OpenFilesMax();

// Fault hook: ends the process at once, as SIGKILL from outside would. No destructor, handler or
// buffer runs; what was written to files stays in the kernel, as it does after a kill.
[[noreturn]] void CrashProcess();

}  // namespace borealis::env
