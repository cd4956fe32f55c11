#include "proxy/pool/entrance.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/pki/certificate.h"
#include "common/tls/tls_stream.h"

namespace borealis::proxy {
namespace {

constexpr env::Duration kGreetingTimeout = std::chrono::seconds(60);
constexpr env::Duration kHandshakeTimeout = std::chrono::seconds(10);
constexpr env::Duration kRefusalTime = std::chrono::seconds(2);
constexpr size_t kTlsReadBytes = 4u << 10;  // each client keeps a buffer of this size
constexpr int kListenBacklog = 4096;
constexpr size_t kCancelRequestBytes = 16;

}  // namespace

// Its methods run in callbacks that hold it, so it outlives its removal from the list.
class Entrance::Greeting : public std::enable_shared_from_this<Greeting> {
 public:
  Greeting(Entrance* entrance, std::unique_ptr<env::Stream> stream, bool read_only)
      : entrance_(*entrance), loop_(stream->loop()) {
    arrival_.stream = std::move(stream);
    arrival_.read_only = read_only;
  }
  ~Greeting() { loop_.Cancel(timer_); }

  void Start(std::list<std::shared_ptr<Greeting>>::iterator position) {
    position_ = position;
    timer_ = loop_.RunAfter(kGreetingTimeout, [this] { shared_from_this()->End(); });
    Read();
  }
  // During the handshake the socket belongs to that, and cannot be closed from here.
  bool can_give_way() const { return arrival_.stream != nullptr; }
  void End() { entrance_.greetings_.erase(position_); }

 private:
  void Read() {
    arrival_.stream->Read(buffer_.data(), buffer_.size(),
                          [weak = weak_from_this()](const Result<size_t>& got) {
                            if (const auto self = weak.lock()) self->OnRead(got);
                          });
  }

  void OnRead(const Result<size_t>& got) {
    if (!got.ok() || *got == 0) return End();
    input_.append(buffer_.data(), *got);
    if (input_.size() < 4) return Read();
    const size_t size = GetU32BE(input_.data());
    if (size < 8 || size > kStartupPacketBytesMax) {
      return Refuse({"08P01", "invalid length of startup packet"});
    }
    if (input_.size() < size) return Read();
    const uint32_t code = GetU32BE(input_.data() + 4);
    if (code == kSslRequestCode || code == kGssRequestCode) return OnEncryptionRequest(code, size);
    if (code == kCancelRequestCode) {
      if (size == kCancelRequestBytes) entrance_.pool_.Cancel(GetU64BE(input_.data() + 8));
      return End();
    }
    if (entrance_.options_.tls_required && !arrival_.tls) {
      return Refuse({"28000", "this server accepts only connections with TLS (sslmode=require)"});
    }
    arrival_.startup_packet = input_.substr(0, size);
    arrival_.early_input = input_.substr(size);
    entrance_.pool_.Admit(std::move(arrival_));
    End();
  }

  void OnEncryptionRequest(uint32_t code, size_t size) {
    bool& asked = code == kSslRequestCode ? ssl_asked_ : gss_asked_;
    // What was sent before the answer could have been put there by somebody in between.
    if (std::exchange(asked, true) || input_.size() > size) {
      return Refuse({"08P01", "received unencrypted data after an encryption request"});
    }
    input_.clear();
    const bool agreed = code == kSslRequestCode && entrance_.options_.tls != nullptr;
    arrival_.stream->Write(agreed ? "S" : "N");
    if (!agreed) return Read();
    const std::shared_ptr<const tls::Material> material = entrance_.options_.tls->current();
    arrival_.tls = true;
    arrival_.channel_binding = entrance_.BindingOf(*material);
    tls::StartServer(std::move(arrival_.stream), material,
                     {.handshake_timeout = kHandshakeTimeout, .read_bytes = kTlsReadBytes},
                     [weak = weak_from_this()](Result<std::unique_ptr<env::Stream>> stream) {
                       if (const auto self = weak.lock()) self->OnHandshake(std::move(stream));
                     });
  }

  void OnHandshake(Result<std::unique_ptr<env::Stream>> stream) {
    if (!stream.ok()) {
      entrance_.logger_.Warning("a client's TLS handshake failed", {{"why", stream.status()}});
      return End();
    }
    arrival_.stream = *std::move(stream);
    Read();
  }

  void Refuse(const ClientError& error) {
    Bytes message;
    AppendFatal(&message, error);
    arrival_.stream->Write(std::move(message));
    arrival_.stream->CloseAfterFlush(kRefusalTime);
    End();
  }

  Entrance& entrance_;
  env::Loop& loop_;
  std::list<std::shared_ptr<Greeting>>::iterator position_;
  env::TimerId timer_ = env::TimerId::kNone;
  std::array<char, 512> buffer_ = {};
  Bytes input_;
  Arrival arrival_;
  bool ssl_asked_ = false;
  bool gss_asked_ = false;
};

Entrance::Entrance(env::Network& network, Pool* pool, EntranceOptions options, obs::Logger logger)
    : network_(network), pool_(*pool), options_(std::move(options)), logger_(std::move(logger)) {}

Entrance::~Entrance() = default;

Status Entrance::Listen(const std::string& address, bool read_only) {
  env::ListenOptions listen;
  listen.backlog = kListenBacklog;
  const auto accept = [this, read_only](std::unique_ptr<env::Stream> stream) {
    Accept(std::move(stream), read_only);
  };
  ASSIGN_OR_RETURN(auto listener, network_.Listen(address, accept, std::move(listen)));
  listeners_.push_back(std::move(listener));
  return Status::Ok();
}

// At the limit, the connection that has been silent for longest gives way.
void Entrance::Accept(std::unique_ptr<env::Stream> stream, bool read_only) {
  if (pool_.clients() + greetings_.size() >= options_.connections_max) {
    const auto oldest =
        std::ranges::find_if(greetings_, [](const auto& other) { return other->can_give_way(); });
    if (oldest == greetings_.end()) return;
    greetings_.erase(oldest);
  }
  greetings_.push_back(std::make_shared<Greeting>(this, std::move(stream), read_only));
  greetings_.back()->Start(std::prev(greetings_.end()));
}

const Bytes& Entrance::BindingOf(const tls::Material& material) {
  if (std::exchange(binding_generation_, material.generation) != material.generation) {
    Result<std::string> hash = pki::ServerEndPointHash(material.certificate_pem);
    binding_ = hash.ok() ? *std::move(hash) : Bytes();
  }
  return binding_;
}

}  // namespace borealis::proxy
