// The frames of common/wire/history.h.
#include "common/wire/history.h"
#include "storage-node/service/service.h"

namespace borealis::service {

void Service::OnHistory(SessionId id, wire::FrameType type, uint64_t request_id, ByteView payload) {
  const auto reply_type = static_cast<wire::FrameType>(static_cast<uint8_t>(type) + 1);
  const auto reply = [alive = alive_, id, request_id, reply_type](Result<Bytes> result) {
    if (*alive == nullptr) return;
    if (!result.ok()) return (*alive)->SendError(id, request_id, result.status());
    (*alive)->Send(id, request_id, {reply_type, std::move(*result)});
  };
  if (type == wire::FrameType::kLogRead) {
    const auto read = wire::DecodeLogRead(payload);
    return read.ok() ? replica_.ReadLog(*read, reply) : reply(read.status());
  }
  if (type == wire::FrameType::kHold) {
    const auto hold = wire::DecodeHold(payload);
    if (!hold.ok()) return reply(hold.status());
    return replica_.Hold(
        *hold, [reply](const Status& status) { status.ok() ? reply(Bytes()) : reply(status); });
  }
  const auto time = wire::DecodeHistory(payload);
  if (!time.ok()) return reply(time.status());
  replica_.History(*time, [reply](const Result<wire::HistoryReply>& history) {
    history.ok() ? reply(wire::EncodeHistoryReply(*history)) : reply(history.status());
  });
}

}  // namespace borealis::service
