// Charges heap blocks to the account of the thread that allocates them. Internal to this module.
//
// A large block has a tag at its end, which names its account. Small blocks have no room for one,
// so they are sampled: about one in each kBytesPerSample comes from a separate array, has a tag,
// and is charged that many bytes. The sum is then right on average, and freeing a block that was
// not sampled costs one comparison.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/memory_account.h"

namespace borealis::heap {

inline constexpr size_t kLargestSmallBlockBytes = 2056;
inline constexpr size_t kTagBytes = sizeof(void*);
inline constexpr size_t kBytesPerSample = 256 << 10;

// Writes the tag if malloc has made the block so large that it must have one. The requested size of
// a large block must include kTagBytes. `account` may be null.
void TagBlock(void* block, MemoryAccount* account);
// Releases the charge of a block for which TagBlock() was called.
void UntagBlock(void* block);

struct alignas(16) SampleSlot {
  char block[kLargestSmallBlockBytes];
  union {
    MemoryAccount* account;
    SampleSlot* next_free;
  };
};
// Enough for 16 GiB of small blocks. Only slots that have been used are resident.
inline constexpr size_t kSampleSlots = 1 << 16;
extern SampleSlot sample_slots[kSampleSlots];

inline bool IsSample(const void* block) {
  return reinterpret_cast<uintptr_t>(block) - reinterpret_cast<uintptr_t>(sample_slots) <
         sizeof(sample_slots);
}
// Returns a small block of any size, or null if all slots are in use.
void* AllocateSample(MemoryAccount* account);
void FreeSample(void* block);

}  // namespace borealis::heap
