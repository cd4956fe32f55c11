#include "common/wire/feed.h"

#include "common/wire/keys.h"

namespace borealis::wire {
namespace {

constexpr uint8_t kFeedHeadFormat = 1;
// Far above any transaction, and far below what could make the position overflow.
constexpr uint64_t kAppendLengthMax = uint64_t{1} << 44;

}  // namespace

ByteView FeedHeadPrefix() {
  static const Bytes* const prefix =
      new Bytes(MakeKeyPrefix(Keyspace::kUser, kFeedTable, IndexId(1)));
  return *prefix;
}

Bytes FeedHeadKey(Lsn end) {
  Bytes key(FeedHeadPrefix());
  PutU64BE(&key, end.value());
  return key;
}

Bytes FeedPagePrefix(const TxnId& pages) {
  Bytes key = MakeKeyPrefix(Keyspace::kUser, kFeedTable, IndexId(2));
  PutU64BE(&key, pages.incarnation.value());
  PutU64BE(&key, pages.sequence);
  return key;
}

Bytes FeedPageKey(const TxnId& pages, uint64_t number) {
  Bytes key = FeedPagePrefix(pages);
  PutU64BE(&key, number);
  return key;
}

Bytes EncodeAppend(const FeedHead& head) {
  Bytes out;
  PutU64(&out, head.length);
  PutU8(&out, kFeedHeadFormat);
  PutVarint(&out, head.database);
  PutVarint(&out, head.pages.incarnation.value());
  PutVarint(&out, head.pages.sequence);
  out += head.changes;
  return out;
}

uint64_t AppendLength(ByteView value) {
  const uint64_t length = ByteReader(value).U64();
  return length <= kAppendLengthMax ? length : 0;
}

Bytes StoredFeedHead(ByteView append, Version version, LogTime time) {
  Bytes out;
  out.reserve(16 + append.size());
  PutU64(&out, version.value());
  PutU64(&out, time.value());
  out += append;
  return out;
}

Result<FeedHead> DecodeFeedHead(ByteView key, ByteView value) {
  FeedHead head;
  ByteReader suffix(KeySuffix(key));
  head.end = Lsn(suffix.U64BE());
  ByteReader in(value);
  head.version = Version(in.U64());
  head.time = LogTime(in.U64());
  head.length = in.U64();
  const uint8_t format = in.U8();
  head.database = static_cast<uint32_t>(in.Varint());
  head.pages.incarnation = Incarnation(in.Varint());
  head.pages.sequence = in.Varint();
  head.changes = in.Take(in.left());
  const bool fits =
      head.pages ? head.changes.empty() : head.length == FeedLength(head.changes.size());
  if (!suffix.done() || !in.done() || format != kFeedHeadFormat || !fits ||
      head.length > head.end.value()) {
    return Corruption("change feed: the head under key " + ToHex(key) + " is malformed");
  }
  return head;
}

}  // namespace borealis::wire
