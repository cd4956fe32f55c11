// Answers the client when it has no session: one was lost, or none could be had.
#include "proxy/protocol/conversation.h"

namespace borealis::proxy {
namespace {

ClientError RolledBackError() {
  return {"40001", "the transaction was rolled back because its writer is gone", "",
          "The connection has moved to another writer. Run the transaction again."};
}

ClientError UnknownOutcomeError() {
  return {"08007", "the outcome of the request is not known because its writer is gone",
          "A part of the request may have committed."};
}

ClientError PinnedError(const std::string& pin) {
  return {"57P01", "terminating connection because its writer is stopping or gone",
          "The session cannot move to another writer, because it has " + pin + ".",
          "Connect again."};
}

}  // namespace

char Conversation::TransactionStatus() const {
  if (block_ == 0) return 'I';
  return block_failed_ ? 'E' : 'T';
}

void Conversation::Reject(const ClientError& error, Bytes* to_client) {
  if (!logged_in_) {
    ended_ = true;
    return AppendFatal(to_client, error);
  }
  AppendError(to_client, error);
  block_failed_ = block_ != 0;
  const char type = input_[input_position_];
  skip_until_ = type == 'Q' || type == 'F' ? type : 'S';
}

std::optional<TxnId> Conversation::commit_in_doubt() const {
  return commit_ && passing_ == 0 ? std::optional(commit_->txn) : std::nullopt;
}

void Conversation::Resume(pooling::Open* open) {
  open->resume = true;
  open->cancel_key = cancel_key_;
  open->lost_block = block_;
  open->loss_reported = block_failed_;
  open->state = state_.Items();
  messages_sent_ = messages_read_ = intents_ = 0;
}

// Only a writer knows whether a request ends its block, and so whether it fails and leaves the
// block failed, fails and ends it (COMMIT), or succeeds (ROLLBACK). So the next session gets the
// request, inside the lost block. That is safe: without an Intent, nothing of it has committed or
// ever will.
bool Conversation::PutRequestBack() {
  if (!request_.copy || request_.answered || request_.committed || commit_ || pinned())
    return false;
  input_ = *request_.copy + input_.substr(std::exchange(input_position_, 0));
  body_left_ = 0;
  request_ = {};
  return true;
}

void Conversation::ApplyFate(pooling::Fate fate, Bytes* to_client) {
  const PendingCommit commit = *std::exchange(commit_, std::nullopt);
  block_ = 0;  // a commit ends its block either way
  if (fate == pooling::Fate::kAborted) return;
  request_.committed = true;
  // An answer that does not apply leaves the request unfinished.
  if (fate == pooling::Fate::kCommitted) (void)Apply(commit.answer, to_client).ok();
}

Conversation::Loss Conversation::Recover(pooling::Fate fate, Bytes* to_client) {
  held_ = {};
  receipt_due_ = must_leave_ = false;
  if (!logged_in_ || passing_ > 0) {
    if (!logged_in_) AppendFatal(to_client, {"57P03", "the writer was lost during the login"});
    ended_ = true;
    return Loss::kInterrupted;
  }
  if (PutRequestBack()) return Loss::kRolledBack;
  if (commit_) ApplyFate(fate, to_client);
  discarding_ = true;  // the rest of a message that was being forwarded
  const bool unfinished = request_.open && request_.last_work > request_.done && !request_.failed;
  if (!pinned()) return EndRequest(to_client);
  if (!unfinished) EndRequest(to_client);
  AppendFatal(to_client,
              unfinished && request_.committed ? UnknownOutcomeError() : PinnedError(pin_));
  ended_ = true;
  return Loss::kPinned;
}

Conversation::Loss Conversation::EndRequest(Bytes* to_client) {
  const Request request = std::exchange(request_, {});
  Loss loss = block_ != 0 ? Loss::kRolledBack : Loss::kUnnoticed;
  if (!request.open) return loss;
  const bool unfinished = request.last_work > request.done;
  if (unfinished && !request.failed) {
    AppendError(to_client, request.committed ? UnknownOutcomeError() : RolledBackError());
    loss = request.committed ? Loss::kUnknown : Loss::kRolledBack;
  }
  const bool failed = unfinished || request.failed;
  block_failed_ = block_ != 0 && (block_failed_ || failed);
  const bool query_skipped = request.simple && request.extended && request.failed;
  if ((request.complete || request.simple) && !query_skipped) {
    AppendReadyForQuery(to_client, TransactionStatus());
  } else if (failed) {
    skip_until_ = 'S';
  }
  return loss;
}

}  // namespace borealis::proxy
