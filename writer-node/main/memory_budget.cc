#include "writer-node/main/memory_budget.h"

#include <functional>
#include <utility>

#include "common/sql/result_size.h"

namespace borealis::writer_main {
namespace {

constexpr size_t kSpillThreads = 2;
// A value is copied a few times on its way to the client, with no check in between.
constexpr uint64_t kLargestValuesPerBudget = 8;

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

MemoryBudget::~MemoryBudget() {
  for (const uint64_t id : callbacks_) metrics_->RemoveCallback(id);
}

}  // namespace borealis::writer_main
