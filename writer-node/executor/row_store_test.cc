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

TEST(RowStore, ReportsAMissingDirectory) {
  spill::Workspace workspace({.directory = ::testing::TempDir() + "/no/such/directory"});
  RowStore store(0, {&workspace});
  EXPECT_EQ(store.Append({sql::Datum::String(std::string(kSpillPageBytes, 'x'))}).sqlstate(),
            "58030");
}

}  // namespace
}  // namespace borealis::executor
