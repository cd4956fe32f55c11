// The inside of a TLS stream, for common/tls's own sources only.
//
// OpenSSL reads and writes through a BIO of our own, straight from `in_` and into `out_`; the
// stream below fills and drains those. Shared by the Stream and by callbacks under way.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/pki/openssl.h"
#include "common/tls/client_certificate.h"
#include "common/tls/context.h"
#include "common/tls/tls_stream.h"

namespace borealis::tls {

using SslPtr = std::unique_ptr<SSL, pki::Freer<SSL_free>>;

class TlsCore : public std::enable_shared_from_this<TlsCore> {
 public:
  TlsCore(std::unique_ptr<env::Stream> below, std::shared_ptr<const Material> material, bool server,
          StreamOptions options);
  ~TlsCore();

  void Handshake(env::UniqueFunction<void(Status)> done);
  void Read(char* out, size_t n, env::UniqueFunction<void(Result<size_t>)> done);
  void CancelRead();
  void WriteMany(std::vector<Bytes> parts);
  void SetOnClose(env::UniqueFunction<void(Status)> on_close) { on_close_ = std::move(on_close); }
  void Close(bool silent);
  void CloseAfterFlush(env::Duration timeout);
  bool closed() const { return state_ == State::kClosed || below_->closed(); }
  env::Stream& below() { return *below_; }
  const Session* session() const { return has_session_ ? &session_ : nullptr; }
  // Returns the common name of a SQL client's verified certificate.
  std::optional<std::string> ClientName() const;
  tls::Handshake Describe() const;

  // The BIO's side.
  int Take(char* out, int n);
  void Put(const char* data, int n) { out_.append(data, static_cast<size_t>(n)); }

 private:
  enum class State : uint8_t { kHandshake, kOpen, kClosed };

  env::Loop& loop() { return below_->loop(); }
  void ReadBelow();
  void OnBelow(Result<size_t> got);
  void Pump();
  void StepHandshake();
  void FinishHandshake(Status status);
  Status NotePeer();
  void ReadSome();
  void Encrypt(const char* data, size_t n);
  void FlushOut();
  Status Failure();
  // Ends everything with that status; tells the owner. What is in out_ (an alert) is still sent.
  void Break(const Status& why);
  void FailRead(const Status& why);

  const std::unique_ptr<env::Stream> below_;
  const std::shared_ptr<const Material> material_;
  const bool server_;
  const StreamOptions options_;
  SslPtr ssl_;
  VerifyNote note_;
  State state_ = State::kHandshake;
  bool has_session_ = false;
  Session session_;

  env::UniqueFunction<void(Status)> on_ready_;
  env::TimerId timer_ = env::TimerId::kNone;
  env::UniqueFunction<void(Status)> on_close_;

  // Bytes [begin_, end_) came from below and were not yet taken by OpenSSL.
  std::vector<char> in_;
  size_t begin_ = 0;
  size_t end_ = 0;
  int first_byte_ = -1;
  bool reading_below_ = false;
  bool end_of_below_ = false;

  char* read_out_ = nullptr;
  size_t read_n_ = 0;
  env::UniqueFunction<void(Result<size_t>)> read_done_;
  Status failure_;  // of reading, until the owner asks for more than came before it

  Bytes out_;       // encrypted, for below
  Bytes gathered_;  // plain, of small parts, until there is a record's worth
};

}  // namespace borealis::tls
