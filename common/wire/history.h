// Messages about the past: holds, the version at a time, and reading the committed log
// (docs/design/history.md). Decoders borrow from the payload and return kCorruption for bad bytes.
#pragma once

#include <optional>
#include <vector>

#include "common/wire/log_entry.h"

namespace borealis::wire {

// Keeps old versions, or the log, from `position` on. This is the body of a Hold entry and the
// payload of a kHold frame, whose reply is empty. A hold replaces the one of the same name.
struct Hold {
  enum class Kind : uint8_t { kVersion = 1, kLog = 2 };
  Kind kind = Kind::kVersion;
  ByteView name;          // 1 to kHoldNameBytesMax bytes
  uint64_t position = 0;  // a version or a log index
  uint32_t seconds = 0;   // of log time until it expires; 0 releases the hold
};
inline constexpr size_t kHoldNameBytesMax = 128;
Bytes EncodeHold(const Hold& hold);
Result<Hold> DecodeHold(ByteView body);

// The state machine's position after an entry.
struct LogMark {
  LogIndex index;
  Version version;
  LogTime time;
  uint64_t verdict_hash = 0;
  friend bool operator==(const LogMark&, const LogMark&) = default;
};
void AppendLogMark(Bytes* out, const LogMark& mark);
LogMark ReadLogMark(ByteReader* in);

// kHistory asks the leader for the version at a time, or with no time for the newest version.
// kBelowHorizon: the time is too long ago. kInvalidArgument: it is in the future.
Bytes EncodeHistory(LogTime time);
Result<LogTime> DecodeHistory(ByteView payload);
struct HistoryReply {
  Version version;  // at the time that was asked for
  Version horizon;
  LogMark newest;
};
Bytes EncodeHistoryReply(const HistoryReply& reply);
Result<HistoryReply> DecodeHistoryReply(ByteView payload);

// kLogRead asks any member for committed entries from `first` on; with no `first`, only for its
// position. kBelowHorizon: its log does not reach back so far.
struct LogRead {
  LogIndex first;
  uint32_t bytes_max = 0;  // one entry is returned whatever its size
};
Bytes EncodeLogRead(const LogRead& read);
Result<LogRead> DecodeLogRead(ByteView payload);
struct LogData {
  LogMark newest;  // the last entry that the member has decided; none that follow are returned
  bool is_leader = false;
  std::vector<ByteView> entries;  // payloads; empty for those that belong to Raft
};
Bytes EncodeLogData(const LogData& data);
Result<LogData> DecodeLogData(ByteView payload);

}  // namespace borealis::wire
