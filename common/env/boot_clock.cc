#include "common/env/boot_clock.h"

#include <ctime>

#include "common/base/check.h"

namespace borealis::env {
namespace {

class BootTimeClock : public Clock {
 public:
  MonotonicTime Monotonic() const override {
    timespec now{};
    BOREALIS_CHECK(clock_gettime(CLOCK_BOOTTIME, &now) == 0);
    return MonotonicTime(Duration(int64_t{now.tv_sec} * 1'000'000 + now.tv_nsec / 1000));
  }
  WallTime Wall() const override { return SystemClock().Wall(); }
};

}  // namespace

const Clock& BootClock() {
  static const BootTimeClock clock;
  return clock;
}

}  // namespace borealis::env
