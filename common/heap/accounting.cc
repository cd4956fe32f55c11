#include "common/heap/accounting.h"

#include <malloc.h>

#include <mutex>
#include <utility>

namespace borealis::heap {
namespace {

std::mutex slots_mutex;
SampleSlot* first_free_slot = nullptr;  // guarded by slots_mutex
size_t slots_ever_used = 0;             // guarded by slots_mutex

// Returns null if the block has no tag. A small block that malloc has rounded up so far has one
// too, beyond the bytes that were asked for: an unsized delete cannot tell it from a large one.
MemoryAccount** TagOf(void* block, size_t usable_bytes) {
  if (usable_bytes < kLargestSmallBlockBytes + kTagBytes) return nullptr;
  return reinterpret_cast<MemoryAccount**>(static_cast<char*>(block) + usable_bytes - kTagBytes);
}

}  // namespace

SampleSlot sample_slots[kSampleSlots];

void TagBlock(void* block, MemoryAccount* account) {
  const size_t bytes = malloc_usable_size(block);
  MemoryAccount** const tag = TagOf(block, bytes);
  if (tag == nullptr) return;
  *tag = account;
  if (account != nullptr) account->Charge(bytes);
}

void UntagBlock(void* block) {
  const size_t bytes = malloc_usable_size(block);
  MemoryAccount* const* const tag = TagOf(block, bytes);
  if (tag != nullptr && *tag != nullptr) (*tag)->Release(bytes);
}

void* AllocateSample(MemoryAccount* account) {
  const std::lock_guard lock(slots_mutex);
  SampleSlot* slot = first_free_slot;
  if (slot != nullptr) {
    first_free_slot = slot->next_free;
  } else if (slots_ever_used < kSampleSlots) {
    slot = &sample_slots[slots_ever_used++];
  } else {
    return nullptr;
  }
  slot->account = account;
  account->Charge(kBytesPerSample);
  return slot->block;
}

void FreeSample(void* block) {
  auto* const slot = static_cast<SampleSlot*>(block);
  slot->account->Release(kBytesPerSample);  // without the mutex: it may free the account
  const std::lock_guard lock(slots_mutex);
  slot->next_free = std::exchange(first_free_slot, slot);
}

}  // namespace borealis::heap
