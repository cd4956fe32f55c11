// Connection: one client's byte stream cut into messages, and the buffer of what is to be sent.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/env/net.h"
#include "common/tls/credentials.h"
#include "writer-node/pgwire/messages.h"

namespace borealis::pgwire {

// PostgreSQL's own limits: of the startup packet, and of messages that hold only names.
inline constexpr size_t kStartupBytesMax = 10000;
inline constexpr size_t kSmallMessageBytesMax = 10000;
inline constexpr size_t kMessageBytesBeforeLoginMax = 64 * 1024;
inline constexpr size_t kMessageBytesMax = 256u << 20;

struct Message {
  FrontendType type = FrontendType::kTerminate;
  ByteView body;  // valid until the next read
};

// Owned by a session; loop thread only; whatever waits blocks the calling fiber.
//
// How reads fail: kCorruption, the client broke the protocol (the message is for it, 08P01);
// kUnavailable, the client went away; kDeadlineExceeded, the deadline passed (nothing read is
// lost); kCancelled, InterruptRead() or the fiber's cancellation.
class Connection {
 public:
  explicit Connection(std::unique_ptr<env::Stream> stream);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // The untyped first packet, without its length.
  Result<ByteView> ReadStartupPacket();
  // Before login only 'p' is accepted and at most 64 KiB are taken; afterwards the types of
  // messages.h, up to kMessageBytesMax. The length is checked before memory is taken, and the
  // memory grows with what has arrived, not with what was announced.
  Result<Message> ReadMessage();
  // The type of the next message, without taking it; waits for its first byte. kCorruption for a
  // byte that is no type.
  Result<FrontendType> PeekType();
  void set_logged_in() { logged_in_ = true; }
  // Returns how many messages have been read since then.
  uint64_t messages_read() const { return messages_read_; }
  // `check` is asked for room whenever the buffer grows for a long message. Its error ends the
  // read.
  void set_memory_check(std::function<Status(size_t bytes)> check) {
    memory_check_ = std::move(check);
  }
  // For all reads until changed.
  void set_read_deadline(std::optional<env::MonotonicTime> deadline) { deadline_ = deadline; }
  // From another fiber of the loop: a read that waits for bytes ends with kCancelled, and so does
  // the next one that would have to wait.
  void InterruptRead();
  void ClearInterrupt() { interrupted_ = false; }
  // The same for good, and for sending: a Flush that waits for a client that does not read closes
  // the connection, and so does the next one that would have to wait.
  void InterruptAll();
  // Bytes that were received and not read.
  bool has_buffered_input() const { return position_ < filled_; }
  // The next message is a Sync, and ReadMessage() would not have to wait for it.
  bool has_buffered_sync() const;

  Encoder& out() { return out_; }
  // Sends what the encoder holds; waits only while more than 1 MiB is unsent. kUnavailable or
  // kCancelled when the connection is gone.
  Status Flush();
  // Flush() if the encoder holds more than 64 KiB.
  Status FlushIfLarge();
  // The one answer that is no message: 'N' to SSLRequest and GSSENCRequest.
  void SendByte(char c);
  // Answers 'S' to SSLRequest and does the handshake; from then on everything is encrypted.
  // Requires !has_buffered_input(): what came in plain must never be taken for encrypted input. A
  // failure closes the connection.
  Status StartTls(std::shared_ptr<const tls::Material> material, env::Duration timeout);
  // What StartTls() was given; null on a plain connection.
  const tls::Material* tls() const { return tls_.get(); }

  // Handed to the stream so far.
  uint64_t bytes_sent() const { return bytes_sent_; }

  // Sends what is left for at most `timeout` and closes.
  void CloseAfterFlush(env::Duration timeout);
  void Close();
  const std::string& peer_address() const { return stream_->peer_address(); }
  env::Stream& stream() { return *stream_; }

 private:
  // Makes n unread bytes available. A view of them stays valid until the next Fill.
  Status Fill(size_t n);
  Status Lost(const Status& status) const;

  std::unique_ptr<env::Stream> stream_;
  std::shared_ptr<const tls::Material> tls_;
  bool logged_in_ = false;
  bool interrupted_ = false;
  bool reading_ = false;
  bool ending_ = false;  // InterruptAll()
  bool flushing_ = false;
  std::optional<env::MonotonicTime> deadline_;
  // Received up to filled_, and read up to position_. It keeps its size, because growing a string
  // writes to all new bytes.
  Bytes in_;
  size_t filled_ = 0;
  size_t position_ = 0;
  std::function<Status(size_t)> memory_check_;
  Encoder out_;
  uint64_t bytes_sent_ = 0;
  uint64_t messages_read_ = 0;
};

}  // namespace borealis::pgwire
