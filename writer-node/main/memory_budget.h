// The writer's one memory budget, as the process measures it (docs/design/memory.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/env/memory.h"
#include "common/obs/metrics.h"
#include "writer-node/buffer_pool/pool.h"
#include "writer-node/spill/workspace.h"

namespace borealis::writer_main {

// Loop thread only, except construction and destruction. One in a process.
class MemoryBudget {
 public:
  // A `limit` of 0 means the cgroup's limit, or else half of the machine's memory.
  MemoryBudget(uint64_t limit, const std::string& temp_directory, const env::Clock& clock,
               obs::Registry* metrics);
  ~MemoryBudget();
  MemoryBudget(const MemoryBudget&) = delete;
  MemoryBudget& operator=(const MemoryBudget&) = delete;

  spill::Workspace* workspace() { return &workspace_; }

  // Returns the size of the buffer pool for the flag's value, where a negative one means the
  // default.
  size_t PoolBytes(int64_t flag) const;
  // Lets the pool give way to statements. It must live for as long as they run.
  void SetPool(buffer_pool::Pool* pool) { pool_ = pool; }
  // Sets the pool's capacity to what the rest of the process leaves. To be called some ten times a
  // second.
  void FitPool();

 private:
  void ShrinkPool(size_t bytes);

  buffer_pool::Pool* pool_ = nullptr;
  env::ResidentMemory resident_;
  spill::Workspace workspace_;
  env::HeapTrimmer trimmer_;
  obs::Registry* const metrics_;
  std::vector<uint64_t> callbacks_;
};

}  // namespace borealis::writer_main
