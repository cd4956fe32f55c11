#include "common/heap/block_cache.h"

#include <malloc.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <new>
#include <utility>

#include "common/base/work_context.h"
#include "common/heap/accounting.h"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define BOREALIS_SANITIZER_OWNS_HEAP
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define BOREALIS_SANITIZER_OWNS_HEAP
#endif
#endif

#ifdef BOREALIS_SANITIZER_OWNS_HEAP

namespace borealis::heap {

bool CachesBlocks() {
  return false;
}

size_t CachedBytes() {
  return 0;
}

}  // namespace borealis::heap

#else

namespace borealis::heap {
namespace {

// A block of class c has at least 16c + 8 bytes. These are glibc's own sizes, so none is wasted.
constexpr size_t kClasses = 129;
// Batches of rows free and allocate small blocks by the thousand.
constexpr size_t kSmallClasses = 12;
constexpr size_t kSmallClassBytesMax = 96 << 10;
constexpr size_t kClassBytesMax = 8 << 10;

constexpr size_t BytesOfClass(size_t size_class) {
  return 16 * size_class + 8;
}

static_assert(BytesOfClass(kClasses - 1) == kLargestSmallBlockBytes);
// No allocator rounds a smaller request up to the size at which a block has a tag.
constexpr size_t kFirstTaggedClass = kClasses / 2;
static_assert(kSmallClasses * kSmallClassBytesMax + (kClasses - kSmallClasses) * kClassBytesMax <=
              kCachedBytesMax);

// glibc's smallest block is of class 1.
constexpr size_t ClassOfRequest(size_t bytes) {
  return std::max<size_t>((bytes + 7) / 16, 1);
}

// Overwrites a freed block in test builds, so that a later use reads garbage instead of the old
// value. Only its start is written: the rest of a large block may never have become resident.
inline void Poison([[maybe_unused]] void* block, [[maybe_unused]] size_t bytes) {
#ifdef _GLIBCXX_ASSERTIONS
  std::memset(block, kPoisonByte, std::min(bytes, kPoisonedBytesMax));
  asm volatile("" : : "r"(block) : "memory");  // The compiler would drop stores before a free().
#endif
}

struct FreeBlock {
  FreeBlock* next;
};

struct FreeList {
  FreeBlock* first = nullptr;
  size_t room = 0;  // for more blocks; 0 unless the cache is open
};

// Has no constructor or destructor to run, so that it is usable at any time in a thread's life.
struct ThreadCache {
  FreeList lists[kClasses] = {};
  bool was_opened = false;
  ptrdiff_t bytes_until_sample = kBytesPerSample;
  uint32_t random = 1;
};

[[gnu::tls_model("initial-exec")]] constinit thread_local ThreadCache cache;

// Keeps the thread's cache open while it lives.
struct OpenCache {
  OpenCache() {
    for (size_t c = 1; c < kClasses; ++c) {
      cache.lists[c].room =
          (c < kSmallClasses ? kSmallClassBytesMax : kClassBytesMax) / BytesOfClass(c);
    }
  }
  ~OpenCache() {
    for (FreeList& list : cache.lists) {
      while (list.first != nullptr) std::free(std::exchange(list.first, list.first->next));
      list.room = 0;
    }
  }
  OpenCache(const OpenCache&) = delete;
  OpenCache& operator=(const OpenCache&) = delete;
};

[[gnu::noinline]] void* AllocateFromHeap(size_t bytes) {
  while (true) {
    if (void* block = std::malloc(bytes)) return block;
    const std::new_handler handler = std::get_new_handler();
    if (handler == nullptr) throw std::bad_alloc();
    handler();
  }
}

[[gnu::noinline]] void* AllocateLarge(size_t bytes) {
  if (bytes > SIZE_MAX / 2) throw std::bad_alloc();
  if (WorkWatch* const watch = work_context.watch) watch->Spend(bytes, bytes);
  void* const block = AllocateFromHeap(bytes + kTagBytes);
  TagBlock(block, work_context.account);
  return block;
}

[[gnu::noinline]] void* AllocateSmall(size_t size_class) {
  void* const block = AllocateFromHeap(BytesOfClass(size_class));
  if (size_class >= kFirstTaggedClass) TagBlock(block, nullptr);
  return block;
}

// Returns null if the block is to be an ordinary one. The distance between samples varies, or a
// loop could always be sampled at the same one of its allocations.
[[gnu::noinline]] void* TakeSample() {
  cache.random = cache.random * 1664525 + 1013904223;
  cache.bytes_until_sample = kBytesPerSample / 2 + (cache.random >> 8) % kBytesPerSample;
  SpendWork(kBytesPerSample);
  return work_context.account != nullptr ? AllocateSample(work_context.account) : nullptr;
}

[[gnu::noinline]] void FreeToHeap(void* block, size_t size_class) {
  if (size_class >= kClasses) UntagBlock(block);
#ifdef _GLIBCXX_ASSERTIONS
  Poison(block, malloc_usable_size(block));
#endif
  std::free(block);
  if (std::exchange(cache.was_opened, true)) return;
  thread_local const OpenCache open;
}

inline void* Allocate(size_t bytes) {
  if (bytes > kLargestSmallBlockBytes) return AllocateLarge(bytes);
  const size_t size_class = ClassOfRequest(bytes);
  cache.bytes_until_sample -= static_cast<ptrdiff_t>(BytesOfClass(size_class + 1) - 8);
  if (cache.bytes_until_sample < 0) [[unlikely]] {
    if (void* const block = TakeSample()) return block;
  }
  FreeList& list = cache.lists[size_class];
  if (list.first == nullptr) return AllocateSmall(size_class);
  ++list.room;
  return std::exchange(list.first, list.first->next);
}

// Returns the class of a block whose requested size is not known; a large one is beyond all.
inline size_t ClassOfBlock(void* block) {
  const size_t bytes = malloc_usable_size(block);
  return bytes >= kLargestSmallBlockBytes + kTagBytes ? kClasses : (bytes - 8) / 16;
}

inline void Free(void* block, size_t size_class) {
  if (size_class >= kClasses || cache.lists[size_class].room == 0)
    return FreeToHeap(block, size_class);
  FreeList& list = cache.lists[size_class];
  --list.room;
  Poison(block, BytesOfClass(size_class));
  list.first = new (block) FreeBlock{list.first};
}

}  // namespace

bool CachesBlocks() {
  return true;
}

size_t CachedBytes() {
  size_t bytes = 0;
  for (size_t c = 0; c < kClasses; ++c) {
    for (const FreeBlock* block = cache.lists[c].first; block != nullptr; block = block->next) {
      bytes += BytesOfClass(c);
    }
  }
  return bytes;
}

}  // namespace borealis::heap

// The standard library's forms for arrays call these. Its forms for over-aligned types use
// aligned_alloc() and free(), and never meet the cache.
void* operator new(std::size_t bytes) {
  return borealis::heap::Allocate(bytes);
}

// A preloaded allocator has its own version of this form. Its blocks may be smaller than their
// class, yet the sized operator delete would cache them.
void* operator new(std::size_t bytes, const std::nothrow_t&) noexcept {
  const borealis::UnwatchedScope unwatched;
  try {
    return borealis::heap::Allocate(bytes);
  } catch (const std::bad_alloc&) {
    return nullptr;
  }
}

void operator delete(void* block, const std::nothrow_t&) noexcept {
  ::operator delete(block);
}

void operator delete(void* block) noexcept {
  if (borealis::heap::IsSample(block)) return borealis::heap::FreeSample(block);
  if (block != nullptr) borealis::heap::Free(block, borealis::heap::ClassOfBlock(block));
}

void operator delete(void* block, std::size_t bytes) noexcept {
  if (borealis::heap::IsSample(block)) return borealis::heap::FreeSample(block);
  if (block != nullptr) borealis::heap::Free(block, borealis::heap::ClassOfRequest(bytes));
}

#endif
