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
void HeapTrimmer::Run() {
  constexpr int64_t kSlackGrowthBytes = 16 << 20;
  const std::unique_ptr<File> statm = OpenKernelFile("/proc/self/statm");
  const auto slack = [&statm] {
    const struct mallinfo2 heap = mallinfo2();
    return static_cast<int64_t>(AnonymousResidentBytes(statm.get()) - heap.uordblks - heap.hblkhd);
  };
  constexpr std::chrono::milliseconds kLookEvery(500);
  int64_t lowest = slack();
  Duration cpu = ProcessCpuTime();
  std::unique_lock lock(mu_);
  while (!wake_.wait_for(lock, kLookEvery, [this] { return stopping_; })) {
    const Duration before = std::exchange(cpu, ProcessCpuTime());
    if (cpu - before > kLookEvery / 20 && has_large_work_ && has_large_work_()) continue;
    const int64_t now = slack();
    lowest = std::min(lowest, now);
    if (now - lowest < kSlackGrowthBytes) continue;
    malloc_trim(0);
    lowest = slack();
  }
}

}  // namespace borealis::env
