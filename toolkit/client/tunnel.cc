#include "toolkit/client/tunnel.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "common/env/polled_socket.h"
#include "common/env/random.h"

namespace borealis::plugin {
namespace {

constexpr uint8_t kContinuationFrame = 0, kBinaryFrame = 2, kCloseFrame = 8, kPingFrame = 9,
                  kPongFrame = 10;
constexpr uint8_t kFinalBit = 0x80, kMaskBit = 0x80;
constexpr size_t kMessageBytesMax = 32 << 10;  // of those that are sent
constexpr uint64_t kFrameBytesMax = 32 << 20;  // of those that are received
constexpr size_t kErrorBytesMax = 4096;

struct FrameHeader {
  uint8_t opcode = 0;
  bool masked = false;
  size_t header_bytes = 2;
  uint64_t payload_bytes = 0;
};

std::optional<FrameHeader> ReadFrameHeader(std::string_view bytes) {
  if (bytes.size() < 2) return std::nullopt;
  const auto byte = [bytes](size_t at) { return static_cast<uint8_t>(bytes[at]); };
  FrameHeader header{.opcode = static_cast<uint8_t>(byte(0) & 0x0f),
                     .masked = (byte(1) & kMaskBit) != 0,
                     .payload_bytes = byte(1) & 0x7fU};
  if (header.payload_bytes < 126) return header;
  header.header_bytes = header.payload_bytes == 126 ? 4 : 10;
  if (bytes.size() < header.header_bytes) return std::nullopt;
  header.payload_bytes = 0;
  for (size_t at = 2; at < header.header_bytes; ++at) {
    header.payload_bytes = header.payload_bytes << 8 | byte(at);
  }
  return header;
}

}  // namespace

Tunnel::Tunnel(std::unique_ptr<RawConnection> connection, std::string received)
    : connection_(std::move(connection)), received_(std::move(received)) {}

void Tunnel::Send(std::string_view data) {
  for (size_t at = 0; at < data.size(); at += kMessageBytesMax) {
    Queue(kBinaryFrame, std::string(1, '\0').append(data.substr(at, kMessageBytesMax)));
  }
}

void Tunnel::Ping() {
  Queue(kPingFrame, "");
}

void Tunnel::Close() {
  Queue(kCloseFrame, "\x03\xe8");  // 1000, normal closure
}

void Tunnel::Queue(uint8_t opcode, std::string_view payload) {
  const size_t size = payload.size();
  PutU8(&queued_, kFinalBit | opcode);
  PutU8(&queued_, static_cast<uint8_t>(kMaskBit | std::min<size_t>(size, 126)));
  if (size >= 126) {
    PutU8(&queued_, static_cast<uint8_t>(size >> 8));
    PutU8(&queued_, static_cast<uint8_t>(size));
  }
  const Bytes mask = env::SystemRandom().FillBytes(4);
  queued_ += mask;
  const size_t begin = queued_.size();
  queued_ += payload;
  for (size_t i = 0; i < size; ++i) queued_[begin + i] ^= mask[i % 4];
}

Status Tunnel::Flush() {
  while (!flushed()) {
    if (sending_.empty()) sending_.swap(queued_);
    ASSIGN_OR_RETURN(const size_t taken,
                     connection_->Write(std::string_view(sending_).substr(sent_)));
    if (taken == 0) break;
    sent_ += taken;
    if (sent_ < sending_.size()) continue;
    sending_.clear();
    sent_ = 0;
  }
  return Status::Ok();
}

// Data is returned before the connection is read again, so a failure never hides the pod's last
// words, such as a FATAL error.
Status Tunnel::Receive(std::string* out) {
  const size_t before = out->size();
  for (;;) {
    RETURN_IF_ERROR(TakeFrames(out));
    if (out->size() > before) return Status::Ok();
    if (!error_.empty()) return Unavailable(error_);
    if (ended_) return Status::Ok();
    ASSIGN_OR_RETURN(const size_t got, connection_->Read(&received_));
    if (got == 0) return Status::Ok();
  }
}

Status Tunnel::TakeFrames(std::string* out) {
  std::string_view rest = received_;
  while (!ended_) {
    const std::optional<FrameHeader> header = ReadFrameHeader(rest);
    if (!header) break;
    const bool control = header->opcode >= kCloseFrame;
    if (header->masked || header->payload_bytes > (control ? 125 : kFrameBytesMax)) {
      return Unavailable("the API server sent a malformed WebSocket frame");
    }
    if (rest.size() - header->header_bytes < header->payload_bytes) break;
    const std::string_view payload = rest.substr(header->header_bytes, header->payload_bytes);
    rest.remove_prefix(header->header_bytes + payload.size());
    if (header->opcode == kPingFrame) Queue(kPongFrame, payload);
    ended_ = header->opcode == kCloseFrame;
    if (!control) RETURN_IF_ERROR(TakeData(header->opcode != kContinuationFrame, payload, out));
  }
  received_.erase(0, received_.size() - rest.size());
  return Status::Ok();
}

Status Tunnel::TakeData(bool first, std::string_view payload, std::string* out) {
  if (first) channel_ = -1;
  if (payload.empty()) return Status::Ok();
  if (channel_ < 0) {
    channel_ = static_cast<uint8_t>(payload[0]);
    payload.remove_prefix(1);
  }
  if (channel_ > 1) return Unavailable("the API server sent data on an unknown channel");
  size_t& port_bytes = port_bytes_left_[static_cast<size_t>(channel_)];
  const size_t skipped = std::min(port_bytes, payload.size());
  port_bytes -= skipped;
  payload.remove_prefix(skipped);
  if (channel_ == 0) {
    out->append(payload);
  } else {
    error_.append(payload.substr(0, kErrorBytesMax - error_.size()));
  }
  return Status::Ok();
}

void Tunnel::Wait(env::Duration timeout) const {
  env::WaitForDescriptors({{descriptor(), true, !flushed()}}, timeout);
}

}  // namespace borealis::plugin
