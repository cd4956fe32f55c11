#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "toolkit/client/encoding.h"
#include "toolkit/client/tunnel.h"

namespace borealis::plugin {
namespace {

using namespace std::string_literals;

// Delivers its bytes in pieces and then ends. It takes a few bytes on every second write.
class ScriptedConnection final : public RawConnection {
 public:
  ScriptedConnection(std::string incoming, size_t piece, std::string* written = nullptr)
      : incoming_(std::move(incoming)), piece_(piece), written_(written) {}

  int descriptor() const override { return -1; }
  Result<size_t> Read(std::string* out) override {
    if (incoming_.empty()) return Unavailable("closed");
    const size_t size = std::min(piece_, incoming_.size());
    out->append(incoming_, 0, size);
    incoming_.erase(0, size);
    return size;
  }
  Result<size_t> Write(std::string_view data) override {
    if (refused_ == nullptr) {
      refused_ = data.data();
      return size_t{0};
    }
    EXPECT_TRUE(std::exchange(refused_, nullptr) == data.data()) << "the buffer has moved";
    written_->append(data.substr(0, piece_));
    return std::min(piece_, data.size());
  }

 private:
  std::string incoming_;
  const size_t piece_;
  std::string* const written_;
  const char* refused_ = nullptr;
};

const std::string kPortMessages = "\x82\x03\x00\x38\x15\x82\x03\x01\x38\x15"s;

// Returns the data, and how the tunnel ended.
std::pair<std::string, Status> Drain(const std::string& frames, size_t piece) {
  Tunnel tunnel(std::make_unique<ScriptedConnection>(frames, piece), kPortMessages);
  std::string data;
  Status status;
  while (status.ok() && !tunnel.ended()) status = tunnel.Receive(&data);
  return {data, status.ok() ? tunnel.Receive(&data) : status};
}

TEST(Tunnel, JoinsFramesHoweverTheyAreCut) {
  const std::string large(70'000, 'x');
  const std::string frames = "\x02\x00\x00\x02\x00\x61\x89\x01p\x80\x01\x62"s +  // with a ping
                             "\x82\x7f\0\0\0\0\0\x01\x11\x71\0"s + large + "\x88\x02\x03\xe8";
  for (const size_t piece : {7, 1000, 100'000}) {
    EXPECT_EQ(Drain(frames, piece), std::pair("ab" + large, Status::Ok())) << piece;
  }
}

TEST(Tunnel, ReportsAnErrorAfterTheDataBeforeIt) {
  const std::string frames = "\x82\x04\0bye\x82\x08\x01refused\x88\0"s;
  for (const size_t piece : {1, 100}) {
    EXPECT_EQ(Drain(frames, piece), std::pair("bye"s, Unavailable("refused")));
  }
}

TEST(Tunnel, RefusesMalformedFrames) {
  for (const std::string& frames : {"\x82\x7f\xff\xff\xff\xff\xff\xff\xff\xff"s, "\x82\x81mask\0"s,
                                    "\x89\x7e\x01\0"s, "\x82\x02\x07x"s}) {
    EXPECT_TRUE(Drain(frames, 100).second.message().starts_with("the API server sent"));
  }
}

TEST(Tunnel, KeepsARefusedBufferInPlace) {
  std::string written;
  Tunnel tunnel(std::make_unique<ScriptedConnection>("", 64, &written), "");
  for (int i = 0; i < 10; ++i) {
    tunnel.Send(std::string(200, 'x'));
    ASSERT_TRUE(tunnel.Flush().ok());
  }
  while (!tunnel.flushed()) ASSERT_TRUE(tunnel.Flush().ok());
  EXPECT_EQ(written.size(), 10U * (4 + 4 + 1 + 200));  // header, mask, channel, data
}

TEST(Encoding, ParsesTimesWithFractionAndOffset) {
  EXPECT_EQ(UnixNanoseconds("1970-01-02T00:00:00Z"), 86'400'000'000'000);
  EXPECT_EQ(UnixNanoseconds("1970-01-02T01:30:00.25+01:30"), 86'400'250'000'000);
  EXPECT_EQ(UnixNanoseconds("1970-01-01T23:00:00.0000000019-01:00"), 86'400'000'000'001);
  EXPECT_GT(UnixNanoseconds("9999-12-31T23:59:59Z"), UnixNanoseconds("2100-01-01T00:00:00Z"));
  for (const char* wrong :
       {"", "now", "2026-05-01", "2026-05-01T12:00:00", "2026-05-01T12:00:00."}) {
    EXPECT_EQ(UnixNanoseconds(wrong), 0) << wrong;
  }
}

}  // namespace
}  // namespace borealis::plugin
