#include "common/heap/block_cache.h"

#include <malloc.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <new>
#include <utility>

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

constexpr size_t kLargestBlockBytes = BytesOfClass(kClasses - 1);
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

[[gnu::noinline]] void FreeToHeap(void* block) {
#ifdef _GLIBCXX_ASSERTIONS
  Poison(block, malloc_usable_size(block));
#endif
  std::free(block);
  if (std::exchange(cache.was_opened, true)) return;
  thread_local const OpenCache open;
}

inline void* Allocate(size_t bytes) {
  if (bytes > kLargestBlockBytes) return AllocateFromHeap(bytes);
  const size_t size_class = ClassOfRequest(bytes);
  FreeList& list = cache.lists[size_class];
  if (list.first == nullptr) return AllocateFromHeap(BytesOfClass(size_class));
  ++list.room;
  return std::exchange(list.first, list.first->next);
}

inline void Free(void* block, size_t size_class) {
  if (size_class >= kClasses || cache.lists[size_class].room == 0) return FreeToHeap(block);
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
  if (block != nullptr) borealis::heap::Free(block, (malloc_usable_size(block) - 8) / 16);
}

void operator delete(void* block, std::size_t bytes) noexcept {
  if (block != nullptr) borealis::heap::Free(block, borealis::heap::ClassOfRequest(bytes));
}

#endif
