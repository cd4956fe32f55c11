// Passes a session's messages on to the client, and takes its notes out of them.
#include <algorithm>

#include "proxy/protocol/conversation.h"

namespace borealis::proxy {
namespace {

// A flush is held back until it is complete, so that a lost session never leaves the client with
// half a message, or with an answer whose notes are missing. Longer ones pass as they arrive.
constexpr size_t kHeldBytesMax = 1u << 20;
constexpr size_t kNoteBytesMax = 4 * pooling::kStateBytesMax;

constexpr uint32_t kAuthenticationOk = 0;
constexpr uint32_t kAuthenticationSaslFinal = 12;

}  // namespace

Status Conversation::FromWriter(ByteView data, bool flush_ends, Bytes* to_client) {
  const ByteView passed = data.substr(0, passing_);
  *to_client += passed;
  passing_ -= passed.size();
  data.remove_prefix(passed.size());
  Bytes held;
  if (!held_.empty() || !flush_ends) {
    held_ += data;
    if (!flush_ends && held_.size() < kHeldBytesMax) return Status::Ok();
    held.swap(held_);
    data = held;
  }
  ASSIGN_OR_RETURN(const ByteView rest, Apply(data, to_client));
  if (rest.empty()) return Status::Ok();
  if (flush_ends) return Corruption("a session's flush ends inside a message");
  const size_t size = rest.size() < kMessageHeaderBytes ? 0 : MessageSize(rest);
  if (rest[0] != pooling::kNoteMessage && size > kHeldBytesMax) {
    Observe(rest[0], rest.substr(kMessageHeaderBytes));
    *to_client += rest;
    passing_ = size - rest.size();
    return Status::Ok();
  }
  if (size > kNoteBytesMax) return Corruption("a session's note is too long");
  held_ = rest;
  return Status::Ok();
}

Result<ByteView> Conversation::Apply(ByteView messages, Bytes* to_client) {
  to_client->reserve(to_client->size() + messages.size());
  while (messages.size() >= kMessageHeaderBytes && MessageSize(messages) <= messages.size()) {
    const ByteView message = messages.substr(0, MessageSize(messages));
    if (message.size() < kMessageHeaderBytes) return Corruption("a session's message is too short");
    messages.remove_prefix(message.size());
    const ByteView body = message.substr(kMessageHeaderBytes);
    if (message[0] == pooling::kNoteMessage) {
      RETURN_IF_ERROR(ApplyNote(body));
    } else {
      Observe(message[0], body);
      *to_client += message;
    }
  }
  return messages;
}

Status Conversation::ApplyNote(ByteView body) {
  ASSIGN_OR_RETURN(const pooling::Note note, pooling::DecodeNote(body));
  if (const auto* item = std::get_if<pooling::StateItem>(&note)) {
    state_.Set(item->key, item->value);
  } else if (const auto* progress = std::get_if<pooling::Progress>(&note)) {
    messages_read_ = progress->messages_read;
    // A note with a lower count was written before the last Intent, and flushed after it.
    if (progress->intents == intents_) commit_.reset();
    request_.done = std::max(request_.done, progress->committed_upto);
    request_.committed = request_.committed || progress->committed;
    must_leave_ = progress->must_leave;
    block_ = progress->block;
    pin_ = progress->pin;
  } else if (const auto* intent = std::get_if<pooling::Intent>(&note)) {
    ++intents_;
    request_.committed = request_.committed || intent->after_commit;
    commit_ = PendingCommit{intent->txn, Bytes(intent->answer)};
    receipt_due_ = true;
  } else if (const auto* admission = std::get_if<pooling::Admission>(&note)) {
    admission_ = *admission;
  }
  return Status::Ok();
}

void Conversation::Observe(char type, ByteView body) {
  request_.answered = true;
  if (commit_) commit_->answer.clear();  // it would repeat what the client gets now
  if (type == 'Z' && !body.empty()) {
    OnReady(body[0]);
  } else if (type == 'E') {
    request_.failed = true;
    if (std::exchange(request_.copying, false)) request_.complete = request_.simple;
    ended_ = ended_ || body.starts_with("SFATAL");
  } else if (type == 'G' || type == 'W') {  // CopyInResponse, CopyBothResponse
    request_.copying = true;
    request_.complete = false;
  } else if (type == 'R' && body.size() >= 4) {
    const uint32_t code = GetU32BE(body.data());
    asked_ = code != kAuthenticationOk && code != kAuthenticationSaslFinal;
  } else if (type == 'K' && body.size() == 8) {
    cancel_key_ = GetU64BE(body.data());
  }
}

void Conversation::OnReady(char status) {
  logged_in_ = true;
  block_failed_ = status == 'E';
  if (messages_read_ >= request_.last_command) {
    request_ = {};
    return;
  }
  // A COPY has failed, so a Sync that was sent during it counted. More of the request is under way.
  request_.failed = false;
  request_.copy.reset();
}

}  // namespace borealis::proxy
