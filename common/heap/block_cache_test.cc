#include "common/heap/block_cache.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <memory>
#include <new>
#include <string>
#include <vector>

namespace borealis::heap {
namespace {

// Returns strings of all lengths up to beyond the largest class, each filled with its own letter.
std::vector<std::string> StringsOfAllSizes(size_t copies) {
  std::vector<std::string> strings;
  for (size_t i = 0; i < copies * 2200; ++i) {
    strings.emplace_back(i % 2200, static_cast<char>('a' + i % 26));
  }
  return strings;
}

TEST(BlockCache, HandsOutBlocksThatDoNotOverlap) {
  for (int round = 0; round < 3; ++round) {
    const std::vector<std::string> strings = StringsOfAllSizes(2);
    for (size_t i = 0; i < strings.size(); ++i) {
      ASSERT_EQ(strings[i], std::string(i % 2200, static_cast<char>('a' + i % 26)));
    }
  }
}

TEST(BlockCache, KeepsABoundedAmountAndUsesItAgain) {
  if (!CachesBlocks()) GTEST_SKIP() << "a sanitizer owns the heap";
  StringsOfAllSizes(10);
  const size_t full = CachedBytes();
  EXPECT_GT(full, kCachedBytesMax / 3);
  EXPECT_LE(full, kCachedBytesMax);
  const std::string taken(1000, 'x');
  EXPECT_LE(CachedBytes() + taken.size(), full + 100);
}

#ifdef _GLIBCXX_ASSERTIONS
// The cache and malloc keep their links in the first bytes of a free block.
constexpr size_t kLinkBytes = 32;

// Deletes a block of `bytes`, and returns how many of its bytes after the links are then poisoned.
size_t PoisonedBytesAfterDelete(size_t bytes, bool sized) {
  // The volatile pointer hides the deliberate use after free from the compiler.
  auto* volatile block = static_cast<unsigned char*>(::operator new(bytes));
  std::memset(block, 0, bytes);
  sized ? std::allocator<unsigned char>().deallocate(block, bytes) : ::operator delete(block);
  return std::count(block + kLinkBytes, block + bytes, kPoisonByte);  // NOLINT
}

TEST(BlockCache, PoisonsCachedAndLargeBlocksInTestBuilds) {
  if (!CachesBlocks()) GTEST_SKIP() << "a sanitizer owns the heap";
  for (const bool sized : {true, false}) {
    for (const size_t bytes : {48, 1008, 4000}) {
      EXPECT_EQ(PoisonedBytesAfterDelete(bytes, sized), bytes - kLinkBytes) << bytes;
    }
  }
}
#endif

}  // namespace
}  // namespace borealis::heap
