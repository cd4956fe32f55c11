#include "common/tls/tls_core.h"

#include <algorithm>
#include <cstring>

#include "common/base/check.h"
#include "common/pki/common_name.h"
#include "common/tls/words.h"

namespace borealis::tls {
namespace {

constexpr size_t kRecordBytes = 16 << 10;  // plain bytes of a full record
constexpr size_t kRecordOverhead = 64;     // header, type, tag; rounded up
constexpr env::Duration kAlertTime = std::chrono::seconds(1);

int BioRead(BIO* bio, char* out, int n) {
  BIO_clear_retry_flags(bio);
  const int got = static_cast<TlsCore*>(BIO_get_data(bio))->Take(out, n);
  if (got > 0) return got;
  BIO_set_retry_read(bio);
  return -1;
}

int BioWrite(BIO* bio, const char* data, int n) {
  BIO_clear_retry_flags(bio);
  static_cast<TlsCore*>(BIO_get_data(bio))->Put(data, n);
  return n;
}

long BioControl(BIO*, int command, long, void*) {
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

int BioCreate(BIO* bio) {
  BIO_set_init(bio, 1);
  return 1;
}

const BIO_METHOD* Method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "borealis");
    BIO_meth_set_read(made, BioRead);
    BIO_meth_set_write(made, BioWrite);
    BIO_meth_set_ctrl(made, BioControl);
    BIO_meth_set_create(made, BioCreate);
    return made;
  }();
  return method;
}

}  // namespace

TlsCore::TlsCore(std::unique_ptr<env::Stream> below, std::shared_ptr<const Material> material,
                 bool server, StreamOptions options)
    : below_(std::move(below)),
      material_(std::move(material)),
      server_(server),
      options_(options),
      ssl_(SSL_new(server ? material_->server.get() : material_->client.get())) {
  BOREALIS_CHECK(ssl_ != nullptr);
  BIO* bio = BIO_new(Method());
  BOREALIS_CHECK(bio != nullptr);
  BIO_set_data(bio, this);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_app_data(ssl_.get(), &note_);
  if (server) {
    SSL_set_accept_state(ssl_.get());
  } else {
    SSL_set_connect_state(ssl_.get());
  }
  if (options_.release_buffers) SSL_set_mode(ssl_.get(), SSL_MODE_RELEASE_BUFFERS);
  if (!server && !options_.protocol.empty()) {
    const std::string list = static_cast<char>(options_.protocol.size()) + options_.protocol;
    BOREALIS_CHECK(SSL_set_alpn_protos(ssl_.get(), reinterpret_cast<const uint8_t*>(list.data()),
                                       static_cast<unsigned>(list.size())) == 0);
  }
  // A handshake's buffer is small: many may be half-open.
  in_.resize(std::min<size_t>(options_.read_bytes, 4096));
  if (options_.stats != nullptr) ++options_.stats->handshaking;
}

TlsCore::~TlsCore() {
  if (state_ == State::kHandshake && options_.stats != nullptr) --options_.stats->handshaking;
}

int TlsCore::Take(char* out, int n) {
  const size_t take = std::min(static_cast<size_t>(n), end_ - begin_);
  std::memcpy(out, in_.data() + begin_, take);
  begin_ += take;
  return static_cast<int>(take);
}

void TlsCore::Handshake(env::UniqueFunction<void(Status)> done) {
  on_ready_ = std::move(done);
  below_->SetOnClose([weak = weak_from_this()](Status why) {
    if (auto self = weak.lock()) self->Break(why);
  });
  // Until there is a stream to own it, the timer's task keeps the core.
  timer_ = loop().RunAfter(options_.handshake_timeout, [self = shared_from_this()] {
    self->timer_ = env::TimerId::kNone;
    self->FinishHandshake(DeadlineExceeded("TLS with " + self->below_->peer_address() +
                                           ": no end of the handshake in time"));
  });
  StepHandshake();
}

void TlsCore::StepHandshake() {
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  const int error = SSL_get_error(ssl_.get(), result);
  Status failure;
  if (result != 1 && error != SSL_ERROR_WANT_READ) failure = Failure();
  if (result == 1) failure = NotePeer();
  FlushOut();
  if (result == 1 || !failure.ok()) return FinishHandshake(failure);
  if (end_of_below_) {
    return FinishHandshake(Unavailable("TLS with " + below_->peer_address() +
                                       ": the peer closed the connection in the handshake"));
  }
  ReadBelow();
}

