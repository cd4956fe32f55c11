#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "writer-node/spill/record_stack.h"
#include "writer-node/spill/spill_map.h"

namespace borealis::spill {
namespace {

using Entries = std::vector<std::pair<Bytes, Bytes>>;

Entries Walk(const SpillMap& map, ByteView start, ByteView end, bool reverse) {
  Entries entries;
  SpillMap::Cursor cursor(map, start, end, reverse);
  while (*cursor.Next()) entries.emplace_back(cursor.key(), cursor.value());
  if (reverse) std::reverse(entries.begin(), entries.end());
  return entries;
}

TEST(SpillMapTest, AgreesWithAMapInMemory) {
  Workspace workspace({.directory = ::testing::TempDir()});
  SpillMap map({&workspace}, 4096);
  std::map<Bytes, Bytes> model;
  std::mt19937 random(1);
  const auto any_key = [&] { return std::to_string(random() % 1500); };
  for (int step = 1; step <= 8000; ++step) {
    const Bytes key = any_key();
    if (random() % 3 == 0) {
      map.Erase(key);
      model.erase(key);
    } else {
      model[key] = Bytes(random() % 500 == 0 ? 40000 : random() % 300, static_cast<char>(step));
      map.Put(key, model[key]);
    }
    ASSERT_TRUE(map.Spill().ok());
    const Bytes probe = any_key();
    const auto expected = model.find(probe);
    ASSERT_EQ(*map.Find(probe),
              expected == model.end() ? std::nullopt : std::optional<ByteView>(expected->second));
    if (step % 250 != 0) continue;
    const Bytes end = step % 500 == 0 ? Bytes() : std::max(probe, any_key());
    const Entries range(model.lower_bound(probe),
                        end.empty() ? model.end() : model.lower_bound(end));
    ASSERT_EQ(Walk(map, probe, end, false), range);
    ASSERT_EQ(Walk(map, probe, end, true), range);
  }
  EXPECT_GT(map.runs(), 0u);
  EXPECT_LT(map.runs(), 48u);
  map.Clear();
  EXPECT_EQ(workspace.file_bytes(), 0u);
}

TEST(SpillMapTest, ManyKeysInMemoryAgreeWithAMap) {
  SpillMap map({Workspace::InMemory()}, 0);
  std::map<Bytes, Bytes> model;
  std::mt19937 random(1);
  for (int round = 0; round < 300; ++round) {
    // Runs of keys that ascend, descend or are scattered.
    const int step = std::array{1, -1, 37}[round % 3];
    const bool erases = random() % 3 == 0;
    for (int i = 0, n = 20000 + static_cast<int>(random() % 2000); i < 150; ++i, n += step) {
      const Bytes key = std::to_string(n);
      ASSERT_EQ(map.Find(key)->has_value(), model.contains(key));
      if (erases) {
        map.Erase(key);
        model.erase(key);
      } else {
        map.Put(key, key, std::to_string(round));
        model[key] = key + std::to_string(round);
      }
    }
  }
  EXPECT_EQ(Walk(map, {}, {}, false), Entries(model.begin(), model.end()));
  EXPECT_EQ(Walk(map, "21", "22", true), Entries(model.lower_bound("21"), model.lower_bound("22")));
}

// Passes in key order leave runs with narrow ranges that overlap in part, as an UPDATE does.
TEST(SpillMapTest, SearchesInKeyOrderFindTheNewestValue) {
  Workspace workspace({.directory = ::testing::TempDir()});
  SpillMap map({&workspace}, 8192);
  std::map<Bytes, Bytes> model;
  const auto find = [&](int n) {
    const auto expected = model.find(std::to_string(n));
    return *map.Find(std::to_string(n)) ==
           (expected == model.end() ? std::nullopt : std::optional<ByteView>(expected->second));
  };
  for (const int stride : {2, 3, -7, 1, -1}) {
    for (int n = stride > 0 ? 10000 : 13999; n >= 10000 && n < 14000; n += stride) {
      ASSERT_TRUE(find(n)) << n << " before the change, stride " << stride;
      const Bytes key = std::to_string(n);
      model[key] = Bytes(60, 'v') + std::to_string(stride);
      map.Put(key, model[key]);
      ASSERT_TRUE(map.Spill().ok());
      ASSERT_TRUE(find(n - stride)) << n - stride << " after the change, stride " << stride;
    }
    ASSERT_GT(map.runs(), 1u);
    for (int n = 10000; n < 14000; ++n) ASSERT_TRUE(find(n)) << n << ", stride " << stride;
    for (int n = 13999; n >= 10000; --n) ASSERT_TRUE(find(n)) << n << ", stride " << stride;
  }
}

TEST(SpillMapTest, MergesRunsOnlyForSearches) {
  Workspace workspace({.directory = ::testing::TempDir()});
  SpillMap map({&workspace}, 1);
  const auto add = [&map](int n) {
    map.Put(std::to_string(n * 7919 % 1000), std::to_string(n));
    ASSERT_TRUE(map.Spill().ok());
  };
  for (int n = 0; n < 300; ++n) add(n);
  EXPECT_EQ(map.runs(), 1u + 300 - 256);
  EXPECT_EQ(*map.Find("919"), "1");
  add(300);
  EXPECT_EQ(map.runs(), 2u);
  EXPECT_EQ(Walk(map, {}, {}, false).size(), 301u);
}

TEST(SpillMapTest, KeepsItsContentWhenTheQuotaIsExceeded) {
  Workspace workspace({.directory = ::testing::TempDir()});
  const auto quota = std::make_shared<DiskQuota>(DiskQuota{.limit = 1024});
  SpillMap map({&workspace, quota}, 1000);
  map.Put("key", Bytes(2000, 'v'));
  EXPECT_TRUE(IsOverQuota(map.Spill()));
  EXPECT_EQ(*map.Find("key"), Bytes(2000, 'v'));
  EXPECT_EQ(quota->used, 0u);
}

TEST(SpillMapTest, SpillsEarlyWhenMemoryIsTight) {
  size_t used = 0;
  Workspace workspace({::testing::TempDir(), 1000, [&] { return used; }});
  SpillMap map({&workspace}, 100u << 20);
  map.Put("key", Bytes(1u << 20, 'v'));
  ASSERT_TRUE(map.Spill().ok());
  EXPECT_EQ(map.runs(), 0u);
  used = 501;
  ASSERT_TRUE(map.Spill().ok());
  EXPECT_EQ(map.runs(), 1u);
}

TEST(WorkspaceTest, FailsLargeStatementsFirstAndOnlyAfterReleasing) {
  size_t used = 1300;
  size_t freed = 200;
  Workspace workspace({"", 1600, [&] { return used; }, [&] { used -= std::exchange(freed, 0); }});
  EXPECT_TRUE(workspace.CheckMemory(101).ok());
  used = 1300;
  EXPECT_TRUE(workspace.CheckMemory(100).ok());
  EXPECT_FALSE(workspace.CheckMemory(101).ok());
  used = 1401;
  EXPECT_FALSE(workspace.CheckMemory(0).ok());
  used = 1000;
  EXPECT_TRUE(workspace.CheckAllocation(200).ok());
  EXPECT_FALSE(workspace.CheckAllocation(201).ok());
}

TEST(RecordStackTest, ReturnsRecordsInReverseOrder) {
  Workspace workspace({.directory = ::testing::TempDir()});
  RecordStack stack({&workspace});
  std::vector<Bytes> model;
  std::mt19937 random(2);
  for (int step = 0; step < 6000 || !model.empty(); ++step) {
    if (step < 6000 && (model.empty() || random() % 4 != 0)) {
      model.emplace_back(random() % 1000, static_cast<char>(step));
      stack.Push(model.back());
      ASSERT_TRUE(stack.Spill().ok());
      continue;
    }
    Bytes record;
    ASSERT_TRUE(stack.Pop(&record).ok());
    ASSERT_EQ(record, model.back());
    model.pop_back();
  }
  EXPECT_GT(workspace.written_bytes(), 1u << 20);
}

}  // namespace
}  // namespace borealis::spill
