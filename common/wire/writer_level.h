// Tells the leader which level a writer knows, and the writer which one is in force
// (docs/design/versions.md). A member of release 0.2 answers kError with kUnsupported.
#pragma once

#include <cstdint>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"

namespace borealis::wire {

// The payload of kWriterLevel.
struct WriterLevel {
  Incarnation incarnation;
  uint32_t level_max = 0;
};
Bytes EncodeWriterLevel(const WriterLevel& report);
Result<WriterLevel> DecodeWriterLevel(ByteView payload);

// The payload of kWriterLevelReply.
Bytes EncodeLevelInForce(uint32_t level);
Result<uint32_t> DecodeLevelInForce(ByteView payload);

}  // namespace borealis::wire
