// Payloads of kSequence and kSequenceReply, by which writers draw sequence values from the leader's
// memory. docs/design/sequences.md.
#pragma once

#include <cstdint>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"

namespace borealis::wire {

// The values first, first + increment, ... of one reservation. Arithmetic wraps, because `first`
// of a run that is used up may lie beyond the range of int64_t.
struct SequenceRun {
  uint64_t reservation = 0;  // unique in the cluster; 0: none
  int64_t first = 0;
  int64_t increment = 0;
  uint64_t count = 0;

  int64_t ValueAt(uint64_t position) const {
    return static_cast<int64_t>(static_cast<uint64_t>(first) +
                                position * static_cast<uint64_t>(increment));
  }
  // Returns the value before the first one.
  int64_t Previous() const { return ValueAt(UINT64_MAX); }
  // Removes up to `wanted` values from the front, and returns them.
  SequenceRun TakeFront(uint64_t wanted);
};

struct SequenceRequest {
  enum class Action : uint8_t {
    kTake = 1,      // up to `count` values
    kDeposit = 2,   // `run` was reserved at `version`; the sender keeps its first `count` values
    kGiveBack = 3,  // `run` was taken and not used
    kPeek = 4,      // asks what is left
    kFreeze = 5,    // does the same, and no more of it is handed out
  };
  Action action = Action::kTake;
  ByteView key;  // of the sequence's state row
  uint64_t count = 0;
  SequenceRun run = {};
  Version version = {};
};

struct SequenceReply {
  enum class Outcome : uint8_t {
    kDone = 1,     // `run` was taken or, for kPeek and kFreeze, is what is left
    kReserve = 2,  // the sender is to reserve about `count` values; `run` is what was left
    kWait = 3,     // another sender is reserving: ask again
  };
  Outcome outcome = Outcome::kDone;
  uint64_t count = 0;
  SequenceRun run = {};
};

Bytes EncodeSequenceRequest(const SequenceRequest& request);
Result<SequenceRequest> DecodeSequenceRequest(ByteView payload);
Bytes EncodeSequenceReply(const SequenceReply& reply);
Result<SequenceReply> DecodeSequenceReply(ByteView payload);

}  // namespace borealis::wire
