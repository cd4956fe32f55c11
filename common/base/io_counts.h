// Counts what a connection's statements read and wait for, wherever in the writer that happens.
#pragma once

#include <cstdint>

#include "common/base/work_context.h"

namespace borealis {

struct IoCounts {
  int64_t pool_hits = 0;      // keys and pages of scans that the buffer pool had
  int64_t member_reads = 0;   // requests for rows that went to a member
  int64_t lock_requests = 0;  // that the writer could not grant by itself
  int64_t read_rounds = 0;
  int64_t temp_files = 0;
  int64_t temp_bytes = 0;
  int64_t deadlocks = 0;
};

// The counts only grow, so a user takes their difference.
class CountingOwner : public WorkOwner {
 public:
  IoCounts& io() { return io_; }

 private:
  IoCounts io_;
};

// Returns the counts of the connection that the fiber works for, or null.
inline IoCounts* CurrentIoCounts() {
  auto* const owner = dynamic_cast<CountingOwner*>(work_context.owner);
  return owner != nullptr ? &owner->io() : nullptr;
}

inline void CountIo(int64_t IoCounts::*counter, uint64_t amount = 1) {
  if (IoCounts* const io = CurrentIoCounts()) io->*counter += static_cast<int64_t>(amount);
}

}  // namespace borealis
