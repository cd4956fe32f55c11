#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <future>

#include "common/env/thread.h"
#include "common/fault/faulty_disk.h"
#include "common/fault/faulty_network.h"
#include "common/testing/sim_net.h"

namespace borealis::fault {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Collects all that arrives on a stream.
struct Endpoint {
  void Take(std::unique_ptr<env::Stream> opened) {
    stream = std::move(opened);
    ReadMore();
  }
  void ReadMore() {
    stream->Read(buffer.data(), buffer.size(), [this](const Result<size_t>& n) {
      if (!n.ok() || *n == 0) return;
      received.append(buffer.data(), *n);
      ReadMore();
    });
  }
  std::unique_ptr<env::Stream> stream;
  std::array<char, 64> buffer = {};
  std::string received;
};

// Host a has the faulty network, and a connection to host b.
class LinkFaultTest : public ::testing::Test {
 protected:
  LinkFaultTest() {
    listener_ = *b_network_->Listen("b:1", [this](auto stream) {
      if (b_.stream == nullptr) b_.Take(std::move(stream));
    });
    faulty_.Connect("b:1", seconds(1), [this](auto stream) { a_.Take(std::move(*stream)); });
    loop_.RunFor(milliseconds(10));
  }
  void Impair(env::HostPort peer, bool cut, env::Duration delay) {
    faulty_.Add({{std::move(peer)}, cut, delay, loop_.clock().Monotonic() + seconds(5)});
  }

  testing::SimLoop loop_;
  testing::SimFabric fabric_{loop_.world(), 1};
  std::unique_ptr<env::Network> a_network_ = fabric_.MakeNetwork(loop_, "a");
  std::unique_ptr<env::Network> b_network_ = fabric_.MakeNetwork(loop_, "b");
  FaultyNetwork faulty_{*a_network_};
  std::unique_ptr<env::Listener> listener_;
  Endpoint a_, b_;
};

TEST_F(LinkFaultTest, ACutHoldsBothDirectionsAndLosesNothing) {
  Impair({"b", 0}, true, {});
  a_.stream->Write("one ");
  a_.stream->Write("two");
  b_.stream->Write("three");
  bool flushed = false;
  a_.stream->WhenPendingAtMost(0, [&](const Status& status) { flushed = status.ok(); });
  Status connected;
  faulty_.Connect("b:1", seconds(1), [&](auto stream) { connected = stream.status(); });
  loop_.RunFor(seconds(4));
  EXPECT_EQ(a_.received + b_.received, "");
  EXPECT_EQ(a_.stream->pending_write_bytes(), 7U);
  EXPECT_FALSE(flushed);
  EXPECT_EQ(connected.code(), Code::kDeadlineExceeded);
  loop_.RunFor(seconds(2));
  EXPECT_EQ(b_.received, "one two");
  EXPECT_EQ(a_.received, "three");
  EXPECT_TRUE(flushed);
}

TEST_F(LinkFaultTest, ASlowLinkKeepsTheOrderPastItsEnd) {
  Impair({"b", 1}, false, milliseconds(200));
  loop_.RunFor(milliseconds(4900));
  a_.stream->Write("late ");
  loop_.RunFor(milliseconds(150));
  a_.stream->Write("prompt");
  loop_.RunFor(milliseconds(40));
  EXPECT_EQ(b_.received, "");
  loop_.RunFor(milliseconds(20));
  EXPECT_EQ(b_.received, "late prompt");
}

TEST_F(LinkFaultTest, OtherPeersAreNotAffected) {
  Impair({"c", 0}, true, {});
  Impair({"b", 2}, true, {});
  a_.stream->Write("hello");
  loop_.RunFor(milliseconds(10));
  EXPECT_EQ(b_.received, "hello");
}

TEST_F(LinkFaultTest, AStreamMayBeDestroyedDuringACut) {
  Impair({"b", 0}, true, {});
  a_.stream->Write("never");
  b_.stream->Write("never");
  loop_.RunFor(seconds(1));
  a_.stream.reset();
  loop_.RunFor(seconds(10));
  EXPECT_EQ(a_.received + b_.received, "");
}

class DiskFaultTest : public ::testing::Test {
 protected:
  ~DiskFaultTest() override { EXPECT_TRUE(env::PosixFileSystem().Remove(path_).ok()); }

  FaultyDisk disk_{env::PosixFileSystem()};
  std::string path_ = ::testing::TempDir() + "faulty-disk-" + std::to_string(getpid());
  std::unique_ptr<env::File> file_ = *disk_.Open(path_, env::OpenMode::kCreate);
};

TEST_F(DiskFaultTest, FailsAsARealDiskWould) {
  disk_.Fill(seconds(60));
  EXPECT_EQ(file_->Write(0, "x").code(), Code::kResourceExhausted);
  EXPECT_EQ(*disk_.FreeBytes(path_), 0U);
  disk_.Fill({});
  EXPECT_TRUE(file_->Write(0, "x").ok());
  disk_.Fail(seconds(60));
  EXPECT_EQ(file_->Write(0, "x").code(), Code::kIoError);
  EXPECT_EQ(file_->Sync().code(), Code::kIoError);
}

TEST_F(DiskFaultTest, ADeferredFailureWaitsUntilItIsReleased) {
  std::shared_ptr<void> deferral = disk_.DeferFailures();
  EXPECT_TRUE(file_->Write(0, "x").ok());
  disk_.Fill(seconds(60));
  auto write = std::async(std::launch::async, [this] { return file_->Write(0, "x"); });
  EXPECT_EQ(write.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
  deferral.reset();
  EXPECT_EQ(write.get().code(), Code::kResourceExhausted);
}

TEST_F(DiskFaultTest, APowerLossKeepsOnlyWhatWasSynced) {
  ASSERT_TRUE(file_->Write(0, "kept").ok() && file_->Sync().ok());
  disk_.CutPower();
  EXPECT_TRUE(file_->Write(0, "dropped").ok());
  EXPECT_EQ(*env::PosixFileSystem().ReadFile(path_), "kept");
}

}  // namespace
}  // namespace borealis::fault
