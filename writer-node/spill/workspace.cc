#include "writer-node/spill/workspace.h"

#include <algorithm>
#include <utility>

#include "common/env/fiber.h"
#include "common/env/file.h"
#include "common/env/loop_lock.h"
#include "common/env/thread.h"

namespace borealis::spill {
namespace {

constexpr size_t kIoQueueMax = 1 << 16;
constexpr int kNameAttempts = 100;

}  // namespace

Workspace::Workspace(Options options)
    : options_(std::move(options)),
      io_(options_.io_threads == 0
              ? nullptr
              : std::make_unique<env::WorkerPool>("spill", options_.io_threads, kIoQueueMax)) {}

Workspace::~Workspace() = default;

Workspace* Workspace::InMemory() {
  static Workspace workspace{Options()};
  return &workspace;
}

void Workspace::RunBlocking(const std::function<void()>& work) {
  if (io_ == nullptr || !env::InFiber() || !env::RunInPool(*io_, [&work] { work(); }).ok()) work();
}

size_t Workspace::ThresholdFor(size_t held, size_t unallocated) const {
  const size_t sixteenth = memory_limit() / 16;
  const size_t threshold = sixteenth * (held > sixteenth ? 12 : held > sixteenth / 16 ? 13 : 14);
  return threshold - std::min(threshold, unallocated);
}

Status Workspace::CheckMemory(size_t held, size_t unallocated) {
  return CheckBelow(ThresholdFor(held, unallocated));
}

Status Workspace::CheckAllocation(size_t bytes) {
  const size_t threshold = memory_limit() / 16 * 12;
  return CheckBelow(threshold - std::min(threshold, bytes));
}

Status Workspace::CheckBelow(size_t threshold) {
  if (memory_used() <= threshold) return Status::Ok();
  env::HoldLoopLock();
  // No statement fails while there is a cache to take the memory from.
  for (size_t used = memory_used(); used > threshold && cache_bytes() > 0;) {
    options_.shrink_cache(used - threshold + memory_limit() / 16);
    if (options_.release_memory) options_.release_memory();
    used = memory_used();
    if (used <= threshold) return Status::Ok();
  }
  // Releasing takes milliseconds, so it is repeated only after some growth, or after a statement
  // has failed and freed its memory.
  if (options_.release_memory && memory_used() > used_after_release_ + memory_limit() / 64) {
    options_.release_memory();
    used_after_release_ = memory_used();
    if (used_after_release_ <= threshold) return Status::Ok();
  }
  used_after_release_ = 0;
  return ResourceExhausted("The writer uses " + std::to_string(memory_used() >> 20) +
                           " MiB of its limit of " + std::to_string(memory_limit() >> 20) +
                           " MiB.");
}

// The name is removed at once, so nothing is left after a crash. Another process that shares the
// directory may hold the same name for a moment.
Result<std::unique_ptr<env::File>> Workspace::CreateFile() {
  env::FileSystem& files = env::PosixFileSystem();
  for (int attempt = 0;; ++attempt) {
    const std::string path =
        env::JoinPath(options_.directory, "spill-" + std::to_string(++files_created_));
    auto file = files.Open(path, env::OpenMode::kCreateNew);
    if (file.ok()) {
      RETURN_IF_ERROR(files.Remove(path));
      return file;
    }
    if (file.status().code() != Code::kAlreadyExists || attempt == kNameAttempts) {
      return file.status().WithContext("could not create temporary file");
    }
  }
}

}  // namespace borealis::spill
