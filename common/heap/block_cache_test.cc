#include "common/heap/block_cache.h"

#include <gtest/gtest.h>

#include <cstddef>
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

}  // namespace
}  // namespace borealis::heap
