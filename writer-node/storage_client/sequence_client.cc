#include "writer-node/storage_client/sequence_client.h"

#include <tuple>

#include "writer-node/storage_client/members.h"

namespace borealis::storage_client {
namespace {

constexpr env::Duration kSequenceAskTimeout = std::chrono::seconds(10);
constexpr env::Duration kSequenceTellTimeout = std::chrono::milliseconds(500);

}  // namespace

Result<wire::SequenceReply> SequenceClient::Ask(const wire::SequenceRequest& request) {
  const env::MonotonicTime deadline =
      env::CurrentFiberLoop().clock().Monotonic() + kSequenceAskTimeout;
  ASSIGN_OR_RETURN(
      const Bytes reply,
      members_->CallLeader(wire::FrameType::kSequence, wire::EncodeSequenceRequest(request),
                           wire::FrameType::kSequenceReply, deadline));
  return wire::DecodeSequenceReply(reply);
}

// The reply is awaited, so that whoever hears of this statement's end finds the values there.
void SequenceClient::Tell(const wire::SequenceRequest& request) {
  std::ignore = members_->Call(members_->leader(), wire::FrameType::kSequence,
                               wire::EncodeSequenceRequest(request), kSequenceTellTimeout);
}

}  // namespace borealis::storage_client
