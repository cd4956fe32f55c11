#include "operator/nodes/poller.h"

#include <array>
#include <chrono>
#include <utility>

#include "common/tls/tls_stream.h"

namespace borealis::nodes {
namespace {

// Longer than a call may take: on a busy machine, handshakes that are cut short only add load.
constexpr env::Duration kDialTimeout = std::chrono::seconds(4);
// After an outage the kernel retransmits ever more rarely, whereas a new connection works at once.
constexpr env::Duration kUnacknowledgedMax = std::chrono::seconds(3);
constexpr env::Duration kUnusedMax = std::chrono::seconds(10);

enum class FrameType : uint8_t {
  kData = 0,
  kHeaders = 1,
  kReset = 3,
  kSettings = 4,
  kPing = 6,
  kGoAway = 7,
  kWindowUpdate = 8,
};
constexpr uint8_t kEndStream = 1, kAck = 1, kEndHeaders = 4, kPadded = 8;
constexpr uint32_t kCancelCode = 8;
constexpr uint32_t kStreamIdMax = (1u << 31) - 1;
constexpr size_t kFrameHeaderBytes = 9;
constexpr size_t kFramePayloadMax = 16384;   // the protocol's default
constexpr size_t kMessagePrefixBytes = 5;    // u8 compressed, u32 length
constexpr size_t kResponseBytesMax = 65535;  // a stream's window, which is never enlarged
constexpr size_t kPollReadBytes = 512;

Bytes BigEndian(uint32_t value) {
  Bytes bytes;
  PutU32BE(&bytes, value);
  return bytes;
}

Bytes Frame(FrameType type, uint8_t flags, uint32_t stream, ByteView payload) {
  Bytes frame = BigEndian(static_cast<uint32_t>(payload.size() << 8) | static_cast<uint8_t>(type));
  PutU8(&frame, flags);
  PutU32BE(&frame, stream);
  return frame.append(payload);
}

// Literals that are neither indexed nor compressed (RFC 7541, 6.2.2).
Bytes RequestHeaders(const std::string& method, bool tls) {
  const std::pair<ByteView, ByteView> headers[] = {
      {":method", "POST"},        {":scheme", tls ? "https" : "http"},  {":path", method},
      {":authority", "borealis"}, {"content-type", "application/grpc"}, {"te", "trailers"}};
  Bytes block;
  for (const auto& [name, value] : headers) {
    PutU8(&block, 0);
    for (const ByteView text : {name, value}) {
      BOREALIS_CHECK(text.size() < 127);  // so that its length takes one byte
      PutU8(&block, static_cast<uint8_t>(text.size()));
      block.append(text);
    }
  }
  return block;
}

std::optional<Bytes> MessageIn(ByteView data) {
  const bool whole = data.size() >= kMessagePrefixBytes && data[0] == 0 &&
                     GetU32BE(data.data() + 1) == data.size() - kMessagePrefixBytes;
  return whole ? std::optional<Bytes>(data.substr(kMessagePrefixBytes)) : std::nullopt;
}

bool IsNodeOfOwnCluster(const tls::Session* session) {
  return session != nullptr && session->peer.cluster == session->own.cluster &&
         (session->peer.role == "member" || session->peer.role == "writer");
}

}  // namespace

class Poller::Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(env::Loop* loop, std::shared_ptr<const tls::Material> material)
      : loop_(loop), material_(std::move(material)) {}

  void Dial(env::Network* network, const std::string& address) {
    network->Connect(address, kDialTimeout, [weak = weak_from_this()](Dialled stream) {
      if (const auto self = weak.lock()) self->OnConnected(std::move(stream));
    });
  }

  bool Serves(const tls::Material* material) const {
    return !broken_ && material == material_.get() && next_stream_ < kStreamIdMax;
  }
  env::MonotonicTime used() const { return used_; }

  void Call(std::string method, env::Duration timeout, Done done) {
    const uint32_t id = std::exchange(next_stream_, next_stream_ + 2);
    used_ = loop_->clock().Monotonic();
    // The timer keeps a connection that has been replaced until its last call has ended.
    const env::TimerId timer =
        loop_->RunAfter(timeout, [self = shared_from_this(), id] { self->GiveUp(id); });
    calls_[id] = {std::move(method), std::move(done), timer, {}};
    if (stream_ != nullptr) stream_->Write(Request(id));
  }

 private:
  using Dialled = Result<std::unique_ptr<env::Stream>>;
  struct Pending {
    std::string method;
    Done done;
    env::TimerId timer = env::TimerId::kNone;
    Bytes data;
  };

  void OnConnected(Dialled stream) {
    if (!stream.ok() || material_ == nullptr) return Open(std::move(stream));
    const tls::StreamOptions options{.handshake_timeout = kDialTimeout,
                                     .read_bytes = 2 * kPollReadBytes,
                                     .protocol = "h2",
                                     .release_buffers = true};
    tls::StartClient(std::move(*stream), material_, options,
                     [weak = weak_from_this()](Dialled secured) {
                       if (const auto self = weak.lock()) self->Open(std::move(secured));
                     });
  }

  void Open(Dialled stream) {
    if (!stream.ok() || (material_ != nullptr && !IsNodeOfOwnCluster(tls::SessionOf(**stream)))) {
      return Break();
    }
    stream_ = std::move(*stream);
    stream_->SetPeerTimeout(kUnacknowledgedMax);
    Bytes out = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + Frame(FrameType::kSettings, 0, 0, {});
    for (const auto& [id, call] : calls_) out += Request(id);
    stream_->Write(std::move(out));
    Read();
  }

