#include "common/tls/tls_stream.h"

#include "common/env/fiber.h"
#include "common/tls/client_certificate.h"
#include "common/tls/tls_core.h"

namespace borealis::tls {
namespace {

class TlsStream : public env::Stream {
 public:
  explicit TlsStream(std::shared_ptr<TlsCore> core) : core_(std::move(core)) {}
  ~TlsStream() override { core_->Close(/*silent=*/true); }

  env::Loop& loop() override { return core_->below().loop(); }
  void Read(char* out, size_t n, env::UniqueFunction<void(Result<size_t>)> done) override {
    core_->Read(out, n, std::move(done));
  }
  void CancelRead() override { core_->CancelRead(); }
  void Write(Bytes data) override {
    std::vector<Bytes> parts;
    parts.push_back(std::move(data));
    core_->WriteMany(std::move(parts));
  }
  void WriteMany(std::vector<Bytes> parts) override { core_->WriteMany(std::move(parts)); }
  size_t pending_write_bytes() const override { return core_->below().pending_write_bytes(); }
  void WhenPendingAtMost(size_t limit, env::UniqueFunction<void(Status)> done) override {
    core_->below().WhenPendingAtMost(limit, std::move(done));
  }
  void SetPeerTimeout(env::Duration timeout) override { core_->below().SetPeerTimeout(timeout); }
  void SetOnClose(env::UniqueFunction<void(Status)> f) override { core_->SetOnClose(std::move(f)); }
  void Close() override { core_->Close(/*silent=*/false); }
  void CloseAfterFlush(env::Duration timeout) override { core_->CloseAfterFlush(timeout); }
  bool closed() const override { return core_->closed(); }
  const std::string& peer_address() const override { return core_->below().peer_address(); }
  const std::string& local_address() const override { return core_->below().local_address(); }

  const Session* session() const { return core_->session(); }
  std::optional<std::string> ClientName() const { return core_->ClientName(); }
  Handshake Describe() const { return core_->Describe(); }

 private:
  const std::shared_ptr<TlsCore> core_;
};

void Start(std::unique_ptr<env::Stream> below, std::shared_ptr<const Material> material,
           bool server, StreamOptions options, OnReady done) {
  auto core = std::make_shared<TlsCore>(std::move(below), std::move(material), server, options);
  // Weak: the core holds this function, and is held by the timer of its handshake until then.
  core->Handshake([weak = std::weak_ptr(core), done = std::move(done)](Status status) mutable {
    if (!status.ok()) return done(status);
    auto ready = weak.lock();
    if (ready == nullptr) return done(Cancelled("stream closed"));
    done(std::unique_ptr<env::Stream>(std::make_unique<TlsStream>(std::move(ready))));
  });
}

}  // namespace

void StartServer(std::unique_ptr<env::Stream> below, std::shared_ptr<const Material> material,
                 StreamOptions options, OnReady done) {
  Start(std::move(below), std::move(material), true, options, std::move(done));
}

void StartClient(std::unique_ptr<env::Stream> below, std::shared_ptr<const Material> material,
                 StreamOptions options, OnReady done) {
  Start(std::move(below), std::move(material), false, options, std::move(done));
}

const Session* SessionOf(env::Stream& stream) {
  const auto* tls = dynamic_cast<const TlsStream*>(&stream);
  return tls == nullptr ? nullptr : tls->session();
}

std::optional<std::string> ClientCertificateName(env::Stream& stream) {
  const auto* tls = dynamic_cast<const TlsStream*>(&stream);
  return tls == nullptr ? std::nullopt : tls->ClientName();
}

Handshake HandshakeOf(env::Stream& stream) {
  const auto* tls = dynamic_cast<const TlsStream*>(&stream);
  return tls == nullptr ? Handshake() : tls->Describe();
}

Status FiberUpgrade(std::unique_ptr<env::Stream>* stream, std::shared_ptr<const Material> material,
                    StreamOptions options) {
  env::Loop& loop = (*stream)->loop();
  auto core = std::make_shared<TlsCore>(std::move(*stream), std::move(material), true, options);
  *stream = std::make_unique<TlsStream>(core);
  env::FiberPromise<bool> promise(loop);
  auto future = promise.future();
  core->Handshake([promise](Status status) {
    promise.Set(status.ok() ? Result<bool>(true) : Result<bool>(status));
  });
  const Status status = future.Get().status();
  if (!status.ok()) (*stream)->Close();
  return status;
}

}  // namespace borealis::tls
