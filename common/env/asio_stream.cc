#include "common/env/asio_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "common/base/check.h"
#include "common/env/asio_loop.h"
#include "common/env/loop_lock.h"

namespace borealis::env {
namespace {

constexpr size_t kPartsPerCall = 64;
constexpr int kKeepAliveIdleSeconds = 5;
constexpr int kKeepAliveIntervalSeconds = 2;
constexpr int kKeepAliveProbes = 3;

std::string EndpointText(const asio::ip::tcp::endpoint& endpoint) {
  asio::ip::address address = endpoint.address();
  std::string host = address.to_string();
  if (address.is_v6()) {
    host = address.to_v6().is_v4_mapped()
               ? asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()).to_string()
               : "[" + host + "]";
  }
  return host + ":" + std::to_string(endpoint.port());
}

// Options are for speed and liveness: a socket that refuses one still works, and a broken one shows
// at its first read.
void SetUserTimeout(int fd, Duration timeout) {
  const int ms = static_cast<int>(timeout.count() / 1000);
  (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof(ms));
}

void SetSocketOptions(int fd, Duration peer_timeout) {
  auto set = [fd](int level, int name, int value) {
    (void)setsockopt(fd, level, name, &value, sizeof(value));
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kKeepAliveIdleSeconds);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kKeepAliveIntervalSeconds);
  set(IPPROTO_TCP, TCP_KEEPCNT, kKeepAliveProbes);
  if (peer_timeout > Duration(0)) SetUserTimeout(fd, peer_timeout);
}

size_t BytesOfParts(std::span<const iovec> parts) {
  size_t bytes = 0;
  for (const iovec& part : parts) bytes += part.iov_len;
  return bytes;
}

