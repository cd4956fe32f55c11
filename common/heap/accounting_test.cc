#include "common/heap/accounting.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "common/base/work_context.h"
#include "common/heap/block_cache.h"

namespace borealis::heap {
namespace {

std::vector<std::string> ChargedStrings(MemoryAccount* account, size_t count, size_t bytes) {
  std::vector<std::string> strings(count);
  const AccountScope scope(account);
  for (std::string& each : strings) each.assign(bytes, 'x');
  return strings;
}

TEST(Accounting, ChargesBlocksOfAnySizeUntilAnyThreadFreesThem) {
  if (!CachesBlocks()) GTEST_SKIP() << "a sanitizer owns the heap";
  constexpr size_t kTotalBytes = 64 << 20;
  for (const size_t bytes : {200, 2040, 2060, 1 << 20}) {
    const MemoryAccount::Ptr account = MemoryAccount::Open();
    std::vector<std::string> strings = ChargedStrings(account.get(), kTotalBytes / bytes, bytes);
    EXPECT_GT(account->bytes(), kTotalBytes * 9 / 10) << bytes;
    EXPECT_LT(account->bytes(), kTotalBytes * 13 / 10) << bytes;
    std::thread([&] { strings.clear(); }).join();
    EXPECT_EQ(account->bytes(), 0u) << bytes;
  }
}

TEST(Accounting, DoesNotChargeWhatWasFreedAtOnce) {
  const MemoryAccount::Ptr account = MemoryAccount::Open();
  for (int i = 0; i < 100; ++i) ChargedStrings(account.get(), 1000, 100);
  EXPECT_EQ(account->bytes(), 0u);
}

TEST(Accounting, InterruptsWatchedWorkThatAllocatesMuch) {
  if (!CachesBlocks()) GTEST_SKIP() << "a sanitizer owns the heap";
  for (const size_t bytes : {200, 1 << 20}) {
    WorkWatch::Outcome outcome = WorkWatch::Outcome::kRunning;
    try {
      WorkWatch watch;
      ChargedStrings(nullptr, (8 << 20) / bytes, bytes);
    } catch (const WorkInterrupted&) {
      outcome = WorkWatch::Outcome::kTooLong;
    }
    EXPECT_EQ(outcome, WorkWatch::Outcome::kTooLong) << bytes;
  }
}

}  // namespace
}  // namespace borealis::heap
