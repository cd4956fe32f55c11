// A cache of small freed blocks for each thread, between operator new and malloc.
//
// A program that links this module gets its operator new and operator delete. A short statement
// allocates and frees some hundred small objects. glibc keeps only seven free blocks of a size for
// each thread, and takes its arena's lock and searches its bins for all others.
//
// All blocks come from malloc, so malloc_trim() and the heap's statistics work as before; a cached
// block counts as in use. A thread's cache is bounded, and is emptied when the thread ends. A block
// may be freed by another thread than the one that allocated it. Builds with a sanitizer have no
// cache.
//
// Each allocation is also charged to the thread's WorkContext (accounting.h), whose watch may
// interrupt the caller by throwing. The nothrow form of operator new is never interrupted.
//
// Test builds, which define _GLIBCXX_ASSERTIONS, overwrite each block when it is deleted.
#pragma once

#include <cstddef>

namespace borealis::heap {

inline constexpr size_t kCachedBytesMax = 2100 << 10;  // of one thread
// A pointer made of these bytes is not a valid address.
inline constexpr unsigned char kPoisonByte = 0xDB;
inline constexpr size_t kPoisonedBytesMax = 16 << 10;  // of one block

// Returns whether this build has the cache.
bool CachesBlocks();
// Returns the size of the blocks in the calling thread's cache.
size_t CachedBytes();

}  // namespace borealis::heap
