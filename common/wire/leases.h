// Messages of read leases between writers and the leader, and the log entry that allows them
// (docs/design/read-leases.md). Integers are little-endian.
//
//   kLeaseMessage  u8 type, u64 asked_at, u64 term, u64 index
//   kLeaseNotice   u8 flags (1 grants, 2 acknowledge), u64 asked_at, u64 term, u64 announced,
//                  u64 decided, u64 version
//   kReadLeases    u8 allowed (0 or 1)
#pragma once

#include <cstdint>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"

namespace borealis::wire {

// From a writer. It has no reply: an ask that is not granted is dropped.
struct LeaseMessage {
  enum class Type : uint8_t { kAsk = 1, kAcknowledge, kRelease };
  Type type = Type::kAsk;
  uint64_t asked_at = 0;  // kAsk: microseconds on the writer's clock; the leader only echoes it
  Term term = {};         // kAcknowledge
  LogIndex index = {};    // kAcknowledge: the announced index
};
Bytes EncodeLeaseMessage(const LeaseMessage& message);
Result<LeaseMessage> DecodeLeaseMessage(ByteView payload);

// From the leader to a holder.
struct LeaseNotice {
  bool grants = false;  // a lease that began at `asked_at`
  bool acknowledge = false;
  uint64_t asked_at = 0;
  Term term = {};
  LogIndex announced = {};  // the leader's last entry
  LogIndex decided = {};    // the last one that it has certified,
  Version version = {};     // and the version after that
};
Bytes EncodeLeaseNotice(const LeaseNotice& notice);
Result<LeaseNotice> DecodeLeaseNotice(ByteView payload);

// Returns a whole log entry; the decoder takes its body.
Bytes EncodeReadLeases(bool allowed);
Result<bool> DecodeReadLeases(ByteView body);

}  // namespace borealis::wire
