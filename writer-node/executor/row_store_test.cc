#include "writer-node/executor/row_store.h"

#include <gtest/gtest.h>

#include <string>

namespace borealis::executor {
namespace {

sql::Row NumberedRow(size_t n) {
  return {sql::Datum::Int(static_cast<int64_t>(n)), sql::Datum(),
          sql::Datum::String(std::string(n % 50, 'x'))};
}

void ExpectNumberedRow(RowStore::Reader* reader, size_t index, size_t n) {
  const auto row = reader->At(index);
  ASSERT_TRUE(row.ok()) << row.status().ToString();
  const sql::Row expected = NumberedRow(n);
  ASSERT_EQ((*row)->size(), expected.size());
  for (size_t i = 0; i < expected.size(); ++i) EXPECT_TRUE(sql::Identical((**row)[i], expected[i]));
}

TEST(RowStore, SpillsAndReadsInAnyOrder) {
  constexpr size_t kRows = 5000, kMemory = 10'000;
  spill::Workspace workspace({.directory = ::testing::TempDir()});
  RowStore store(kMemory, {&workspace});
  RowStore::Reader reader(&store);
  for (size_t i = 0; i < kRows; ++i) {
    ASSERT_TRUE(store.Append(NumberedRow(i)).ok());
    ASSERT_LE(store.memory_bytes(), kMemory + kSpillPageBytes);
    ExpectNumberedRow(&reader, i / 2, i / 2);
  }
  EXPECT_GT(store.file_bytes(), 0u);
  for (size_t i = kRows; i-- > 0;) ExpectNumberedRow(&reader, i, i);
}

TEST(RowStore, AReaderForgetsItsPageWhenTheStoreIsCleared) {
  spill::Workspace workspace({.directory = ::testing::TempDir()});
  RowStore store(0, {&workspace});
  RowStore::Reader reader(&store);
  for (size_t first : {0, 7}) {
    store.Clear();
    for (size_t i = 0; i < 2000; ++i) ASSERT_TRUE(store.Append(NumberedRow(first + i)).ok());
    ExpectNumberedRow(&reader, 0, first);
  }
}

TEST(RowStore, KeepsRowsThatAreLargerThanAPageAmongSmallOnes) {
  spill::Workspace workspace({.directory = ::testing::TempDir()});
  RowStore store(0, {&workspace});
  const auto text = [](size_t i) { return std::string(i % 7 == 3 ? 200'000 + i : i, 'x'); };
  for (size_t i = 0; i < 100; ++i) {
    ASSERT_TRUE(store.Append({sql::Datum::String(text(i))}).ok());
  }
  RowStore::Reader reader(&store);
  sql::Row row;
  for (size_t i = 0; i < 100; ++i) {
    ASSERT_TRUE(reader.Get(i * 37 % 100, &row).ok());
    EXPECT_EQ(row.at(0).string_value(), text(i * 37 % 100));
  }
}

TEST(RowStore, StaysReadableAfterAWriteHasFailed) {
  spill::Workspace workspace({.directory = ::testing::TempDir()});
  const auto quota = std::make_shared<spill::DiskQuota>(spill::DiskQuota{.limit = 50'000});
  RowStore store(0, {&workspace, quota});
  while (store.Append(NumberedRow(store.size())).ok()) ASSERT_LT(store.size(), 10'000u);
  EXPECT_EQ(store.Append(NumberedRow(store.size())).sqlstate(), "53400");
  quota->limit = UINT64_MAX;
  while (store.size() < 10'000) ASSERT_TRUE(store.Append(NumberedRow(store.size())).ok());
  RowStore::Reader reader(&store);
  for (size_t i = 0; i < store.size(); ++i) ExpectNumberedRow(&reader, i, i);
}

TEST(RowStore, ReportsAMissingDirectory) {
  spill::Workspace workspace({.directory = ::testing::TempDir() + "/no/such/directory"});
  RowStore store(0, {&workspace});
  EXPECT_EQ(store.Append({sql::Datum::String(std::string(kSpillPageBytes, 'x'))}).sqlstate(),
            "58030");
}

}  // namespace
}  // namespace borealis::executor