  // The server's window is not tracked: it begins at 13,107 such requests, and the server renews it
  // as it reads them.
  Bytes Request(uint32_t id) const {
    return Frame(FrameType::kHeaders, kEndHeaders, id,
                 RequestHeaders(calls_.at(id).method, material_ != nullptr)) +
           Frame(FrameType::kData, kEndStream, id, Bytes(kMessagePrefixBytes, '\0'));
  }

  void Read() {
    stream_->Read(buffer_.data(), buffer_.size(), [weak = weak_from_this()](Result<size_t> got) {
      const auto self = weak.lock();
      if (self == nullptr || self->broken_) return;
      if (!got.ok() || *got == 0 || !self->Consume({self->buffer_.data(), *got})) {
        return self->Break();
      }
      self->Read();
    });
  }

  // Returns false if the connection cannot go on.
  bool Consume(ByteView bytes) {
    input_.append(bytes);
    ByteView rest = input_;
    while (rest.size() >= kFrameHeaderBytes) {
      const size_t length = GetU32BE(rest.data()) >> 8;
      if (length > kFramePayloadMax) return false;
      if (rest.size() < kFrameHeaderBytes + length) break;
      if (!OnFrame(static_cast<FrameType>(rest[3]), static_cast<uint8_t>(rest[4]),
                   GetU32BE(rest.data() + 5) & kStreamIdMax,
                   rest.substr(kFrameHeaderBytes, length))) {
        return false;
      }
      rest.remove_prefix(kFrameHeaderBytes + length);
    }
    Bytes(rest).swap(input_);
    return true;
  }

  bool OnFrame(FrameType type, uint8_t flags, uint32_t id, ByteView payload) {
    if (type == FrameType::kData) return OnData(flags, id, payload);
    if ((type == FrameType::kSettings || type == FrameType::kPing) && (flags & kAck) == 0) {
      stream_->Write(Frame(type, kAck, 0, type == FrameType::kPing ? payload : ByteView()));
    } else if (type == FrameType::kHeaders && (flags & kEndStream) != 0) {
      Finish(id, /*answered=*/true);
    } else if (type == FrameType::kReset) {
      Finish(id, /*answered=*/false);
    }
    return type != FrameType::kGoAway;
  }

  bool OnData(uint8_t flags, uint32_t id, ByteView payload) {
    unreturned_ += static_cast<uint32_t>(payload.size());
    if (unreturned_ >= kFramePayloadMax) {
      stream_->Write(
          Frame(FrameType::kWindowUpdate, 0, 0, BigEndian(std::exchange(unreturned_, 0))));
    }
    const auto call = calls_.find(id);
    if (call == calls_.end()) return true;
    return (flags & kPadded) == 0 && call->second.data.append(payload).size() <= kResponseBytesMax;
  }

  void Finish(uint32_t id, bool answered) {
    const auto call = calls_.extract(id);
    if (call.empty()) return;
    loop_->Cancel(call.mapped().timer);
    call.mapped().done(answered ? MessageIn(call.mapped().data) : std::nullopt);
  }

  // The connection stays: a node that is only slow needs no handshake on top.
  void GiveUp(uint32_t id) {
    if (stream_ != nullptr) stream_->Write(Frame(FrameType::kReset, 0, id, BigEndian(kCancelCode)));
    Finish(id, /*answered=*/false);
  }

  void Break() {
    broken_ = true;
    if (stream_ != nullptr) stream_->Close();
    while (!calls_.empty()) Finish(calls_.begin()->first, /*answered=*/false);
  }

  env::Loop* const loop_;
  const std::shared_ptr<const tls::Material> material_;
  std::array<char, kPollReadBytes> buffer_{};
  std::unique_ptr<env::Stream> stream_;  // null until it is open
  Bytes input_;                          // the beginning of a frame
  std::map<uint32_t, Pending> calls_;    // by stream
  uint32_t next_stream_ = 1;
  uint32_t unreturned_ = 0;  // bytes of the connection's window
  bool broken_ = false;
  env::MonotonicTime used_;
};

Poller::Poller() : network_(env::MakeAsioNetwork(loop_)) {
  loop_.Post([this] { DropUnused(); });
  loop_.Start();
}

Poller::~Poller() {
  loop_.Stop();
}

void Poller::Call(std::string address, std::shared_ptr<const tls::Material> material,
                  std::string method, env::Duration timeout, Done done) {
  loop_.Post([this, address = std::move(address), material = std::move(material),
              method = std::move(method), timeout, done = std::move(done)]() mutable {
    std::shared_ptr<Connection>& connection = connections_[address];
    if (connection == nullptr || !connection->Serves(material.get())) {
      connection = std::make_shared<Connection>(&loop_, std::move(material));
      connection->Dial(network_.get(), address);
    }
    connection->Call(std::move(method), timeout, std::move(done));
  });
}

void Poller::DropUnused() {
  const env::MonotonicTime oldest = loop_.clock().Monotonic() - kUnusedMax;
  std::erase_if(connections_,
                [oldest](const auto& entry) { return entry.second->used() < oldest; });
  loop_.RunAfter(kUnusedMax, [this] { DropUnused(); });
}

}  // namespace borealis::nodes
