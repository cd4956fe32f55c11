// The scrubber over a real log and a real store, with bits flipped in their files.
#include "storage-node/replica/scrubber.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "common/testing/sim_loop.h"
#include "storage-node/mvcc/rocks_store.h"
#include "storage-node/replica/saved_state.h"

namespace borealis::replica {
namespace {

constexpr env::Duration kWeek = std::chrono::hours(7 * 24);

class ScrubberTest : public ::testing::Test {
 protected:
  void SetUp() override {
    char name[] = "/tmp/borealis-scrub-XXXXXX";
    ASSERT_NE(mkdtemp(name), nullptr);
    dir_ = name;
    log::Options log;
    log.dir = dir_ + "/log";
    log.cluster_id = cluster_;
    log.member_id = MemberId(5);
    log.segment_bytes = 64 << 10;
    auto opened = log::Log::Open(&files_, &clock_, log);
    ASSERT_TRUE(opened.ok()) << opened.status().ToString();
    log_ = std::move(*opened);
    mvcc::Options store;
    store.directory = dir_ + "/store";
    store.cluster = cluster_;
    store.write_buffer_bytes = 1 << 20;
    auto made = mvcc::OpenRocksStore(store);
    ASSERT_TRUE(made.ok()) << made.status().ToString();
    store_ = std::move(*made);
    for (int i = 0; i < 10; ++i) Write(50, /*flush=*/i % 4 == 0);
    const SavedState saved(&files_, dir_, log_.get(), store_.get(), {.bucket_bits = 4},
                           apply::kLevelMax);
    apply::StateMachine machine({.bucket_bits = 4}, /*recording=*/true);
    ASSERT_TRUE(saved.Write(machine.Save()).ok());
  }
  void TearDown() override {
    scrubber_.reset();
    store_.reset();
    log_.reset();
    std::filesystem::remove_all(dir_);
  }

  // That many entries of 1 KiB, to log and store. A flush makes another table or two.
  void Write(uint64_t entries, bool flush = true) {
    log::Batch batch;
    for (uint64_t i = 0; i < entries; ++i) {
      const LogIndex index = log_->LastIndex().Plus(i + 1);
      const Bytes value = std::to_string(index.value()) + std::string(1000, 'x');
      batch.entries.push_back({Term(1), index, raft::EntryType::kData, raft::Payload(value)});
      const Version version(index.value());
      const Bytes key = "key" + std::to_string(index.value() % 97);
      mvcc::ApplyBatch apply;
      apply.mutations = {{key, value, version, false}};
      apply.applied_index = index;
      apply.applied_version = version;
      ASSERT_TRUE(store_->Apply(apply).ok());
    }
    ASSERT_TRUE(log_->WriteBatch(batch).ok());
    if (flush) {
      ASSERT_TRUE(store_->Flush().ok());
    }
  }

  // As a start of the member does. `interval`: 0 for passes that are asked for only.
  void Open(env::Duration interval = env::Duration(0)) {
    scrubber_.reset();
    Scrubber::Options options;
    options.id = MemberId(5);
    options.data_dir = dir_;
    options.files = &files_;
    options.clock = &clock_;
    options.log = log_.get();
    options.store = store_.get();
    options.metrics = &metrics_;
    options.logger = obs::Logger(&sink_, "test");
    options.bytes_per_second = 1 << 20;
    options.interval = interval;
    options.open = [this](const std::string& path) {
      return files_.Open(path, env::OpenMode::kRead);
    };
    options.on_store_damaged = [this](const Status& why) { store_damage_.push_back(why); };
    scrubber_ = std::make_unique<Scrubber>(std::move(options));
  }
  // Steps until the pass is through; between any two of them `meanwhile`. What it took.
  env::Duration Finish(uint64_t pass, const std::function<void()>& meanwhile = nullptr) {
    const env::MonotonicTime start = clock_.Monotonic();
    for (int steps = 0; scrubber_->status().progress.finished_pass < pass; ++steps) {
      EXPECT_LT(steps, 10000) << "it has no end";
      if (steps >= 10000 || !store_damage_.empty()) break;
      clock_.Advance(scrubber_->Step());
      if (meanwhile) meanwhile();
    }
    return clock_.Monotonic() - start;
  }

