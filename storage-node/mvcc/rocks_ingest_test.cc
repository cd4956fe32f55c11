// Batches that bypass the memtable. rocks_crash_test.cc cuts the power during one.
#include <gtest/gtest.h>

#include <deque>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>

#include "common/base/checksum.h"
#include "storage-node/mvcc/rocks_store.h"

namespace borealis::mvcc {
namespace {

class IngestTest : public ::testing::Test {
 protected:
  static constexpr size_t kLong = 2000;  // one such value makes a batch large

  IngestTest() {
    char name[] = "/tmp/borealis-ingest-XXXXXX";
    root_ = mkdtemp(name);
    Reopen("store");
  }
  ~IngestTest() override {
    store_.reset();
    std::filesystem::remove_all(root_);
  }

  // Loses the memtables.
  void Reopen(const std::string& name) {
    store_.reset();
    Options options;
    options.directory = root_ + "/" + name;
    options.ingest_bytes_min = kLong;
    store_ = OpenRocksStore(options).value();
  }
  void Add(const Bytes& key, const Bytes& value, uint64_t version, uint32_t record = 0) {
    const Bytes& kept_key = bytes_.emplace_back(key);
    batch_.mutations.push_back({kept_key, bytes_.emplace_back(value), Version(version),
                                value.empty(), LargeRecord(record)});
  }
  void Apply(uint64_t version) {
    batch_.applied_index = store_->applied().index.Next();
    batch_.applied_version = Version(version);
    batch_.verdicts = {{batch_.applied_index, "verdict"}};
    const Status applied = store_->Apply(std::exchange(batch_, {}));
    ASSERT_TRUE(applied.ok()) << applied.ToString();
  }
  Bytes Get(const Bytes& key, uint64_t version) const {
    return store_->Get(key, Version(version)).value().value_or("none");
  }

  std::string root_;
  std::unique_ptr<Store> store_;
  std::deque<Bytes> bytes_;
  ApplyBatch batch_;
};

TEST_F(IngestTest, IsDurableTogetherWithAllThatCameBefore) {
  Add("a", "old", 1);
  Add("b", "deleted", 1);
  Apply(1);
  Add("z", Bytes(kLong, 'z'), 2);
  Add("a", "second", 2);
  Add("a", "third", 3);
  Add("b", "", 3);
  Apply(3);
  EXPECT_GT(store_->stats().ingested_bytes, kLong);
  Add("a", "lost", 4);
  Apply(4);
  Reopen("store");
  EXPECT_EQ(store_->applied().index, LogIndex(2));
  EXPECT_EQ(store_->applied().version, Version(3));
  EXPECT_EQ(Get("a", 1) + Get("a", 2) + Get("a", 3), "oldsecondthird");
  EXPECT_EQ(Get("b", 2) + Get("b", 3), "deletednone");
  EXPECT_EQ(store_->VerdictsBetween(LogIndex(1), LogIndex(9))->size(), 2u);
}

TEST_F(IngestTest, BesideManyCommitsOnlyAMuchLargerBatchIsIngested) {
  Add("a", Bytes(2 * kLong, 'a'), 1);
  Apply(20);
  EXPECT_EQ(store_->stats().ingested_bytes, 0u);
  Add("b", Bytes(3 * kLong, 'b'), 21);
  Apply(40);
  EXPECT_GT(store_->stats().ingested_bytes, 3 * kLong);
  EXPECT_EQ(Get("a", 40).size() + Get("b", 40).size(), 5 * kLong);
}

// A load that is tried again after it was aborted writes the same keys under the same stamp.
TEST_F(IngestTest, TheLastRowWithAKeyAndStampCounts) {
  Add("across", Bytes(kLong, '1'), 1, /*record=*/1);
  Apply(0);
  Add("within", "1", 1, 1);
  Add("across", Bytes(kLong, '2'), 1, 2);
  Add("within", "2", 1, 2);
  batch_.ended = {{LargeRecord(2), Version(1)}, {LargeRecord(1), Version()}};
  Apply(1);
  for (int life = 0; life < 2; ++life, Reopen("store")) {
    EXPECT_EQ(Get("across", 1), Bytes(kLong, '2'));
    EXPECT_EQ(Get("within", 1), "2");
    EXPECT_EQ(Get("within", 0), "none");
  }
}

TEST_F(IngestTest, FilesHaveChecksumsAndGoIntoCheckpoints) {
  Add("index-001", "before", 1);
  for (int i = 0; i < 600; ++i) Add("index-002" + std::to_string(i), Bytes(kLong, 'v'), 1);
  Add("index-003", "after", 1);
  Apply(1);
  const std::vector<CheckpointFile> files = store_->DataFiles().value();
  EXPECT_EQ(files.size(), 6u) << "the format, three of rows, verdicts and the state";
  for (const CheckpointFile& file : files) {
    std::ifstream in(root_ + "/store/" + file.name, std::ios::binary);
    EXPECT_EQ(Crc32c(Bytes(std::istreambuf_iterator<char>(in), {})), file.crc) << file.name;
  }
  EXPECT_EQ(store_->MakeCheckpoint(root_ + "/copy")->state, store_->applied());
  Reopen("copy");
  EXPECT_EQ(store_->Scan({"", "", false, Version(1), 1000, 1u << 30})->rows.size(), 602u);
}

// A crash between linking a file and removing its temporary name leaves both.
TEST_F(IngestTest, ALeftOverNameOfALiveTableIsNotOverwritten) {
  Add("a", Bytes(kLong, 'a'), 1);
  Apply(1);
  const std::string table = root_ + "/store/" + store_->DataFiles()->back().name;
  std::filesystem::create_hard_link(table, root_ + "/store/ingest-1");
  Reopen("store");
  EXPECT_EQ(std::filesystem::hard_link_count(table), 1u);
}

}  // namespace
}  // namespace borealis::mvcc
