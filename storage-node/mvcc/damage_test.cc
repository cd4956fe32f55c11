// Damaged tables of the store on disk: a scan says so, and never leaves out what it cannot read.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "common/env/random.h"
#include "storage-node/mvcc/rocks_store.h"

namespace borealis::mvcc {
namespace {

constexpr int kRows = 6000;

class DamageTest : public ::testing::Test {
 protected:
  void SetUp() override {
    char name[] = "/tmp/borealis-damage-XXXXXX";
    ASSERT_NE(mkdtemp(name), nullptr);
    root_ = name;
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  std::unique_ptr<Store> Open() {
    Options options;
    options.directory = root_ + "/store";
    options.cluster = *ClusterId::Parse("6f9619ff-8b86-4011-b42d-00c04fc964ff");
    options.files = &env::PosixFileSystem();
    options.write_buffer_bytes = 4 << 20;  // tables of 2 MiB
    auto store = OpenRocksStore(options);
    EXPECT_TRUE(store.ok()) << store.status().ToString();
    return store.ok() ? std::move(*store) : nullptr;
  }

  void Fill() {
    env::SeededRandom random(1);
    const auto store = Open();
    for (uint64_t v = 1; v <= kRows; ++v) {
      Bytes key;
      PutU64BE(&key, v);
      Bytes value;
      while (value.size() < 1200) PutU64(&value, random.U64());  // does not compress
      ApplyBatch batch;
      batch.mutations = {{key, value, Version(v), false}};
      batch.applied_index = LogIndex(v);
      batch.applied_version = Version(v);
      ASSERT_TRUE(store->Apply(batch).ok());
    }
    ASSERT_TRUE(store->Compact().ok());
  }

  // Rows until the end or an error.
  static Result<int> CountRows(const Store& store, bool reverse) {
    ScanRequest request;
    request.version = Version(kRows);
    request.reverse = reverse;
    request.rows_max = 1'000'000;
    request.bytes_max = 1u << 30;
    request.steps_max = UINT32_MAX;
    ASSIGN_OR_RETURN(const ScanPage page, store.Scan(request));
    return static_cast<int>(page.rows.size());
  }

  std::string root_;
};

TEST_F(DamageTest, AScanNeverLeavesOutWhatItCannotRead) {
  Fill();
  int tables = 0;
  for (const auto& file : std::filesystem::directory_iterator(root_ + "/store")) {
    if (file.path().extension() != ".sst" || file.file_size() < (1u << 20)) continue;
    ++tables;
    // Its first block and its last ones, where scans come in from a neighbour.
    for (const int64_t at : {int64_t{500}, static_cast<int64_t>(file.file_size()) - 200'000}) {
      std::fstream bytes(file.path(), std::ios::in | std::ios::out | std::ios::binary);
      const auto flip = [&] {
        bytes.seekg(at);
        const int byte = bytes.get();
        bytes.seekp(at);
        bytes.put(static_cast<char>(byte ^ 0x40));
        bytes.flush();
      };
      flip();
      {
        const auto store = Open();
        ASSERT_NE(store, nullptr);
        for (const bool reverse : {false, true}) {
          const auto rows = CountRows(*store, reverse);
          EXPECT_EQ(rows.code(), Code::kCorruption)
              << file.path() << " damaged at " << at << (reverse ? ", reverse: " : ": ")
              << (rows.ok() ? std::to_string(*rows) + " rows" : rows.status().ToString());
        }
      }
      flip();
    }
  }
  EXPECT_GE(tables, 3);
  const auto whole = CountRows(*Open(), false);
  ASSERT_TRUE(whole.ok());
  EXPECT_EQ(*whole, kRows);
}

}  // namespace
}  // namespace borealis::mvcc
