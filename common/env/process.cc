#include "common/env/process.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <asio/signal_set.hpp>
#include <csignal>

#include "common/env/asio_loop.h"

namespace borealis::env {

struct ShutdownSignals::Impl : std::enable_shared_from_this<ShutdownSignals::Impl> {
  Impl(AsioLoop::Impl& l, UniqueFunction<void(int)> f)
      : loop(l), set(l.io, SIGTERM, SIGINT), on_signal(std::move(f)) {}

  void Wait() {
    set.async_wait(
        loop.Handler([self = shared_from_this()](const asio::error_code& error, int signal) {
          if (error || self->stopped) return;
          self->on_signal(signal);
          if (!self->stopped) self->Wait();
        }));
  }

  AsioLoop::Impl& loop;
  asio::signal_set set;
  UniqueFunction<void(int)> on_signal;
  bool stopped = false;  // loop thread only
};

ShutdownSignals::ShutdownSignals(AsioLoop& loop, UniqueFunction<void(int)> on_signal)
    : impl_(std::make_shared<Impl>(loop.impl(), std::move(on_signal))) {
  loop.Post([impl = impl_] { impl->Wait(); });
}

ShutdownSignals::~ShutdownSignals() {
  impl_->stopped = true;  // on_signal itself stays: this may be called from it
  asio::error_code ignored;
  impl_->set.clear(ignored);
  impl_->set.cancel(ignored);
}

void ExitOnShutdownSignals() {
  for (const int signal : {SIGTERM, SIGINT}) std::signal(signal, [](int) { ::_exit(0); });
}

void PrepareProcess() {
  std::signal(SIGPIPE, SIG_IGN);
  if (::getpid() == 1) {
    // Never 0, which would report a job that was cut short as done.
    for (const int signal : {SIGTERM, SIGINT}) std::signal(signal, [](int s) { ::_exit(128 + s); });
  }
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  // Some programs walk over all numbers up to the limit: not for ever.
  constexpr rlim_t kEnough = 1 << 20;
  files.rlim_cur = std::max(files.rlim_cur, std::min(files.rlim_max, kEnough));
  (void)setrlimit(RLIMIT_NOFILE, &files);
}

uint64_t OpenFilesMax() {
  rlimit files{};
  return getrlimit(RLIMIT_NOFILE, &files) == 0 ? files.rlim_cur : 1024;
}

void CrashProcess() {
  ::kill(::getpid(), SIGKILL);
  // Still here: the kernel ignores a SIGKILL that the first process of a PID namespace, which a
  // container's is, sends itself. Its exit without handlers has the same effect on files and peers,
  // and the exit code that container runtimes report for SIGKILL.
  ::_exit(128 + SIGKILL);
}

}  // namespace borealis::env