// OpenSSL has checked chain and identity (context.cc). Whom the certificate names is remembered
// here; whether that one may do what it wants is for those to say who know what it wants.
Status TlsCore::NotePeer() {
  if (material_->client == nullptr) return Status::Ok();  // a server of SQL clients
  const pki::X509Ptr certificate(SSL_get1_peer_certificate(ssl_.get()));
  const std::string with = "TLS with " + below_->peer_address() + ": ";
  if (certificate == nullptr) {
    return Status(Code::kUnauthenticated, with + "the peer showed no certificate");
  }
  const pki::CertificateInfo info = pki::DescribeCertificate(certificate.get());
  if (!info.identity.ok())
    return Status(Code::kUnauthenticated, with + info.identity.status().message());
  session_.own = material_->identity;
  session_.peer = *info.identity;
  session_.version = SSL_get_version(ssl_.get());
  session_.cipher = SSL_get_cipher_name(ssl_.get());
  has_session_ = true;
  return Status::Ok();
}

tls::Handshake TlsCore::Describe() const {
  tls::Handshake out;
  out.version = SSL_get_version(ssl_.get());
  out.cipher = SSL_get_cipher_name(ssl_.get());
  out.cipher_bits = SSL_get_cipher_bits(ssl_.get(), nullptr);
  if (!ClientName()) return out;
  const auto take = [](char* text) {
    std::string copy = text != nullptr ? text : "";
    OPENSSL_free(text);
    return copy;
  };
  const X509* certificate = SSL_get0_peer_certificate(ssl_.get());
  out.subject = take(X509_NAME_oneline(X509_get_subject_name(certificate), nullptr, 0));
  out.issuer = take(X509_NAME_oneline(X509_get_issuer_name(certificate), nullptr, 0));
  if (BIGNUM* serial = ASN1_INTEGER_to_BN(X509_get0_serialNumber(certificate), nullptr)) {
    out.serial = take(BN_bn2dec(serial));
    BN_free(serial);
  }
  return out;
}

std::optional<std::string> TlsCore::ClientName() const {
  X509* certificate = SSL_get0_peer_certificate(ssl_.get());
  if (certificate == nullptr || SSL_is_init_finished(ssl_.get()) != 1 ||
      SSL_get_verify_result(ssl_.get()) != X509_V_OK) {
    return std::nullopt;
  }
  return pki::CommonNameOf(certificate);
}

void TlsCore::FinishHandshake(Status status) {
  if (state_ != State::kHandshake) return;
  auto self = shared_from_this();
  if (options_.stats != nullptr) {
    --options_.stats->handshaking;
    ++(status.ok() ? options_.stats->handshakes : options_.stats->refused);
  }
  if (timer_ != env::TimerId::kNone) loop().Cancel(std::exchange(timer_, env::TimerId::kNone));
  state_ = status.ok() ? State::kOpen : State::kClosed;
  // The alert still leaves, and the peer gets the time to read it.
  if (!status.ok() && !below_->closed()) below_->CloseAfterFlush(kAlertTime);
  if (status.ok() && in_.size() < options_.read_bytes) in_.resize(options_.read_bytes);
  if (on_ready_) {
    // Posted, since the caller of Handshake may still be on the stack.
    loop().Post([self, done = std::move(on_ready_), status]() mutable { done(status); });
  }
}

Status TlsCore::Failure() {
  const std::string words = DescribeFailure(server_, first_byte_, note_.problem);
  return Status(Code::kUnauthenticated, "TLS with " + below_->peer_address() + ": " + words);
}

void TlsCore::ReadBelow() {
  if (reading_below_ || end_of_below_ || below_->closed()) return;
  if (begin_ > 0) {
    std::memmove(in_.data(), in_.data() + begin_, end_ - begin_);
    end_ -= begin_;
    begin_ = 0;
  }
  if (end_ == in_.size()) return;  // nobody takes what is there: back-pressure
  reading_below_ = true;
  below_->Read(in_.data() + end_, in_.size() - end_, [weak = weak_from_this()](Result<size_t> got) {
    if (auto self = weak.lock()) self->OnBelow(std::move(got));
  });
}

void TlsCore::OnBelow(Result<size_t> got) {
  reading_below_ = false;
  if (state_ == State::kClosed) return;
  if (!got.ok()) return Break(got.status());
  if (*got == 0) end_of_below_ = true;
  if (first_byte_ < 0 && *got > 0) first_byte_ = static_cast<unsigned char>(in_[end_]);
  end_ += *got;
  Pump();
}

void TlsCore::Pump() {
  if (state_ == State::kHandshake) return StepHandshake();
  if (state_ == State::kOpen && read_done_) ReadSome();
}

