#include "common/locks/ranges.h"

#include "common/wire/keys.h"

namespace borealis::locks {
namespace {

constexpr size_t kBoundBytesMax = 256;

}  // namespace

Bytes RangePrefix(ByteView key) {
  Bytes prefix(key.substr(0, wire::kTableLockKeyBytes));
  PutU32BE(&prefix, UINT32_MAX);
  return prefix;
}

bool IsRangeKey(ByteView key) {
  return key.size() >= wire::kIndexPrefixBytes &&
         GetU32BE(key.data() + wire::kTableLockKeyBytes) == UINT32_MAX;
}

Bytes RangeKey(ByteView first, ByteView last) {
  Bytes range = RangePrefix(first);
  PutString(&range, first.substr(0, kBoundBytesMax));
  PutString(&range, last.substr(0, kBoundBytesMax));
  return range;
}

bool RangeContains(ByteView range, ByteView key) {
  ByteReader in(wire::KeySuffix(range));
  const ByteView first = in.String();
  const ByteView last = in.String();
  key = key.substr(0, kBoundBytesMax);
  return in.done() && first <= key && key <= last;
}

}  // namespace borealis::locks
