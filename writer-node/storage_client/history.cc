// Asks the leader which version a time stands for.
#include "common/wire/history.h"

#include "writer-node/storage_client/storage_client.h"

namespace borealis::storage_client {

Result<Version> StorageClient::VersionAt(env::WallTime time, Milliseconds timeout) {
  const wire::LogTime asked(static_cast<uint64_t>(time.time_since_epoch().count()));
  ASSIGN_OR_RETURN(
      const Bytes payload,
      members_.CallLeader(wire::FrameType::kHistory, wire::EncodeHistory(asked),
                          wire::FrameType::kHistoryReply, loop_.clock().Monotonic() + timeout));
  ASSIGN_OR_RETURN(const wire::HistoryReply reply, wire::DecodeHistoryReply(payload));
  return reply.version;
}

}  // namespace borealis::storage_client
