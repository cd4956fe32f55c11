// Range locks, which stand in for the row locks of a transaction that has too many.
//
// A range is held like a row lock whose key encodes its bounds, under an index id that no table
// has. So it is declared, delegated and released like one.
#pragma once

#include "common/wire/lock_messages.h"

namespace borealis::locks {

// Returns what the keys of all ranges begin with in the table of `key`.
Bytes RangePrefix(ByteView key);
bool IsRangeKey(ByteView key);
// Returns the key of a range from `first` through `last`, both of one index. It may be wider.
Bytes RangeKey(ByteView first, ByteView last);
bool RangeContains(ByteView range, ByteView key);

}  // namespace borealis::locks