  void Flip(const std::string& path, uint64_t offset) {
    auto file = files_.Open(path, env::OpenMode::kReadWrite);
    ASSERT_TRUE(file.ok());
    Bytes byte = *(*file)->ReadExactly(offset, 1);
    byte[0] = static_cast<char>(byte[0] ^ 16);
    ASSERT_TRUE((*file)->Write(offset, byte).ok());
  }
  uint64_t BytesOfSegments() const {
    uint64_t bytes = 0;
    for (const auto& segment : log_->SealedSegments()) bytes += segment.file_bytes;
    return bytes;
  }
  uint64_t BytesOfTables() const {
    uint64_t bytes = 0;
    const auto tables = store_->DataFiles();
    for (const mvcc::CheckpointFile& table : *tables) bytes += table.bytes;
    return bytes;
  }

  const ClusterId cluster_ = *ClusterId::Parse("00112233-4455-4677-8899-aabbccddeeff");
  env::FileSystem& files_ = env::PosixFileSystem();
  testing::ManualClock clock_;
  obs::Registry metrics_;
  obs::LogSink sink_;
  std::string dir_;
  std::unique_ptr<log::Log> log_;
  std::unique_ptr<mvcc::Store> store_;
  std::unique_ptr<Scrubber> scrubber_;
  std::vector<Status> store_damage_;
};

TEST_F(ScrubberTest, ReadsEverythingAtItsRate) {
  Open();
  EXPECT_EQ(scrubber_->Request(), 1u);
  const env::Duration took = Finish(1);
  const ScrubStatus status = scrubber_->status();
  EXPECT_EQ(status.log_damage, "");
  EXPECT_TRUE(store_damage_.empty());
  // Of each segment what is written, most of it.
  const uint64_t least = BytesOfTables() + BytesOfSegments() * 3 / 4;
  EXPECT_GT(BytesOfSegments(), 6u * (64 << 10));
  EXPECT_GE(status.progress.bytes, least);
  EXPECT_GE(took.count(), static_cast<int64_t>(least * 1'000'000 / (1 << 20)));
  EXPECT_EQ(status.bytes_left, 0u);
}

TEST_F(ScrubberTest, FindsAFlippedBitInATable) {
  const mvcc::CheckpointFile table = store_->DataFiles()->back();
  Flip(dir_ + "/store/" + table.name, table.bytes / 2);
  Open();
  scrubber_->Request();
  Finish(1);
  ASSERT_EQ(store_damage_.size(), 1u);
  EXPECT_EQ(store_damage_[0].code(), Code::kCorruption);
  EXPECT_NE(store_damage_[0].message().find(table.name), std::string::npos);
  // The next start has another store, and the pass goes on with that.
  store_damage_.clear();
  Flip(dir_ + "/store/" + table.name, table.bytes / 2);
  Open();
  EXPECT_EQ(scrubber_->status().progress.repaired_pass, 1u);
  Finish(1);
  EXPECT_TRUE(store_damage_.empty());
  EXPECT_GE(scrubber_->status().progress.bytes, BytesOfTables());
}

TEST_F(ScrubberTest, FindsAFlippedBitInTheSavedState) {
  Flip(dir_ + "/state", 100);
  Open();
  scrubber_->Request();
  Finish(1);
  ASSERT_EQ(store_damage_.size(), 1u);
  EXPECT_NE(store_damage_[0].message().find(dir_ + "/state"), std::string::npos);
}

// The member goes on, and says so until the log does not hold the damaged part any more.
TEST_F(ScrubberTest, FindsAFlippedBitInTheLog) {
  const log::SealedSegment segment = log_->SealedSegments()[2];
  Flip(segment.path, segment.file_bytes / 2);
  Open();
  scrubber_->Request();
  Finish(1);
  EXPECT_TRUE(store_damage_.empty());
  EXPECT_NE(scrubber_->status().log_damage.find(segment.path + " at offset"), std::string::npos)
      << scrubber_->status().log_damage;
  EXPECT_NE(metrics_.Expose().find("borealis_storage_log_damaged 1"), std::string::npos);
  while (log_->SealedSegments().front().sequence <= segment.sequence) {
    ASSERT_TRUE(log_->TrimPrefix(log_->FirstSegmentEnd()).ok());
  }
  EXPECT_EQ(scrubber_->status().log_damage, "");
}

// Segments are recycled and tables compacted away while it reads: none of that is damage.
TEST_F(ScrubberTest, WhatGoesMeanwhileIsNotDamaged) {
  Open();
  scrubber_->Request();
  Finish(1, [this] {
    Write(50);
    ASSERT_TRUE(log_->TrimPrefix(log_->FirstSegmentEnd()).ok());
    ASSERT_TRUE(store_->Compact().ok());
  });
  EXPECT_TRUE(store_damage_.empty());
  EXPECT_EQ(scrubber_->status().log_damage, "");
  EXPECT_EQ(metrics_.Expose().find("damaged_files_total{part=\"log\"} 1"), std::string::npos);
}

TEST_F(ScrubberTest, ARestartGoesOnWhereItWas) {
  Open();
  scrubber_->Request();
  // The progress is saved every ten seconds.
  while (scrubber_->status().progress.table == 0) clock_.Advance(scrubber_->Step());
  clock_.Advance(std::chrono::seconds(11));
  const uint64_t table = scrubber_->status().progress.table;
  while (scrubber_->status().progress.table == table) clock_.Advance(scrubber_->Step());
  const ScrubProgress before = scrubber_->status().progress;
  Open();
  EXPECT_EQ(scrubber_->status().progress, before);
  Finish(1);
  const ScrubProgress after = scrubber_->status().progress;
  EXPECT_EQ(after.finished_pass, 1u);
  EXPECT_LT(after.bytes - before.bytes, BytesOfTables() + 4096) << "the log was read twice";
}

TEST_F(ScrubberTest, OnceAWeekByItself) {
  Open(kWeek);
  EXPECT_GE(scrubber_->Step(), std::chrono::seconds(1)) << "member 5 begins after a week";
  EXPECT_EQ(scrubber_->status().progress.pass, 0u);
  clock_.Advance(kWeek / 2);
  Open(kWeek);  // a restart does not put it off
  clock_.Advance(kWeek / 2);
  Finish(1);
  EXPECT_EQ(scrubber_->status().progress.pass, 1u);
  clock_.Advance(kWeek / 2);
  (void)scrubber_->Step();
  EXPECT_EQ(scrubber_->status().progress.pass, 1u);
  clock_.Advance(kWeek / 2);
  (void)scrubber_->Step();
  EXPECT_EQ(scrubber_->status().progress.pass, 2u);
}

// Who asks wants to know of damage as of now.
TEST_F(ScrubberTest, ARequestBeginsAnew) {
  Open();
  EXPECT_EQ(scrubber_->Request(), 1u);
  while (scrubber_->status().progress.table == 0) clock_.Advance(scrubber_->Step());
  const log::SealedSegment segment = log_->SealedSegments().front();
  Flip(segment.path, segment.file_bytes / 3);
  EXPECT_EQ(scrubber_->Request(), 2u);
  Finish(2);
  EXPECT_NE(scrubber_->status().log_damage, "");
}

TEST(ScrubProgressTest, BytesOfTheFirstVersion) {
  ScrubProgress progress;
  progress.pass = 3;
  progress.finished_pass = 2;
  progress.repaired_pass = 1;
  progress.began = env::WallTime(env::Duration(4));
  progress.finished = env::WallTime(env::Duration(5));
  progress.segment = 6;
  progress.table = 7;
  progress.bytes = 8;
  const Bytes bytes = EncodeScrubProgress(progress);
  EXPECT_EQ(ToHex(bytes).substr(0, 130),
            "01"
            "0300000000000000020000000000000001000000000000000400000000000000"
            "0500000000000000060000000000000007000000000000000800000000000000");
  EXPECT_EQ(DecodeScrubProgress(bytes), progress);
  for (size_t i = 0; i < bytes.size() * 8; ++i) {
    Bytes damaged = bytes;
    damaged[i / 8] = static_cast<char>(damaged[i / 8] ^ (1 << (i % 8)));
    EXPECT_FALSE(DecodeScrubProgress(damaged)) << "bit " << i;
  }
  EXPECT_FALSE(DecodeScrubProgress(""));
  EXPECT_FALSE(DecodeScrubProgress(bytes + "x"));
}

}  // namespace
}  // namespace borealis::replica
