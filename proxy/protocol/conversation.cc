// Decides which of the client's messages go to the session, and when.
#include "proxy/protocol/conversation.h"

#include <algorithm>

namespace borealis::proxy {
namespace {

constexpr size_t kRequestCopyBytesMax = 64u << 10;
constexpr size_t kInputKeepBytes = 2u << 10;

bool BelongsToCopy(char type) {
  return type == 'd' || type == 'c' || type == 'f';
}

}  // namespace

void Conversation::Receive(ByteView bytes) {
  input_.erase(0, std::exchange(input_position_, 0));
  input_ += bytes;
}

void Conversation::CompactInput() {
  if (input_position_ < input_.size()) return;
  input_position_ = 0;
  input_.clear();
  if (input_.capacity() > kInputKeepBytes) Bytes().swap(input_);
}

bool Conversation::TakesMessages() const {
  if (!logged_in_) return asked_;
  // After an error in the extended protocol, a session ignores a Query too and waits for Sync.
  return !request_.complete || (request_.simple && request_.extended && request_.failed);
}

Conversation::Need Conversation::Forward(size_t credit, Bytes* to_writer, Bytes* to_client) {
  while (!ended_) {
    CompactInput();
    const ByteView input = ByteView(input_).substr(input_position_);
    if (body_left_ == 0) {
      if (!TakesMessages()) return Need::kAnswer;
      if (input.size() < kMessageHeaderBytes) return Need::kInput;
      if (const std::optional<Need> need = StartMessage(input, credit, to_client)) return *need;
    }
    if (input.empty()) return Need::kInput;
    if (!discarding_ && credit == 0) return Need::kCredit;
    const ByteView part = input.substr(0, discarding_ ? body_left_ : std::min(body_left_, credit));
    input_position_ += part.size();
    body_left_ -= part.size();
    if (discarding_) continue;
    credit -= part.size();
    *to_writer += part;
    if (request_.copy && request_.copy->size() + part.size() > kRequestCopyBytesMax) {
      request_.copy.reset();
    }
    if (request_.copy) *request_.copy += part;
  }
  return Need::kClose;
}

// Types and lengths are the session's to judge. Only what would derail the framing is refused here.
std::optional<Conversation::Need> Conversation::StartMessage(ByteView header, size_t credit,
                                                             Bytes* to_client) {
  const char type = header[0];
  const size_t size = MessageSize(header);
  if (size < kMessageHeaderBytes) AppendFatal(to_client, {"08P01", "invalid message length"});
  if (size < kMessageHeaderBytes || type == 'X') {
    ended_ = true;
    return Need::kClose;
  }
  // Between requests, a Flush and the rest of a failed COPY have no effect and get no answer.
  const bool stray = logged_in_ && !request_.open && (type == 'H' || BelongsToCopy(type));
  discarding_ = stray || skip_until_ != 0;
  if (!discarding_ && credit == 0) return Need::kCredit;
  body_left_ = size;
  if (!logged_in_) {
    asked_ = false;
  } else if (!discarding_) {
    CountForwarded(type);
  } else if (skip_until_ != 0 && type == skip_until_) {
    skip_until_ = 0;
    AppendReadyForQuery(to_client, TransactionStatus());
  }
  return std::nullopt;
}

void Conversation::CountForwarded(char type) {
  Request& request = request_;
  if (!request.open) {
    request = {};
    request.open = true;
    request.done = messages_sent_;
    if (block_ != 0) request.copy.emplace();
  }
  ++messages_sent_;
  if (type != 'S' && type != 'H') request.last_work = messages_sent_;
  if (BelongsToCopy(type)) {
    if (type != 'd' && std::exchange(request.copying, false)) request.complete = request.simple;
    return;
  }
  request.last_command = messages_sent_;
  if (request.copying) return;
  request.simple = type == 'Q' || type == 'F';
  request.complete = request.simple || type == 'S';
  request.extended = request.extended || !request.complete;
}

}  // namespace borealis::proxy
