#include "writer-node/main/memory_budget.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/sql/result_size.h"

namespace borealis::writer_main {
namespace {

constexpr size_t kSpillThreads = 2;
// A value is copied a few times on its way to the client, with no check in between.
constexpr uint64_t kLargestValuesPerBudget = 8;

// In 32nds of the budget: the buffer pool's default and largest size; what the rest of the process
// may use beside a full pool; and the use of the whole process below which no pool has to shrink.
// The largest pool and the rest stay below 3/4, where statements begin to fail.
constexpr size_t kPoolDefault = 12;
constexpr size_t kPoolMax = 20;
constexpr size_t kBesidePool = 3;
constexpr size_t kNoPressure = 16;

uint64_t DefaultMemoryLimit() {
  return env::CgroupMemoryLimit().value_or(env::PhysicalMemoryBytes() / 2);
}

}  // namespace

MemoryBudget::MemoryBudget(uint64_t limit, const std::string& temp_directory,
                           const env::Clock& clock, obs::Registry* metrics)
    : resident_(clock),
      workspace_({.directory = temp_directory,
                  .memory_limit = limit != 0 ? limit : DefaultMemoryLimit(),
                  .memory_used = [this] { return resident_.Bytes(); },
                  .release_memory = [this] { resident_.Trim(); },
                  .cache_bytes = [this] { return pool_ != nullptr ? pool_->bytes() : 0; },
                  .shrink_cache = [this](size_t bytes) { ShrinkPool(bytes); },
                  .io_threads = kSpillThreads}),
      trimmer_([this] { return workspace_.file_bytes() > 0; }),
      metrics_(metrics) {
  env::MergeFreedMemoryAtOnce();
  sql::LowerResultBytesMax(workspace_.memory_limit() / kLargestValuesPerBudget);
  const auto add = [this](const char* name, const char* help, std::function<uint64_t()> read) {
    callbacks_.push_back(metrics_->AddCallback(
        name, help, {}, [read = std::move(read)] { return static_cast<double>(read()); }));
  };
  add("borealis_writer_memory_limit_bytes", "The writer's memory budget.",
      [this] { return workspace_.memory_limit(); });
  add("borealis_writer_memory_bytes", "Resident memory that counts against the budget.",
      [&clock] { return env::ResidentMemory(clock).Bytes(); });
  add("borealis_writer_temp_file_bytes", "Size of the temporary files that exist.",
      [this] { return workspace_.file_bytes(); });
}

size_t MemoryBudget::PoolBytes(int64_t flag) const {
  const size_t part = workspace_.memory_limit() / 32;
  return flag < 0 ? kPoolDefault * part : std::min(static_cast<size_t>(flag), kPoolMax * part);
}

void MemoryBudget::ShrinkPool(size_t bytes) {
  pool_->SetCapacity(pool_->bytes() - std::min(bytes, pool_->bytes()));
}

// Returning memory takes milliseconds, so the pool frees a little more than it must, and grows
// again only up to that lower mark.
void MemoryBudget::FitPool() {
  if (pool_->bytes_max() == 0) return;
  const size_t part = workspace_.memory_limit() / 32;
  const size_t high = std::max(kNoPressure * part, pool_->bytes_max() + kBesidePool * part);
  const size_t low = high - part;
  const size_t used = resident_.Bytes();
  const size_t held = pool_->bytes();
  if (used <= high) return pool_->SetCapacity(held + low - std::min(low, used));
  ShrinkPool(used - low);
  if (held - pool_->bytes() >= part / 4) resident_.Trim();
}

MemoryBudget::~MemoryBudget() {
  for (const uint64_t id : callbacks_) metrics_->RemoveCallback(id);
}

}  // namespace borealis::writer_main
