// The keys and heads of the change feed (docs/design/change-feed.md, docs/formats/feed.md). It is
// stored like a user table that no catalog lists. Level 2.
#pragma once

#include <cstdint>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/wire/log_entry.h"

namespace borealis::wire {

// A position in the feed. It grows by the bytes of the changes, and clients see it as an LSN.
using Lsn = StrongId<struct LsnTag, uint64_t>;
// The position of an empty feed. PostgreSQL's clients take 0 for "none".
inline constexpr Lsn kFirstLsn{1u << 24};

inline constexpr TableId kFeedTable{1};

// Describes the changes of one transaction. They take the positions (end - length, end).
struct FeedHead {
  // Set by the state machine.
  Lsn end;
  Version version;
  LogTime time;

  uint64_t length = 0;  // FeedLength() of the changes
  uint32_t database = 0;
  // The changes are either here (borrowed), or in the pages under that id.
  ByteView changes;
  TxnId pages;

  Lsn start() const { return Lsn(end.value() - length); }
};

// Leaves one position before the first change, and one for the commit.
inline uint64_t FeedLength(uint64_t change_bytes) {
  return change_bytes + 2;
}

// Returns the key of an Op::kAppend, which is also the prefix of all stored heads.
ByteView FeedHeadPrefix();
Bytes FeedHeadKey(Lsn end);
Bytes FeedPagePrefix(const TxnId& pages);
Bytes FeedPageKey(const TxnId& pages, uint64_t number);

// Returns the value of an Op::kAppend.
Bytes EncodeAppend(const FeedHead& head);
// Returns the number of positions that such a value takes; 0 if it is malformed.
uint64_t AppendLength(ByteView value);
// Returns the row that the state machine stores for a valid one.
Bytes StoredFeedHead(ByteView append, Version version, LogTime time);
// Reads that row; kCorruption if it is malformed.
Result<FeedHead> DecodeFeedHead(ByteView key, ByteView value);

}  // namespace borealis::wire
