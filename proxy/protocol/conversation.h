// One client's exchange with the sessions that serve it, one after the other. Pure: bytes go in,
// bytes and decisions come out. docs/design/pooler.md.
//
// A request is what a client sends up to the message that ReadyForQuery answers. Only one is
// forwarded at a time, so a lost session takes at most one with it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/pooling/link.h"
#include "common/pooling/notes.h"
#include "proxy/protocol/messages.h"
#include "proxy/protocol/saved_state.h"

namespace borealis::proxy {

class Conversation {
 public:
  // Why Forward() has stopped.
  enum class Need : uint8_t {
    kInput,   // more bytes of the client
    kCredit,  // a session that takes more bytes
    kAnswer,  // the session's answer
    kClose,   // the conversation is over
  };
  // What the loss of a session has meant for the client.
  enum class Loss : uint8_t {
    kUnnoticed,    // nothing was under way, or it has been completed
    kRolledBack,   // its transaction fails with 40001, now or at its next statement
    kUnknown,      // it was told 08007
    kPinned,       // the conversation is over, as the session could not move
    kInterrupted,  // the conversation is over, in the middle of the login or of a message
  };

  explicit Conversation(SharedValues* shared) : state_(shared) {}

  // ---- from the client: conversation.cc
  void Receive(ByteView bytes);
  // Moves up to `credit` received bytes to `to_writer`; without a session it is 0.
  Need Forward(size_t credit, Bytes* to_writer, Bytes* to_client);

  // ---- from the session: answers.cc
  // Fails with kCorruption if the writer breaks the protocol.
  Status FromWriter(ByteView data, bool flush_ends, Bytes* to_client);
  // Returns true once for each Intent. Sending the receipt lets the commit leave.
  bool TakeReceiptDue() { return std::exchange(receipt_due_, false); }

  // ---- without a session: recovery.cc
  // Fails the request that Forward() has asked credit for, without ending the conversation.
  void Reject(const ClientError& error, Bytes* to_client);
  // Returns the transaction whose fate Recover() needs, if the session is lost now.
  std::optional<TxnId> commit_in_doubt() const;
  // Answers what the lost session has left unanswered. `fate` is that of commit_in_doubt().
  Loss Recover(pooling::Fate fate, Bytes* to_client);
  // Fills in what the next session resumes from, and starts counting its messages.
  void Resume(pooling::Open* open);

  bool logged_in() const { return logged_in_; }
  // Returns whether the client has been sent anything for its login or its open request.
  bool answered() const { return request_.answered; }
  // Returns whether the client is between transactions, and has all its answers.
  bool idle() const { return logged_in_ && !request_.open && block_ == 0 && passing_ == 0; }
  bool in_request() const { return request_.open || body_left_ > 0; }
  // Returns whether the client has been sent whole messages only.
  bool between_messages() const { return passing_ == 0; }
  bool pinned() const { return !pin_.empty(); }
  bool must_leave() const { return must_leave_; }
  bool ended() const { return ended_; }
  uint64_t cancel_key() const { return cancel_key_; }
  const pooling::Admission& admission() const { return admission_; }

 private:
  struct Request {
    bool open = false;       // a message of it has been forwarded
    bool complete = false;   // its last message too
    bool simple = false;     // it has a Query or FunctionCall, and so needs no Sync
    bool extended = false;   // it has messages of the extended protocol
    bool copying = false;    // the session takes CopyData, and ignores Sync
    bool answered = false;   // the client has been sent something
    bool failed = false;     // ... an error
    bool committed = false;  // something of it has committed, or may have
    // By their number in the session: the last message that is neither Sync nor Flush, the last
    // that is not of a COPY, and the last whose work is known to be done for good.
    uint64_t last_work = 0, last_command = 0, done = 0;
    std::optional<Bytes> copy;  // of its bytes, if it began in a block and they are few
  };
  struct PendingCommit {
    TxnId txn;
    Bytes answer;
  };

  // Returns none if the message's body can follow.
  std::optional<Need> StartMessage(ByteView header, size_t credit, Bytes* to_client);
  void CountForwarded(char type);
  bool TakesMessages() const;
  void CompactInput();

  // Returns the incomplete message that `messages` ends with.
  Result<ByteView> Apply(ByteView messages, Bytes* to_client);
  Status ApplyNote(ByteView body);
  void Observe(char type, ByteView body);
  void OnReady(char status);

  bool PutRequestBack();
  void ApplyFate(pooling::Fate fate, Bytes* to_client);
  Loss EndRequest(Bytes* to_client);
  char TransactionStatus() const;

  // The client's side.
  Bytes input_;  // used up to input_position_
  size_t input_position_ = 0;
  size_t body_left_ = 0;     // of the message that is being forwarded, its header included
  bool discarding_ = false;  // that message is dropped instead
  char skip_until_ = 0;      // drop messages up to one of this type, then send ReadyForQuery
  bool asked_ = false;       // the login waits for a message of the client
  Request request_;

  // The present session's side.
  Bytes held_;          // the beginning of a flush
  size_t passing_ = 0;  // of a long message whose beginning the client has
  uint64_t messages_sent_ = 0;
  uint64_t messages_read_ = 0;
  uint64_t intents_ = 0;
  std::optional<PendingCommit> commit_;
  bool receipt_due_ = false;
  bool must_leave_ = false;

  // What outlives a session.
  SavedState state_;
  std::string pin_;
  uint8_t block_ = 0;  // Progress::block
  bool block_failed_ = false;
  uint64_t cancel_key_ = 0;
  pooling::Admission admission_;
  bool logged_in_ = false;
  bool ended_ = false;
};

}  // namespace borealis::proxy