void TlsCore::Read(char* out, size_t n, env::UniqueFunction<void(Result<size_t>)> done) {
  BOREALIS_CHECK(!read_done_ && n > 0);
  if (closed()) {
    loop().Post([done = std::move(done)]() mutable { done(Cancelled("stream closed")); });
    return;
  }
  read_out_ = out;
  read_n_ = n;
  read_done_ = std::move(done);
  const bool nothing_here = begin_ == end_ && SSL_has_pending(ssl_.get()) == 0;
  if (nothing_here && !end_of_below_ && failure_.ok()) return ReadBelow();
  loop().Post([weak = weak_from_this()] {
    auto self = weak.lock();
    if (self && self->state_ == State::kOpen && self->read_done_) self->ReadSome();
  });
}

void TlsCore::ReadSome() {
  auto self = shared_from_this();
  if (!failure_.ok()) return Break(failure_);
  size_t total = 0;
  int error = SSL_ERROR_NONE;
  while (total < read_n_ && error == SSL_ERROR_NONE) {
    size_t got = 0;
    ERR_clear_error();
    const int result = SSL_read_ex(ssl_.get(), read_out_ + total, read_n_ - total, &got);
    if (result == 1) total += got;
    error = SSL_get_error(ssl_.get(), result);
  }
  const bool waits = error == SSL_ERROR_WANT_READ;
  if (error == SSL_ERROR_ZERO_RETURN) end_of_below_ = true;  // the goodbye: nothing follows it
  const bool over = end_of_below_ && (waits || error == SSL_ERROR_ZERO_RETURN);
  if (error != SSL_ERROR_NONE && !waits && !over) failure_ = Failure();
  FlushOut();
  // The owner gets what was good before it hears of what failed.
  if (total > 0 || over) {
    auto done = std::move(read_done_);
    return done(total);
  }
  if (waits) return ReadBelow();
  Break(failure_);
}

// What is decrypted stays in OpenSSL or in_: nothing is lost, and the caller's buffer is let go.
void TlsCore::CancelRead() {
  FailRead(Cancelled("read cancelled"));
}

void TlsCore::FailRead(const Status& why) {
  if (!read_done_) return;
  loop().Post([done = std::move(read_done_), why]() mutable { done(why); });
}

void TlsCore::WriteMany(std::vector<Bytes> parts) {
  if (state_ != State::kOpen || below_->closed()) return;
  size_t total = 0;
  for (const Bytes& part : parts) total += part.size();
  if (total == 0) return;
  out_.reserve(out_.size() + total + (total / kRecordBytes + parts.size() + 1) * kRecordOverhead);
  for (const Bytes& part : parts) {
    if (state_ != State::kOpen) return;
    const bool alone = part.size() >= kRecordBytes || parts.size() == 1;
    if (!alone) gathered_ += part;
    if (alone || gathered_.size() >= kRecordBytes) {
      Encrypt(gathered_.data(), gathered_.size());
      gathered_.clear();
    }
    if (alone) Encrypt(part.data(), part.size());
  }
  Encrypt(gathered_.data(), gathered_.size());
  gathered_.clear();
  FlushOut();
}

void TlsCore::Encrypt(const char* data, size_t n) {
  if (n == 0 || state_ != State::kOpen) return;
  size_t written = 0;
  ERR_clear_error();
  // The BIO takes everything, so this never waits.
  if (SSL_write_ex(ssl_.get(), data, n, &written) != 1 || written != n) Break(Failure());
}

void TlsCore::FlushOut() {
  if (!out_.empty()) below_->Write(std::exchange(out_, Bytes()));
}

void TlsCore::Break(const Status& why) {
  if (state_ == State::kHandshake) return FinishHandshake(why);
  if (state_ == State::kClosed) return;
  state_ = State::kClosed;
  if (on_close_) {
    loop().Post([f = std::move(on_close_), why]() mutable { f(why); });
  }
  FailRead(why);
  FlushOut();
  if (!below_->closed()) below_->CloseAfterFlush(kAlertTime);
}

void TlsCore::Close(bool silent) {
  if (state_ == State::kHandshake) FinishHandshake(Cancelled("stream closed"));
  if (silent) read_done_ = nullptr;
  on_close_ = nullptr;
  FailRead(Cancelled("stream closed"));
  // Below may still send its last words, which are bounded in time.
  if (state_ == State::kClosed) return;
  state_ = State::kClosed;
  below_->Close();
}

void TlsCore::CloseAfterFlush(env::Duration timeout) {
  if (closed()) return;
  state_ = State::kClosed;
  on_close_ = nullptr;
  FailRead(Cancelled("stream closed"));
  ERR_clear_error();
  SSL_shutdown(ssl_.get());
  FlushOut();
  below_->CloseAfterFlush(timeout);
}

}  // namespace borealis::tls
