#include "proxy/pool/client.h"

#include <utility>

#include "common/tls/client_certificate.h"
#include "proxy/pool/pool.h"

namespace borealis::proxy {
namespace {

// An idle client keeps the small buffer, as a read is always pending.
constexpr size_t kIdleReadBytes = 2u << 10;
constexpr size_t kBulkReadBytes = 32u << 10;
constexpr size_t kClientBacklogMax = 256u << 10;
constexpr env::Duration kLastWordsTime = std::chrono::seconds(2);

ClientError ShutdownError() {
  return {"57P01", "terminating connection because the proxy is shutting down"};
}

}  // namespace

Client::Client(Pool* pool, Arrival arrival, Bytes id, SharedValues* shared)
    : pool_(*pool),
      stream_(std::move(arrival.stream)),
      id_(std::move(id)),
      user_(UserOfStartup(arrival.startup_packet)),
      affinity_(AffinityOfStartup(arrival.startup_packet)),
      read_only_(arrival.read_only),
      tls_(arrival.tls),
      certificate_name_(tls::ClientCertificateName(*stream_)),
      login_(std::make_unique<Login>(
          Login{std::move(arrival.channel_binding), std::move(arrival.startup_packet)})),
      conversation_(shared) {
  conversation_.Receive(arrival.early_input);
}

void Client::Start() {
  stream_->SetOnClose([weak = weak_from_this()](const Status&) {
    if (const auto self = weak.lock()) self->Close();
  });
  phase_ = Phase::kWaiting;
  pool_.Acquire(this);
}

void Client::Open() {
  pooling::Open open;
  open.read_only = read_only_;
  open.client_id = id_;
  open.client_address = stream_->peer_address();
  open.user = user_;
  open.describes_client = true;
  open.client_tls = tls_;
  open.certificate_name = certificate_name_;
  credit_ = pooling::kWindowBytes;
  uncredited_ = 0;
  if (login_ == nullptr) {
    conversation_.Resume(&open);
    const env::Duration idle = place_.since - idle_since_;
    open.idle_ms = static_cast<uint64_t>(idle / std::chrono::milliseconds(1));
    // Its request follows once the writer has agreed: after a refusal it must still be here.
    phase_ = Phase::kResuming;
    return place_.link->Send(pooling::LinkFrame::kOpen, place_.stream, pooling::EncodeOpen(open));
  }
  open.channel_binding = login_->channel_binding;
  phase_ = Phase::kAttached;
  credit_ -= login_->startup_packet.size();
  place_.link->Send(pooling::LinkFrame::kOpen, place_.stream, pooling::EncodeOpen(open));
  place_.link->Send(pooling::LinkFrame::kData, place_.stream, login_->startup_packet);
}

// Does all that can be done now. The socket is read only when the conversation needs more, so input
// never piles up, and its end is seen after everything before it has been answered.
void Client::Advance() {
  if (phase_ != Phase::kDetached && phase_ != Phase::kAttached) return;
  if (conversation_.ended()) return Close();
  if (shutting_down_ && conversation_.idle()) return Close(ShutdownError());
  if (!KeepsUp() && !conversation_.in_request()) return;
  Bytes to_writer, to_client;
  const bool attached = phase_ == Phase::kAttached;
  const Conversation::Need need =
      conversation_.Forward(attached ? credit_ : 0, &to_writer, &to_client);
  Send(std::move(to_client));
  if (!to_writer.empty()) {
    credit_ -= to_writer.size();
    if (conversation_.logged_in() && !conversation_.idle()) pool_.OnBusy(this);
    place_.link->Send(pooling::LinkFrame::kData, place_.stream, std::move(to_writer));
  }
  if (need == Conversation::Need::kClose) return Close();
  if (need == Conversation::Need::kInput) return Read();
  if (need == Conversation::Need::kCredit && !attached) {
    phase_ = Phase::kWaiting;
    pool_.Acquire(this);
  }
}

void Client::Read() {
  if (std::exchange(reading_, true)) return;
  const size_t size = conversation_.in_request() ? kBulkReadBytes : kIdleReadBytes;
  if (read_buffer_.size() != size) Bytes(size, '\0').swap(read_buffer_);
  stream_->Read(read_buffer_.data(), size, [weak = weak_from_this()](const Result<size_t>& got) {
    if (const auto self = weak.lock()) self->OnRead(got);
  });
}

void Client::OnRead(const Result<size_t>& got) {
  reading_ = false;
  if (!got.ok() || *got == 0) return Close();
  conversation_.Receive(ByteView(read_buffer_).substr(0, *got));
  Advance();
}

void Client::Send(Bytes bytes) {
  if (!bytes.empty()) stream_->Write(std::move(bytes));
}

// The session gets credit only while the client reads, which bounds what waits here.
bool Client::KeepsUp() {
  if (stream_->pending_write_bytes() <= kClientBacklogMax) {
    if (place_.link == nullptr || uncredited_ < pooling::kWindowBytes / 2) return true;
    Bytes payload;
    PutU32(&payload, static_cast<uint32_t>(std::exchange(uncredited_, 0)));
    place_.link->Send(pooling::LinkFrame::kCredit, place_.stream, std::move(payload));
    return true;
  }
  if (std::exchange(awaiting_drain_, true)) return false;
  stream_->WhenPendingAtMost(kClientBacklogMax / 2, [weak = weak_from_this()](const Status&) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->awaiting_drain_ = false;
    self->Advance();
  });
  return false;
}

