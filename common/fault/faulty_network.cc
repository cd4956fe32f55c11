#include "common/fault/faulty_network.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <string_view>
#include <utility>

#include "common/base/check.h"

namespace borealis::fault {
namespace {

using LinkFaults = std::shared_ptr<const std::vector<LinkFault>>;

// The effect of all faults on one connection at one moment.
struct LinkState {
  env::Duration cut_for{};
  env::Duration delay{};
};

env::HostPort PeerOf(const env::Stream& stream) {
  Result<env::HostPort> peer = env::ParseHostPort(stream.peer_address());
  if (!peer.ok()) return {};
  // A listener for both protocols reports IPv4 peers as mapped addresses.
  constexpr std::string_view kMapped = "::ffff:";
  if (peer->host.starts_with(kMapped)) peer->host.erase(0, kMapped.size());
  return *peer;
}

LinkState StateOf(const std::vector<LinkFault>& faults, const env::HostPort& peer,
                  env::MonotonicTime now) {
  LinkState state;
  const auto matches = [&peer](const env::HostPort& chosen) {
    return chosen.host == peer.host && (chosen.port == 0 || chosen.port == peer.port);
  };
  for (const LinkFault& fault : faults) {
    if (now >= fault.until || std::none_of(fault.peers.begin(), fault.peers.end(), matches))
      continue;
    if (fault.cut) state.cut_for = std::max<env::Duration>(state.cut_for, fault.until - now);
    state.delay += fault.delay;
  }
  return state;
}

class FaultyStream : public env::Stream {
 public:
  FaultyStream(std::unique_ptr<env::Stream> below, LinkFaults faults)
      : below_(std::move(below)), faults_(std::move(faults)), peer_(PeerOf(*below_)) {}
  ~FaultyStream() override {
    for (const env::TimerId timer : {read_timer_, write_timer_}) {
      if (timer != env::TimerId::kNone) below_->loop().Cancel(timer);
    }
  }

  env::Loop& loop() override { return below_->loop(); }

  void Read(char* out, size_t n, env::UniqueFunction<void(Result<size_t>)> done) override {
    on_read_ = std::move(done);
    read_cancelled_ = false;
    below_->Read(out, n, [this, alive = std::weak_ptr(alive_)](Result<size_t> result) {
      if (alive.expired()) return;
      held_read_.emplace(std::move(result));
      DeliverRead();
    });
  }
  void CancelRead() override {
    below_->CancelRead();
    ReleaseRead();
  }

  void Write(Bytes data) override {
    if (faults_->empty() && held_.empty()) return below_->Write(std::move(data));
    std::vector<Bytes> parts;
    parts.push_back(std::move(data));
    WriteMany(std::move(parts));
  }
  void WriteMany(std::vector<Bytes> parts) override {
    if (closed()) return;
    const LinkState link = State();
    if (held_.empty() && link.cut_for + link.delay == env::Duration(0)) {
      return below_->WriteMany(std::move(parts));
    }
    for (const Bytes& part : parts) held_bytes_ += part.size();
    held_.push_back({Now() + link.delay, std::move(parts)});
    if (held_.size() == 1) SendWhenDue();
  }
  size_t pending_write_bytes() const override {
    return held_bytes_ + below_->pending_write_bytes();
  }
  void WhenPendingAtMost(size_t limit, env::UniqueFunction<void(Status)> done) override {
    flush_limit_ = limit;
    on_flushed_ = std::move(done);
    PassOnFlush();
  }

  void SetPeerTimeout(env::Duration timeout) override { below_->SetPeerTimeout(timeout); }
  void SetOnClose(env::UniqueFunction<void(Status)> on_close) override {
    below_->SetOnClose(std::move(on_close));
  }
  void Close() override {
    below_->Close();
    DropHeld();
  }
  void CloseAfterFlush(env::Duration timeout) override {
    if (State().cut_for == env::Duration(0)) {
      for (HeldWrite& write : held_) below_->WriteMany(std::move(write.parts));
    }
    below_->CloseAfterFlush(timeout);
    DropHeld();
  }
  bool closed() const override { return below_->closed(); }
  const std::string& peer_address() const override { return below_->peer_address(); }
  const std::string& local_address() const override { return below_->local_address(); }

 private:
  struct HeldWrite {
    env::MonotonicTime due;
    std::vector<Bytes> parts;
  };

  env::MonotonicTime Now() const { return below_->loop().clock().Monotonic(); }
  LinkState State() const {
    return faults_->empty() ? LinkState() : StateOf(*faults_, peer_, Now());
  }

