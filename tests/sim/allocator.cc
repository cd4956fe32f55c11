// The simulator's memory: a run makes and drops small objects by the hundred million, on one
// thread. They come from lists by size, without a lock or a search, in one reserved region that the
// kernel may back with huge pages: together that saves a sixth of a run's time. What is larger is
// malloc's, which joins what is free: memory that is touched for the first time is the dearest. So
// is everything under a sanitizer.
//
// The region is handed out in chunks with blocks of one size each: so an address alone says which
// list it goes back to. The program has one thread.
#include "tests/sim/allocator.h"

#include <sys/mman.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <new>

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
namespace {

constexpr size_t kStep = 16;
constexpr size_t kSmallMax = 1024;
constexpr size_t kClasses = kSmallMax / kStep + 1;
constexpr size_t kChunkBytes = 64 << 10;
constexpr size_t kHugePage = 2 << 20;
constexpr size_t kRegionBytes = size_t{8} << 30;  // address space; memory only once it is used

struct Free {
  Free* next;
};
struct List {
  Free* first = nullptr;
  char* fresh = nullptr;  // blocks that were never handed out
  char* end = nullptr;
};
std::array<List, kClasses> lists;
size_t next_chunk = 0;                                           // those before it are in use
std::array<uint8_t, kRegionBytes / kChunkBytes> class_of_chunk;  // 0: unused
std::array<uint16_t, kRegionBytes / kChunkBytes> blocks_in_use;

char* MakeRegion() {
  void* const made = std::aligned_alloc(kHugePage, kRegionBytes);
  if (made != nullptr) (void)madvise(made, kRegionBytes, MADV_HUGEPAGE);
  return static_cast<char*>(made);
}
// Made by the first block; null until then, and when so much address
// space is not to be had: then all is malloc's.
constinit char* region = nullptr;

size_t ChunkOf(const void* block) {
  return (reinterpret_cast<uintptr_t>(block) - reinterpret_cast<uintptr_t>(region)) / kChunkBytes;
}

void* HandOut(void* block) {
  ++blocks_in_use[ChunkOf(block)];
  return block;
}

// A chunk for blocks of that size; the first block.
void* Refill(List* list, size_t size_class) {
  const size_t bytes = size_class * kStep;
  static const bool made = (region = MakeRegion()) != nullptr;
  while (next_chunk < class_of_chunk.size() && class_of_chunk[next_chunk] != 0) ++next_chunk;
  const size_t chunk = made ? next_chunk : class_of_chunk.size();
  if (chunk >= class_of_chunk.size()) return std::malloc(bytes);
  class_of_chunk[chunk] = static_cast<uint8_t>(size_class);
  char* const begin = region + chunk * kChunkBytes;
  list->fresh = begin + bytes;
  list->end = begin + kChunkBytes;
  return HandOut(begin);
}

void* Allocate(size_t bytes) {
  if (bytes > kSmallMax) return std::malloc(bytes);
  const size_t size_class = bytes == 0 ? 1 : (bytes + kStep - 1) / kStep;
  List& list = lists[size_class];
  if (Free* const block = list.first; block != nullptr) {
    list.first = block->next;
    __builtin_prefetch(list.first, /*for writing=*/1);
    return HandOut(block);
  }
  const size_t whole = size_class * kStep;
  if (static_cast<size_t>(list.end - list.fresh) < whole) return Refill(&list, size_class);
  void* const block = list.fresh;
  list.fresh += whole;
  return HandOut(block);
}

void Release(void* block) {
  const size_t chunk = ChunkOf(block);
  if (region == nullptr || chunk >= class_of_chunk.size()) return std::free(block);
  --blocks_in_use[chunk];
  List& list = lists[class_of_chunk[chunk]];
  auto* const freed = static_cast<Free*>(block);
  freed->next = list.first;
  list.first = freed;
}

}  // namespace

// What is free in the few chunks that stay in use is forgotten until they are empty.
void borealis::sim::TidyMemory() {
  lists = {};
  next_chunk = 0;
  for (size_t chunk = 0; chunk < class_of_chunk.size(); ++chunk) {
    if (blocks_in_use[chunk] == 0) class_of_chunk[chunk] = 0;
  }
}

void* operator new(size_t bytes) {
  void* const block = Allocate(bytes);
  if (block == nullptr) throw std::bad_alloc();
  return block;
}
void operator delete(void* block) noexcept {
  if (block != nullptr) Release(block);
}
void operator delete(void* block, size_t) noexcept {
  if (block != nullptr) Release(block);
}
#else
void borealis::sim::TidyMemory() {}
#endif
