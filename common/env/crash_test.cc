#include "common/env/crash.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>

#include "common/base/check.h"
#include "common/env/fiber.h"
#include "common/env/loop.h"
#include "common/env/thread.h"

namespace borealis::env {
namespace {

size_t UpToEqualsSign(std::string_view note, std::span<char> out) {
  return note.substr(0, note.find('=')).copy(out.data(), out.size());
}

// A sanitizer ends the process with an exit code, after its own report.
bool EndedByFault(int status) {
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  return status != 0;
#else
  return testing::KilledBySignal(SIGSEGV)(status);
#endif
}

void CrashInFiber(void (*crash)()) {
  LogCrashes("test", UpToEqualsSign);
  CrashNote busy, idle;
  busy.Set("other=secret");
  idle.Set("finished");
  idle.SetIdle();
  AsioLoop loop("crash");
  loop.Start();
  loop.Post([&] {
    Spawn(loop, "crash", [crash] {
      CurrentCrashNote()->Set("own \"name\"=secret");
      crash();
    });
  });
  BlockThreadFor(std::chrono::seconds(30));
  _exit(0);
}

[[gnu::noinline]] size_t RecurseUntilOverflow(size_t depth) {
  volatile size_t frame[32] = {depth};
  return depth == SIZE_MAX ? 0 : RecurseUntilOverflow(depth + 1) + frame[0];
}

TEST(CrashDeathTest, AFailedCheckLogsTheNotesAndTheStack) {
  EXPECT_EXIT(CrashInFiber([] { BOREALIS_CHECK(getpid() < 0); }), testing::KilledBySignal(SIGABRT),
              "check failed.*Z error test crashed signal=SIGABRT\n"
              "[^\n]* crashed in statement statement=\"own \\\\\"name\\\\\"\"\n"
              "[^\n]* crashed beside statement statement=\"other\"\n"
              "[^\n]* crash stack frame=0 .*CheckFailed.*RunBody");
}

TEST(CrashDeathTest, TheOverflowOfAFibersStackIsLogged) {
  EXPECT_EXIT(CrashInFiber([] { BOREALIS_CHECK(RecurseUntilOverflow(0) > 0); }), EndedByFault,
              "crashed signal=SIGSEGV address=0x.*crashed in statement.*RecurseUntilOverflow");
}

TEST(CrashDeathTest, AnEarlierHandlerStillRuns) {
  const auto crash = [] {
    struct sigaction earlier = {};
    earlier.sa_sigaction = [](int, siginfo_t*, void*) { _exit(42); };
    earlier.sa_flags = SA_SIGINFO;
    sigaction(SIGBUS, &earlier, nullptr);
    LogCrashes("test");
    raise(SIGBUS);
  };
  EXPECT_EXIT(crash(), testing::ExitedWithCode(42), "crashed signal=SIGBUS");
}

}  // namespace
}  // namespace borealis::env
