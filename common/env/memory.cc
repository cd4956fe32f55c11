#include "common/env/memory.h"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

#include "common/env/cpu_time.h"
#include "common/env/kernel_files.h"

namespace borealis::env {
namespace {

uint64_t AnonymousResidentBytes(const File* statm) {
  std::istringstream text(ReadKernelFile(statm));
  uint64_t size = 0;
  uint64_t resident = 0;
  uint64_t shared = 0;
  text >> size >> resident >> shared;
  return (resident - std::min(resident, shared)) * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
}

}  // namespace

uint64_t PhysicalMemoryBytes() {
  return static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) *
         static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
}

std::optional<uint64_t> CgroupMemoryLimit(const std::string& root) {
  uint64_t lowest = UINT64_MAX;
  for (const CgroupDirectory& cgroup : CgroupDirectories(root, "memory")) {
    std::istringstream text(
        ReadKernelFile(JoinPath(cgroup.path, cgroup.v2 ? "memory.max" : "memory.limit_in_bytes")));
    if (uint64_t limit = 0; text >> limit) lowest = std::min(lowest, limit);  // else "max"
  }
  return lowest < PhysicalMemoryBytes() ? std::optional(lowest) : std::nullopt;
}

ResidentMemory::ResidentMemory(const Clock& clock)
    : clock_(clock),
      statm_(OpenKernelFile("/proc/self/statm")),
      measured_at_(clock.Monotonic()),
      bytes_(AnonymousResidentBytes(statm_.get())) {}

uint64_t ResidentMemory::Bytes() {
  const MonotonicTime now = clock_.Monotonic();
  if (now - measured_at_.load() >= std::chrono::milliseconds(1)) {
    measured_at_ = now;
    bytes_ = AnonymousResidentBytes(statm_.get());
  }
  return bytes_;
}

void ResidentMemory::Trim() {
  malloc_trim(0);
  bytes_ = AnonymousResidentBytes(statm_.get());
}

void MergeFreedMemoryAtOnce() {
  mallopt(M_MXFAST, 0);
}

HeapTrimmer::HeapTrimmer(std::function<bool()> has_large_work)
    : has_large_work_(std::move(has_large_work)), thread_("heap-trimmer", [this] { Run(); }) {}

HeapTrimmer::~HeapTrimmer() {
  {
    const std::lock_guard lock(mu_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.Join();
}

// The slack is what is resident but not allocated. Part of it cannot be returned (stacks, pages
// that are partly in use), so only its growth since the last trim counts.
//
// Measuring it takes many milliseconds in a large heap. That gets only a small share of the time,
// unless the process has grown or has just finished some work.
void HeapTrimmer::Run() {
  constexpr int64_t kGrowthBytes = 16 << 20;
  constexpr std::chrono::milliseconds kLookEvery(500);
  constexpr int kPausePerMeasurement = 1000;
  const std::unique_ptr<File> statm = OpenKernelFile("/proc/self/statm");
  const auto resident = [&statm] {
    return static_cast<int64_t>(AnonymousResidentBytes(statm.get()));
  };
  int64_t measured_resident = 0;
  MonotonicTime due;
  const auto slack = [&] {
    const MonotonicTime began = SystemClock().Monotonic();
    const struct mallinfo2 heap = mallinfo2();
    const Duration pause = (SystemClock().Monotonic() - began) * kPausePerMeasurement;
    due = began + std::min<Duration>(pause, std::chrono::seconds(10));
    measured_resident = resident();
    return measured_resident - static_cast<int64_t>(heap.uordblks + heap.hblkhd);
  };
  int64_t lowest = slack();
  Duration cpu = ProcessCpuTime();
  bool busy = false;
  std::unique_lock lock(mu_);
  while (!wake_.wait_for(lock, kLookEvery, [this] { return stopping_; })) {
    const Duration used = ProcessCpuTime() - cpu;
    const bool was_busy = std::exchange(busy, used > kLookEvery / 20);
    const bool wanted = (was_busy && !busy) || SystemClock().Monotonic() >= due ||
                        resident() - measured_resident >= kGrowthBytes;
    if (wanted && !(busy && has_large_work_ && has_large_work_())) {
      const int64_t now = slack();
      lowest = std::min(lowest, now);
      if (now - lowest >= kGrowthBytes) {
        malloc_trim(0);
        lowest = slack();
      }
    }
    cpu = ProcessCpuTime();  // without this thread's own work
  }
}

}  // namespace borealis::env
