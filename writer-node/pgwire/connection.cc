#include "writer-node/pgwire/connection.h"

#include <algorithm>
#include <cstring>

#include "common/base/check.h"
#include "common/env/fiber.h"
#include "common/env/loop_lock.h"
#include "common/tls/tls_stream.h"

namespace borealis::pgwire {
namespace {

constexpr size_t kReadBytes = 16 * 1024;
constexpr env::Duration kTlsHandshakeTimeout = std::chrono::seconds(10);
constexpr size_t kReadBytesLarge = 256 * 1024;
constexpr size_t kFlushBytes = 64 * 1024;
constexpr size_t kUnsentBytesMax = 1 << 20;
constexpr size_t kKeepBytes = 64 * 1024;
constexpr size_t kLongMessageBytes = 1 << 20;
constexpr size_t kMessageCopies = 3;  // that its reader makes before it checks for memory again

// The largest body of a message of this type; 0 when there is no such message.
size_t BodyMax(char type, bool logged_in) {
  if (!logged_in) return type == 'p' ? kMessageBytesBeforeLoginMax : 0;
  switch (static_cast<FrontendType>(type)) {
    case FrontendType::kQuery:
    case FrontendType::kParse:
    case FrontendType::kBind:
    case FrontendType::kFunctionCall:
    case FrontendType::kCopyData:
      return kMessageBytesMax;
    case FrontendType::kClose:
    case FrontendType::kCopyDone:
    case FrontendType::kCopyFail:
    case FrontendType::kDescribe:
    case FrontendType::kExecute:
    case FrontendType::kFlush:
    case FrontendType::kSync:
    case FrontendType::kTerminate:
      return kSmallMessageBytesMax;
    case FrontendType::kPassword:
      return 0;
  }
  return 0;
}

}  // namespace

Connection::Connection(std::unique_ptr<env::Stream> stream) : stream_(std::move(stream)) {}

Status Connection::Lost(const Status& status) const {
  if (status.code() == Code::kCancelled || status.code() == Code::kDeadlineExceeded) return status;
  return Unavailable("connection to client lost: " + status.message());
}

Status Connection::Fill(size_t n) {
  if (position_ == filled_) {
    position_ = filled_ = 0;
    if (in_.capacity() > kKeepBytes) Bytes().swap(in_);
  }
  while (filled_ - position_ < n) {
    if (position_ > 0) {
      filled_ -= position_;
      std::memmove(in_.data(), in_.data() + position_, filled_);
      position_ = 0;
    }
    env::HoldLoopLock();
    if (interrupted_ || ending_) return Cancelled("the read was interrupted");
    // By a write that failed, say: to read from it answers like an interrupt.
    if (stream_->closed()) return Unavailable("connection to client lost");
    const size_t have = filled_;
    const size_t missing = n - have;
    // Never more than was asked for beyond one small buffer, and large messages in bounded steps.
    const size_t want = std::clamp(missing, kReadBytes, kReadBytesLarge);
    if (in_.capacity() < have + want) {
      if (n > kLongMessageBytes && memory_check_)
        RETURN_IF_ERROR(memory_check_(kMessageCopies * n - have));
      in_.reserve(std::max(have + want, 2 * have));
    }
    if (in_.size() < have + want) in_.resize(have + want);
    Result<size_t> got = 0;
    reading_ = true;
    if (deadline_) {
      env::Duration left = *deadline_ - stream_->loop().clock().Monotonic();
      got = left.count() <= 0 ? Result<size_t>(DeadlineExceeded("no message in time"))
                              : env::FiberReadFor(*stream_, in_.data() + have, want, left);
    } else {
      got = env::FiberRead(*stream_, in_.data() + have, want);
    }
    reading_ = false;
    if (!got.ok()) return Lost(got.status());
    filled_ += *got;
    if (*got == 0) {
      return Unavailable(have == 0 ? "the client closed the connection"
                                   : "the client closed the connection inside a message");
    }
  }
  return Status::Ok();
}

void Connection::InterruptRead() {
  env::PauseOtherLoops();
  interrupted_ = true;
  if (reading_) stream_->CancelRead();
}

void Connection::InterruptAll() {
  ending_ = true;
  InterruptRead();
  if (flushing_) stream_->Close();
}

Result<ByteView> Connection::ReadStartupPacket() {
  RETURN_IF_ERROR(Fill(4));
  const uint32_t length = GetU32BE(in_.data() + position_);
  if (length < 8 || length > kStartupBytesMax) {
    return Corruption("invalid length of startup packet");
  }
  RETURN_IF_ERROR(Fill(length));
  ByteView body = ByteView(in_).substr(position_ + 4, length - 4);
  position_ += length;
  return body;
}

Result<Message> Connection::ReadMessage() {
  RETURN_IF_ERROR(Fill(5));
  const char type = in_[position_];
  const size_t length = GetU32BE(in_.data() + position_ + 1);
  const size_t body_max = BodyMax(type, logged_in_);
  if (body_max == 0) {
    return Corruption(logged_in_ ? "invalid frontend message type " +
                                       std::to_string(static_cast<uint8_t>(type))
                                 : "expected password response, got message type " +
                                       std::to_string(static_cast<uint8_t>(type)));
  }
  if (length < 4 || length - 4 > body_max) return Corruption("invalid message length");
  RETURN_IF_ERROR(Fill(1 + length));
  Message message;
  message.type = static_cast<FrontendType>(type);
  message.body = ByteView(in_).substr(position_ + 5, length - 4);
  position_ += 1 + length;
  if (logged_in_) ++messages_read_;
  return message;
}

Result<FrontendType> Connection::PeekType() {
  RETURN_IF_ERROR(Fill(1));
  const char type = in_[position_];
  if (BodyMax(type, logged_in_) == 0) {
    return Corruption("invalid frontend message type " +
                      std::to_string(static_cast<uint8_t>(type)));
  }
  return static_cast<FrontendType>(type);
}

bool Connection::has_buffered_sync() const {
  return ByteView(in_).substr(position_, filled_ - position_).starts_with(ByteView("S\0\0\0\4", 5));
}

Status Connection::Flush() {
  env::HoldLoopLock();
  if (out_.size() > 0) {
    bytes_sent_ += out_.size();
    stream_->Write(out_.Take());
  }
  if (stream_->closed()) return Unavailable("connection to client lost");
  if (stream_->pending_write_bytes() <= kUnsentBytesMax) return Status::Ok();
  if (ending_) {
    stream_->Close();
    return Cancelled("the connection ends, and its client does not read");
  }
  flushing_ = true;
  Status status = env::FiberFlush(*stream_, kUnsentBytesMax / 2);
  flushing_ = false;
  return status.ok() ? status : Lost(status);
}

Status Connection::FlushIfLarge() {
  return out_.size() > kFlushBytes ? Flush() : Status::Ok();
}

void Connection::SendByte(char c) {
  stream_->Write(Bytes(1, c));
}

Status Connection::StartTls(std::shared_ptr<const tls::Material> material, env::Duration timeout) {
  BOREALIS_CHECK(!has_buffered_input() && out_.size() == 0 && tls_ == nullptr);
  SendByte('S');
  tls_ = std::move(material);
  tls::StreamOptions options;
  options.handshake_timeout = std::min(timeout, kTlsHandshakeTimeout);
  options.read_bytes = kReadBytes;
  const Status status = tls::FiberUpgrade(&stream_, tls_, options);
  return status.ok() ? status : Lost(status);
}

void Connection::CloseAfterFlush(env::Duration timeout) {
  if (out_.size() > 0) stream_->Write(out_.Take());
  stream_->CloseAfterFlush(timeout);
}

void Connection::Close() {
  stream_->Close();
}

}  // namespace borealis::pgwire
