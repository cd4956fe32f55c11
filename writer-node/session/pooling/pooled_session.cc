#include "writer-node/session/pooling/pooled_session.h"

#include <utility>

#include "common/env/loop_lock.h"
#include "writer-node/session/session.h"

namespace borealis::session {

PooledSession::FinalCommit::FinalCommit(PooledSession* pooled, Ending ending, std::string_view tag,
                                        bool chain)
    : pooled_(pooled), ending_(ending), tag_(tag), chain_(chain) {
  if (pooled_ != nullptr && !pooled_->more_statements_) pooled_->final_ = this;
}

PooledSession::FinalCommit::~FinalCommit() {
  if (pooled_ != nullptr) pooled_->final_ = nullptr;
}

std::unique_ptr<PooledSession> PooledSession::For(Session* session, env::Stream& stream) {
  auto* proxied = dynamic_cast<ProxiedStream*>(&stream);
  return proxied == nullptr ? nullptr : std::make_unique<PooledSession>(session, proxied);
}

PooledSession::PooledSession(Session* session, ProxiedStream* stream)
    : session_(*session),
      stream_(*stream),
      state_(session, {stream->proxy(), stream->open().client_id, stream->open().user}) {
  stream_.set_on_event([this](ProxiedStream::Event event) { OnEvent(event); });
  session_.prepared_.Watch([this](const std::string& name) { state_.PreparedChanged(name); });
}

PooledSession::~PooledSession() {
  stream_.set_on_event(nullptr);
}

void PooledSession::OnEvent(ProxiedStream::Event event) {
  switch (event) {
    case ProxiedStream::Event::kReceipt:
      has_receipt_ = true;
      return session_.statement_.event().NotifyAll();
    case ProxiedStream::Event::kCancel:
      return session_.CancelStatement();
    case ProxiedStream::Event::kAbandoned:
      // It can never commit again, and its locks would hold up the client's next attempt.
      session_.Terminate();
      return session_.statement_.event().NotifyAll();
  }
}

bool PooledSession::HasCancelKey(int32_t pid, int32_t secret) const {
  return cancel_key_ == pooling::CancelKey(pid, secret);
}

void PooledSession::NoteAdmission() {
  pooling::AppendNote(
      &notes_, pooling::Admission{session_.client_.login_role, session_.client_.database_oid});
}

void PooledSession::Begin(const catalog::RoleDescriptor& role, bool by_certificate) {
  state_.set_verifier(by_certificate ? Bytes(kCertificateVerifier) : role.scram_verifier);
  session_.block_.set_commit_gate(this);
  if (session_.client_.has_slot) stream_.set_holds_slot();
}

sql::SqlStatus PooledSession::LoggedIn(const catalog::RoleDescriptor& role,
                                       const pgwire::StartupPacket& packet, bool by_certificate) {
  for (const auto& [name, value] : packet.parameters) {
    if (name == "replication") replication_ = ParseSettingBool(value).value_or(true);
  }
  if (replication_ && !session_.client_.has_slot)
    return {"53300", "sorry, too many clients already"};
  cancel_key_ = pooling::CancelKey(session_.client_.pid, session_.client_.secret);
  Begin(role, by_certificate);
  NoteAdmission();
  return {};
}

pooling::Progress PooledSession::CurrentProgress(bool committing) {
  pooling::Progress progress;
  progress.messages_read = session_.connection_.messages_read();
  progress.intents = intents_;
  progress.committed_upto = committed_upto_;
  progress.committed = committed_;
  progress.must_leave = !session_.client_.has_slot;
  progress.block = session_.block_.PackModes();
  progress.pin = replication_ ? "a replication connection" : state_.Pin(committing);
  return progress;
}

void PooledSession::Report() {
  const env::LockedSection locked;
  state_.AppendChanges(&notes_);
  const pooling::Progress now = CurrentProgress(/*committing=*/false);
  if (now.intents != reported_.intents || now.block != reported_.block ||
      now.pin != reported_.pin) {
    pooling::AppendNote(&notes_, now);
    reported_ = now;
  }
  session_.connection_.out().Raw(notes_);
  notes_.clear();
}

void PooledSession::ReportReady() {
  state_.AppendChanges(&notes_);
  reported_ = CurrentProgress(/*committing=*/false);
  pooling::AppendNote(&notes_, reported_);
  session_.connection_.out().Raw(notes_);
  notes_.clear();
  committed_ = more_statements_ = false;
}

// Returns what the session would send next if the commit succeeded.
Bytes PooledSession::AnswerOfCommit() {
  pgwire::Encoder answer;
  answer.Raw(session_.connection_.out().buffer());
  if (final_->ending_ == FinalCommit::kComplete) answer.CommandComplete(final_->tag_);
  if (final_->ending_ == FinalCommit::kSuspended) answer.PortalSuspended();
  state_.AppendChanges(&notes_);
  Bytes bytes = answer.Take() + notes_;
  state_.AppendChangesOfCommit(&bytes);
  pooling::Progress progress = CurrentProgress(/*committing=*/true);
  progress.committed = true;
  progress.committed_upto = progress.messages_read;
  if (!final_->chain_) progress.block = 0;
  pooling::AppendNote(&bytes, progress);
  return bytes;
}

// A proxy that gives a session up sends it nothing more. So a commit for which the proxy holds no
// Intent has not left this writer and never will, and one for which it does can be resolved.
//
// The Intent bypasses the output buffer, which stays unsent so that a statement that loses can run
// again unseen.
Status PooledSession::BeforeCommit(const TxnId& txn) {
  RETURN_IF_ERROR(session_.connection_.FlushIfLarge());
  ++intents_;
  const Bytes answer = final_ != nullptr ? AnswerOfCommit() : Bytes();
  Bytes note;
  pooling::AppendNote(&note, pooling::Intent{txn, committed_, answer});
  has_receipt_ = false;
  stream_.Write(std::move(note));
  while (!has_receipt_) {
    if (stream_.closed() || session_.statement_.terminating())
      return Cancelled("the session has ended");
    RETURN_IF_ERROR(session_.statement_.event().Wait());
  }
  return Status::Ok();
}

void PooledSession::AfterCommit(const Status& outcome) {
  if (outcome.ok() || outcome.code() == Code::kOutcomeUnknown) committed_ = true;
  if (outcome.ok() && final_ != nullptr) committed_upto_ = session_.connection_.messages_read();
}

}  // namespace borealis::session