void Client::OnFrame(pooling::LinkFrame type, ByteView payload) {
  using enum pooling::LinkFrame;
  ByteReader in(payload);
  if (type == kData || type == kDataPart) return OnData(payload, type == kData);
  if (type == kClose) return OnStreamClosed(static_cast<pooling::CloseReason>(in.U8()));
  if (type != kCredit) return;
  credit_ += in.U32();
  Advance();
}

void Client::OnData(ByteView data, bool flush_ends) {
  Bytes to_client;
  const bool resuming = phase_ == Phase::kResuming;
  const bool was_idle = conversation_.idle();
  const Status status = conversation_.FromWriter(data, flush_ends, &to_client);
  Send(std::move(to_client));
  if (!status.ok()) return Close(ClientError{"08P01", status.message()});
  if (conversation_.ended()) return Close();
  uncredited_ += data.size();
  if (conversation_.TakeReceiptDue())
    place_.link->Send(pooling::LinkFrame::kReceipt, place_.stream);
  if (resuming && flush_ends) {
    phase_ = Phase::kAttached;
    pool_.metrics().resumes.Add();
  }
  if (login_ != nullptr && conversation_.logged_in()) {
    login_.reset();
    pool_.OnLoggedIn(this);
  }
  // Before the next request is forwarded, which may then go to another writer.
  if (!was_idle && conversation_.idle()) {
    idle_since_ = stream_->loop().clock().Monotonic();
    pool_.OnIdle(this);
  }
  Advance();
}

void Client::OnStreamClosed(pooling::CloseReason reason) {
  if (reason == pooling::CloseReason::kEnded) return Close();
  pool_.OnStreamEnded(this, /*refused=*/reason == pooling::CloseReason::kRefused);
}

// A pinned session is released only when its writer drains, and then ends like one that is lost.
void Client::OnReleased() {
  phase_ = Phase::kDetached;
  OnResolved(pooling::Fate::kAborted);
}

void Client::OnLost() {
  const bool untouched = login_ != nullptr ? !conversation_.answered() : phase_ == Phase::kResuming;
  if (untouched) {
    phase_ = Phase::kWaiting;
    return pool_.Requeue(this);
  }
  const std::optional<TxnId> txn = conversation_.commit_in_doubt();
  if (!conversation_.idle()) idle_since_ = stream_->loop().clock().Monotonic();
  if (!txn) return OnResolved(pooling::Fate::kAborted);
  phase_ = Phase::kResolving;
  pool_.Resolve(this, *txn);
}

void Client::OnResolved(pooling::Fate fate) {
  using enum Conversation::Loss;
  Bytes to_client;
  const Conversation::Loss loss = conversation_.Recover(fate, &to_client);
  Send(std::move(to_client));
  Metrics& metrics = pool_.metrics();
  if (loss == kRolledBack) metrics.lost_transactions.Add();
  if (loss == kUnknown) metrics.unknown_outcomes.Add();
  if (loss == kPinned) metrics.closed_pinned.Add();
  if (loss == kInterrupted) metrics.closed_interrupted.Add();
  phase_ = Phase::kDetached;
  AdvanceSoon();
}

void Client::OnRejected(const ClientError& error) {
  Bytes to_client;
  conversation_.Reject(error, &to_client);
  Send(std::move(to_client));
  phase_ = Phase::kDetached;
  AdvanceSoon();
}

// The Pool calls from within its loops over clients, which Advance() could change.
void Client::AdvanceSoon() {
  stream_->loop().Post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->Advance();
  });
}

void Client::Shutdown(bool now) {
  shutting_down_ = true;
  if (now) return Close(ShutdownError());
  AdvanceSoon();
}

void Client::Close(const std::optional<ClientError>& error) {
  if (std::exchange(phase_, Phase::kClosed) == Phase::kClosed) return;
  Bytes last_words;
  if (error && conversation_.between_messages()) AppendFatal(&last_words, *error);
  Send(std::move(last_words));
  stream_->CloseAfterFlush(kLastWordsTime);
  pool_.OnClosed(this);
}

}  // namespace borealis::proxy
