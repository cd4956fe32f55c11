#include "common/env/memory.h"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <sstream>
#include <utility>

#include "common/env/cpu_time.h"

namespace borealis::env {
namespace {

// Files of the kernel do not tell their size.
std::string ReadKernelFile(const File* file) {
  if (file == nullptr) return "";
  std::array<char, 4096> buffer{};
  const Result<size_t> bytes = file->Read(0, buffer.data(), buffer.size());
  return {buffer.data(), bytes.ok() ? *bytes : 0};
}

std::unique_ptr<File> OpenKernelFile(const std::string& path) {
  auto file = PosixFileSystem().Open(path, OpenMode::kRead);
  return file.ok() ? std::move(*file) : nullptr;
}

// A container sees its own cgroup at the mount point, while `path` may be the host's name for it.
// So directories that do not exist are skipped.
uint64_t LowestLimitAbove(const std::string& mount, std::string path, const std::string& name) {
  uint64_t lowest = UINT64_MAX;
  for (;;) {
    std::istringstream text(ReadKernelFile(OpenKernelFile(JoinPath(mount + path, name)).get()));
    if (uint64_t limit = 0; text >> limit) lowest = std::min(lowest, limit);  // else "max"
    const size_t slash = path.rfind('/');
    if (slash == std::string::npos) return lowest;
    path.resize(slash);
  }
}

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

// A line is "id:controllers:path". That of v2 names no controllers.
std::optional<uint64_t> CgroupMemoryLimit(const std::string& root) {
  uint64_t lowest = UINT64_MAX;
  std::istringstream lines(ReadKernelFile(OpenKernelFile(root + "/proc/self/cgroup").get()));
  for (std::string id, controllers, path; std::getline(lines, id, ':') &&
                                          std::getline(lines, controllers, ':') &&
                                          std::getline(lines, path);) {
    if (controllers.empty()) {
      lowest = std::min(lowest, LowestLimitAbove(root + "/sys/fs/cgroup", path, "memory.max"));
    } else if (("," + controllers + ",").find(",memory,") != std::string::npos) {
      lowest = std::min(
          lowest, LowestLimitAbove(root + "/sys/fs/cgroup/memory", path, "memory.limit_in_bytes"));
    }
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
  if (now - measured_at_ >= std::chrono::milliseconds(1)) {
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
