// The payload of kHoldings: what a member stores (docs/design/log-only-members.md). Members send it
// to each other from level 3 on, to writers when `has_rows` changes, and to a backup that asks.
//
//   u8 flags (1 has_rows, 2 wants_rows, 4 reopening), u64 flushed, decided, log_first, log_last
#pragma once

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"

namespace borealis::wire {

struct Holdings {
  bool has_rows = true;
  bool wants_rows = true;  // this process was started without --log-only
  bool reopening = false;  // has fetched the rows, and is about to restart on them
  LogIndex flushed;        // by its store
  LogIndex decided;        // committed, and on its disk
  LogIndex log_first;
  LogIndex log_last;

  bool is_full() const { return has_rows && wants_rows; }
  friend bool operator==(const Holdings&, const Holdings&) = default;
};

Bytes EncodeHoldings(const Holdings& holdings);
// Fails with kCorruption.
Result<Holdings> DecodeHoldings(ByteView payload);

}  // namespace borealis::wire
