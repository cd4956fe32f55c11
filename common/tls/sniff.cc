#include "common/tls/sniff.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace borealis::tls {
namespace {

// A handshake record of TLS 1.x. No frame begins like this: a hello is shorter than 0x0316 bytes.
constexpr std::array<char, 2> kHandshakeStart = {0x16, 0x03};

// Yields `prefix`, then the rest of the stream below.
class PrefixedStream final : public env::Stream {
 public:
  PrefixedStream(std::unique_ptr<env::Stream> below, std::string prefix)
      : below_(std::move(below)), prefix_(std::move(prefix)) {}

  void Read(char* out, size_t n, env::UniqueFunction<void(Result<size_t>)> done) override {
    if (prefix_.empty()) return below_->Read(out, n, std::move(done));
    const size_t taken = prefix_.copy(out, n);
    prefix_.erase(0, taken);
    loop().Post([alive = std::weak_ptr(alive_), taken, done = std::move(done)]() mutable {
      if (!alive.expired()) done(taken);
    });
  }

  env::Loop& loop() override { return below_->loop(); }
  void CancelRead() override { below_->CancelRead(); }
  void Write(Bytes data) override { below_->Write(std::move(data)); }
  void WriteMany(std::vector<Bytes> parts) override { below_->WriteMany(std::move(parts)); }
  size_t pending_write_bytes() const override { return below_->pending_write_bytes(); }
  void WhenPendingAtMost(size_t limit, env::UniqueFunction<void(Status)> done) override {
    below_->WhenPendingAtMost(limit, std::move(done));
  }
  void SetPeerTimeout(env::Duration timeout) override { below_->SetPeerTimeout(timeout); }
  void SetOnClose(env::UniqueFunction<void(Status)> f) override {
    below_->SetOnClose(std::move(f));
  }
  void Close() override { below_->Close(); }
  void CloseAfterFlush(env::Duration timeout) override { below_->CloseAfterFlush(timeout); }
  bool closed() const override { return below_->closed(); }
  const std::string& peer_address() const override { return below_->peer_address(); }
  const std::string& local_address() const override { return below_->local_address(); }

 private:
  const std::unique_ptr<env::Stream> below_;
  std::string prefix_;
  // A destroyed stream calls nothing back.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

// Owned by its timer.
class Sniffer : public std::enable_shared_from_this<Sniffer> {
 public:
  Sniffer(std::unique_ptr<env::Stream> stream, OnSniffed done)
      : stream_(std::move(stream)), done_(std::move(done)) {}

  void Start(env::Duration timeout) {
    timer_ = stream_->loop().RunAfter(timeout, [self = shared_from_this()] {
      self->stream_.reset();
      self->done_(nullptr, false);
    });
    ReadMore();
  }

 private:
  void ReadMore() {
    stream_->Read(start_.data() + size_, start_.size() - size_,
                  [weak = weak_from_this()](Result<size_t> read) {
                    if (const auto self = weak.lock()) self->OnRead(read.ok() ? *read : 0);
                  });
  }

  void OnRead(size_t bytes) {
    size_ += bytes;
    if (bytes > 0 && size_ < start_.size()) return ReadMore();
    stream_->loop().Cancel(timer_);
    if (bytes == 0) return done_(nullptr, false);
    done_(std::make_unique<PrefixedStream>(std::move(stream_), std::string(start_.data(), size_)),
          start_ == kHandshakeStart);
  }

  std::array<char, 2> start_{};
  size_t size_ = 0;
  std::unique_ptr<env::Stream> stream_;
  OnSniffed done_;
  env::TimerId timer_ = env::TimerId::kNone;
};

}  // namespace

void Sniff(std::unique_ptr<env::Stream> stream, env::Duration timeout, OnSniffed done) {
  std::make_shared<Sniffer>(std::move(stream), std::move(done))->Start(timeout);
}

}  // namespace borealis::tls