  void DeliverRead() {
    const env::Duration cut_for = State().cut_for;
    if (cut_for > env::Duration(0) && !read_cancelled_) {
      read_timer_ = loop().RunAfter(cut_for, [this] { DeliverRead(); });
      return;
    }
    auto done = std::move(on_read_);
    done(*std::exchange(held_read_, std::nullopt));  // This may destroy the stream.
  }

  // Ends a read without waiting for the cut. Its bytes are in the caller's buffer already.
  void ReleaseRead() {
    read_cancelled_ = true;
    if (loop().Cancel(read_timer_)) read_timer_ = loop().RunAfter({}, [this] { DeliverRead(); });
  }

  void SendWhenDue() {
    while (!held_.empty()) {
      const auto wait = std::max<env::Duration>(State().cut_for, held_.front().due - Now());
      if (wait > env::Duration(0)) {
        write_timer_ = loop().RunAfter(wait, [this] { SendWhenDue(); });
        break;
      }
      for (const Bytes& part : held_.front().parts) held_bytes_ -= part.size();
      below_->WriteMany(std::move(held_.front().parts));
      held_.pop_front();
    }
    PassOnFlush();
  }

  void PassOnFlush() {
    if (!on_flushed_ || held_bytes_ > flush_limit_) return;
    below_->WhenPendingAtMost(flush_limit_ - held_bytes_, std::exchange(on_flushed_, nullptr));
  }

  void DropHeld() {
    loop().Cancel(write_timer_);
    held_.clear();
    held_bytes_ = 0;
    PassOnFlush();
    ReleaseRead();
  }

  const std::unique_ptr<env::Stream> below_;
  const LinkFaults faults_;
  const env::HostPort peer_;
  // After CloseAfterFlush the stream below may still end a read when this one is gone.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);

  env::UniqueFunction<void(Result<size_t>)> on_read_;
  std::optional<Result<size_t>> held_read_;
  bool read_cancelled_ = false;
  env::TimerId read_timer_ = env::TimerId::kNone;

  std::deque<HeldWrite> held_;  // While it is not empty, write_timer_ runs.
  size_t held_bytes_ = 0;
  env::TimerId write_timer_ = env::TimerId::kNone;
  size_t flush_limit_ = 0;
  env::UniqueFunction<void(Status)> on_flushed_;
};

}  // namespace

FaultyNetwork::FaultyNetwork(env::Network& below)
    : below_(below), faults_(std::make_shared<std::vector<LinkFault>>()) {}

void FaultyNetwork::Add(LinkFault fault) {
  const env::MonotonicTime now = loop().clock().Monotonic();
  std::erase_if(*faults_, [now](const LinkFault& old) { return old.until <= now; });
  faults_->push_back(std::move(fault));
}

Result<std::unique_ptr<env::Listener>> FaultyNetwork::Listen(const std::string& address,
                                                             OnAccept on_accept,
                                                             env::ListenOptions options) {
  BOREALIS_CHECK(options.loops.empty());
  return below_.Listen(
      address,
      [faults = faults_, on_accept = std::move(on_accept)](std::unique_ptr<env::Stream> stream) {
        on_accept(std::make_unique<FaultyStream>(std::move(stream), faults));
      },
      std::move(options));
}

// Only the connection tells which address a name stands for, so it is made and then dropped.
void FaultyNetwork::Connect(const std::string& address, env::Duration timeout, OnConnect done) {
  const env::MonotonicTime deadline = loop().clock().Monotonic() + timeout;
  auto connected = [loop = &loop(), faults = faults_, address, deadline,
                    done = std::move(done)](Result<std::unique_ptr<env::Stream>> stream) mutable {
    if (!stream.ok()) return done(std::move(stream));
    const env::MonotonicTime now = loop->clock().Monotonic();
    const env::Duration cut_for = StateOf(*faults, PeerOf(**stream), now).cut_for;
    if (cut_for == env::Duration(0)) {
      return done(std::unique_ptr<env::Stream>(
          std::make_unique<FaultyStream>(std::move(*stream), std::move(faults))));
    }
    loop->RunAfter(std::clamp<env::Duration>(deadline - now, {}, cut_for),
                   [address, done = std::move(done)]() mutable {
                     done(DeadlineExceeded("connect to " + address + ": timed out"));
                   });
  };
  below_.Connect(address, timeout, std::move(connected));
}

}  // namespace borealis::fault