ssize_t SendParts(int fd, std::span<iovec> parts) {
  msghdr message{};
  message.msg_iov = parts.data();
  message.msg_iovlen = parts.size();
  return sendmsg(fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

class AsioStream : public Stream {
 public:
  explicit AsioStream(std::shared_ptr<AsioStreamCore> core) : core_(std::move(core)) {}
  ~AsioStream() override { core_->Close(/*silent=*/true); }

  Loop& loop() override { return core_->loop(); }
  void Read(char* out, size_t n, UniqueFunction<void(Result<size_t>)> done) override {
    core_->Read(out, n, std::move(done));
  }
  void CancelRead() override { core_->CancelRead(); }
  void Write(Bytes data) override { core_->Write(std::move(data)); }
  void WriteMany(std::vector<Bytes> parts) override { core_->WriteMany(std::move(parts)); }
  size_t pending_write_bytes() const override { return core_->pending(); }
  void WhenPendingAtMost(size_t limit, UniqueFunction<void(Status)> done) override {
    core_->WhenPendingAtMost(limit, std::move(done));
  }
  void SetPeerTimeout(Duration timeout) override { core_->SetPeerTimeout(timeout); }
  void SetOnClose(UniqueFunction<void(Status)> f) override { core_->SetOnClose(std::move(f)); }
  void Close() override { core_->Close(/*silent=*/false); }
  void CloseAfterFlush(Duration timeout) override { core_->CloseAfterFlush(timeout); }
  bool closed() const override { return core_->closed(); }
  const std::string& peer_address() const override { return core_->peer_address(); }
  const std::string& local_address() const override { return core_->local_address(); }

 private:
  const std::shared_ptr<AsioStreamCore> core_;
};

}  // namespace

AsioStreamCore::AsioStreamCore(AsioLoop& loop, asio::ip::tcp::socket socket, Duration peer_timeout)
    : loop_(loop), socket_(std::move(socket)) {
  asio::error_code error;
  peer_address_ = EndpointText(socket_.remote_endpoint(error));
  local_address_ = EndpointText(socket_.local_endpoint(error));
  socket_.non_blocking(true, error);
  SetSocketOptions(socket_.native_handle(), peer_timeout);
}

void AsioStreamCore::SetPeerTimeout(Duration timeout) {
  if (state_ == State::kOpen) SetUserTimeout(socket_.native_handle(), timeout);
}

// The kernel sends no keep-alive while sent bytes are not acknowledged, and repeats those for a
// quarter of an hour. Silence alone tells nothing: a reader that takes nothing for long is asked
// ever more rarely, but answers each time. So two questions must have gone without an answer.
void AsioStreamCore::WatchSilence(Duration silence_max) {
  silence_timer_ = loop_.RunAfter(silence_max / 3, [self = shared_from_this(), silence_max] {
    self->silence_timer_ = TimerId::kNone;
    if (self->state_ != State::kOpen) return;
    if (self->HasVanished(silence_max)) {
      return self->Break(Unavailable(self->peer_address_ + " does not answer any more"));
    }
    self->WatchSilence(silence_max);
  });
}

bool AsioStreamCore::HasVanished(Duration silence_max) {
  constexpr int64_t kRoundTripMs = 100;
  tcp_info info{};
  socklen_t size = sizeof(info);
  if (getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return false;
  // In ms ago. While much comes in, the kernel does not note each acknowledgement.
  const int64_t heard = std::min(info.tcpi_last_ack_recv, info.tcpi_last_data_recv);
  const int64_t sent = info.tcpi_last_data_sent;
  const int64_t now = loop_.clock().Monotonic().time_since_epoch().count() / 1000;
  const bool sent_in_vain = info.tcpi_unacked > 0 && sent + kRoundTripMs < heard;
  const bool probed_in_vain = info.tcpi_probes >= 2;
  if (!sent_in_vain && !probed_in_vain) {
    unanswered_ = 0;
    return false;
  }
  const int64_t asked = probed_in_vain ? now : now - sent;
  if (asked > now - kRoundTripMs && !probed_in_vain) return false;  // it may be on its way
  if (unanswered_ == 0) first_unanswered_ms_ = asked;
  if (unanswered_ == 0 || asked > last_unanswered_ms_ + kRoundTripMs) ++unanswered_;
  last_unanswered_ms_ = asked;
  return unanswered_ >= 2 && now - first_unanswered_ms_ >= silence_max.count() / 1000;
}

void AsioStreamCore::Read(char* out, size_t n, UniqueFunction<void(Result<size_t>)> done) {
  BOREALIS_CHECK(loop_.InLoopThread());
  BOREALIS_CHECK(!reading_ && !read_done_ && n > 0);
  if (state_ != State::kOpen) {
    loop_.Post([done = std::move(done)]() mutable { done(Cancelled("stream closed")); });
    return;
  }
  reading_ = true;
  read_done_ = std::move(done);
  if (!InLoopGroup()) return StartRead({out, n});
  deferred_read_.SetBuffer({out, n});
  GroupMember::Current()->SendLater({shared_from_this(), &deferred_read_});
}

bool AsioStreamCore::DeferredRead::SetBuffer(std::span<char> buffer) {
  const std::lock_guard lock(mu_);
  return !std::exchange(buffer_, buffer).empty();
}

void AsioStreamCore::DeferredRead::Transmit() {
  const std::lock_guard lock(mu_);
  if (!buffer_.empty()) core_->StartRead(std::exchange(buffer_, {}));
}

void AsioStreamCore::StartRead(std::span<char> buffer) {
  socket_.async_read_some(
      asio::buffer(buffer.data(), buffer.size()),
      loop_.impl().Handler([self = shared_from_this()](const asio::error_code& error, size_t got) {
        self->FinishRead(error, got);
      }));
}

void AsioStreamCore::FinishRead(const asio::error_code& error, size_t n) {
  reading_ = false;
  if (state_ == State::kLingering) return Linger();
  if (!read_done_) return;  // destroyed, or told already
  UniqueFunction<void(Result<size_t>)> done = std::move(read_done_);
  if (!error) return done(n);
  if (error == asio::error::eof) return done(size_t{0});
  if (error == asio::error::operation_aborted) return done(Cancelled("read cancelled"));
  Status status = Unavailable("read from " + peer_address_ + ": " + error.message());
  auto self = shared_from_this();
  Break(status);
  done(status);
}

// The reactor fills the buffer under a lock that cancel() takes too: after cancel() it
// either has the bytes already, and then tells them, or never will. cancel() also ends the wait for
// writability; its handler starts that anew.
void AsioStreamCore::CancelRead() {
  if (!reading_) return;
  deferred_read_.Transmit();
  asio::error_code ignored;
  socket_.cancel(ignored);
}

void AsioStreamCore::Enqueue(Bytes data) {
  if (data.empty()) return;
  pending_ += data.size();
  queue_.push_back(std::move(data));
}

void AsioStreamCore::Write(Bytes data) {
  BOREALIS_CHECK(loop_.InLoopThread());
  if (state_ != State::kOpen) return;
  Enqueue(std::move(data));
  StartSending();
}

void AsioStreamCore::WriteMany(std::vector<Bytes> parts) {
  BOREALIS_CHECK(loop_.InLoopThread());
  if (state_ != State::kOpen) return;
  for (Bytes& part : parts) Enqueue(std::move(part));
  StartSending();
}

void AsioStreamCore::StartSending() {
  if (waiting_writable_ || send_deferred_) return;
  if (!InLoopGroup()) return Flush();
  send_deferred_ = true;
  GroupMember::Current()->SendLater(shared_from_this());
}

std::span<iovec> AsioStreamCore::Gather(std::span<iovec> parts) {
  size_t count = 0;
  size_t skip = head_sent_;
  for (auto it = queue_.begin(); it != queue_.end() && count < parts.size(); ++it) {
    parts[count++] = {it->data() + skip, it->size() - skip};
    skip = 0;
  }
  return parts.first(count);
}

void AsioStreamCore::PrepareSend() {
  outgoing_.parts.resize(std::min(queue_.size(), kPartsPerCall));
  Gather(outgoing_.parts);
}

void AsioStreamCore::Transmit() {
  const std::lock_guard lock(outgoing_.mu);
  if (outgoing_.parts.empty()) return;
  const ssize_t sent = SendParts(socket_.native_handle(), outgoing_.parts);
  outgoing_.sent = static_cast<size_t>(std::max<ssize_t>(sent, 0));
}

bool AsioStreamCore::EndDeferredSend() {
  const std::lock_guard lock(outgoing_.mu);
  const bool complete = outgoing_.sent == BytesOfParts(outgoing_.parts);
  outgoing_.parts.clear();
  Consume(std::exchange(outgoing_.sent, 0));
  return complete;
}

// After a short send or an error, Flush() finds out which it was.
void AsioStreamCore::FinishSend() {
  send_deferred_ = false;
  if (state_ == State::kClosed) return;
  if (!EndDeferredSend()) {
    Flush();
  } else if (pending_ > 0) {
    StartSending();
  }
  Linger();
}

void AsioStreamCore::Flush() {
  while (pending_ > 0) {
    iovec buffer[kPartsPerCall];
    const std::span<iovec> parts = Gather(buffer);
    const size_t total = BytesOfParts(parts);
    const ssize_t sent = SendParts(socket_.native_handle(), parts);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) return WaitWritable();
    if (sent < 0) {
      return Break(
          Unavailable("write to " + peer_address_ + ": " + std::generic_category().message(errno)));
    }
    Consume(static_cast<size_t>(sent));
    if (static_cast<size_t>(sent) < total) return WaitWritable();  // full: no need to be told so
  }
}

void AsioStreamCore::WaitWritable() {
  deferred_read_.Transmit();  // so that no other thread is inside the socket object
  waiting_writable_ = true;
  socket_.async_wait(
      asio::ip::tcp::socket::wait_write,
      loop_.impl().Handler([self = shared_from_this()](const asio::error_code& error) {
        self->waiting_writable_ = false;
        if (self->state_ == State::kClosed) return;
        self->Flush();
        if (self->state_ == State::kLingering) self->Linger();
      }));
  CheckPendingWaiter();
}

void AsioStreamCore::Consume(size_t bytes) {
  pending_ -= bytes;
  while (bytes > 0) {
    size_t left = queue_.front().size() - head_sent_;
    if (bytes < left) {
      head_sent_ += bytes;
      break;
    }
    bytes -= left;
    head_sent_ = 0;
    queue_.pop_front();
  }
  CheckPendingWaiter();
}

void AsioStreamCore::WhenPendingAtMost(size_t limit, UniqueFunction<void(Status)> done) {
  BOREALIS_CHECK(loop_.InLoopThread());
  pending_limit_ = limit;
  pending_done_ = std::move(done);
  if (state_ == State::kOpen) return CheckPendingWaiter();
  loop_.Post([f = std::move(pending_done_)]() mutable { f(Cancelled("stream closed")); });
}

void AsioStreamCore::CheckPendingWaiter() {
  if (!pending_done_ || pending_ > pending_limit_) return;
  loop_.Post([f = std::move(pending_done_)]() mutable { f(Status::Ok()); });
}

void AsioStreamCore::Break(Status why) {
  if (state_ == State::kClosed) return;
  if (on_close_ && state_ == State::kOpen) {
    loop_.Post([f = std::move(on_close_), why]() mutable { f(why); });
  }
  Shut(why);
}

void AsioStreamCore::Close(bool silent) {
  BOREALIS_CHECK(loop_.InLoopThread());
  if (silent) {
    read_done_ = nullptr;
    pending_done_ = nullptr;
  }
  on_close_ = nullptr;
  if (state_ == State::kLingering && silent) return;  // goes on alone, for its bounded time
  if (send_deferred_ && state_ != State::kClosed) {
    EndDeferredSend();
    Flush();
  }
  Shut(Cancelled("stream closed"));
}

void AsioStreamCore::Shut(const Status& why) {
  if (state_ == State::kClosed) return;
  state_ = State::kClosed;
  if (send_deferred_) EndDeferredSend();
  if (deferred_read_.SetBuffer({})) reading_ = false;
  if (linger_timer_ != TimerId::kNone) loop_.Cancel(linger_timer_);
  if (silence_timer_ != TimerId::kNone) loop_.Cancel(silence_timer_);
  if (read_done_) {
    loop_.Post([f = std::move(read_done_), why]() mutable { f(why); });
  }
  if (pending_done_) {
    loop_.Post([f = std::move(pending_done_), why]() mutable { f(why); });
  }
  queue_.clear();
  pending_ = 0;
  head_sent_ = 0;
  asio::error_code ignored;
  socket_.close(ignored);
}

void AsioStreamCore::CloseAfterFlush(Duration timeout) {
  BOREALIS_CHECK(loop_.InLoopThread());
  if (state_ != State::kOpen) return;
  on_close_ = nullptr;
  state_ = State::kLingering;
  if (read_done_) {
    loop_.Post([f = std::move(read_done_)]() mutable { f(Cancelled("stream closed")); });
  }
  discard_.resize(4096);
  linger_timer_ = loop_.RunAfter(timeout, [self = shared_from_this()] {
    self->linger_timer_ = TimerId::kNone;
    self->Shut(Cancelled("stream closed"));
  });
  CancelRead();  // whose handler comes here again
  if (!reading_) Linger();
}

// After the last byte was sent, reads and drops until the peer closes as well: closing with unread
// bytes would send a reset, which can overtake and destroy what the peer has not read yet.
void AsioStreamCore::Linger() {
  if (state_ != State::kLingering || reading_) return;
  if (pending_ > 0) return;  // Flush goes on, then calls this
  asio::error_code error;
  socket_.shutdown(asio::ip::tcp::socket::shutdown_send, error);
  reading_ = true;
  socket_.async_read_some(
      asio::buffer(discard_),
      loop_.impl().Handler([self = shared_from_this()](const asio::error_code& e, size_t) {
        self->reading_ = false;
        if (e && self->state_ == State::kLingering) {
          return self->Shut(Cancelled("stream closed"));
        }
        self->Linger();
      }));
}

std::unique_ptr<Stream> MakeAsioStream(AsioLoop& loop, asio::ip::tcp::socket socket,
                                       Duration peer_timeout, Duration silence_max) {
  auto core = std::make_shared<AsioStreamCore>(loop, std::move(socket), peer_timeout);
  if (peer_timeout == Duration(0) && silence_max > Duration(0)) core->WatchSilence(silence_max);
  return std::make_unique<AsioStream>(std::move(core));
}

}  // namespace borealis::env
