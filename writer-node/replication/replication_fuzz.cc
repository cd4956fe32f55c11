// The rows of the change feed and of slots, and the commands of the replication protocol.
#include "common/base/check.h"
#include "common/testing/fuzz/fuzz.h"
#include "writer-node/catalog/encoding.h"
#include "writer-node/catalog/feed_records.h"
#include "writer-node/replication/commands.h"
#include "writer-node/replication/slot_rows.h"

namespace borealis::testing {
namespace {

template <typename T, typename Encode>
void Survives(ByteView input, Result<T> (*decode)(ByteView), Encode encode) {
  const Result<T> value = decode(input);
  if (!value.ok()) return;
  const Bytes once = encode(*value);
  BOREALIS_CHECK(encode(*decode(once)) == once);
}

}  // namespace

void FuzzOne(ByteView input) {
  Survives(input, replication::DecodeSlot, replication::EncodeSlot);
  Survives(input, replication::DecodeTrimState, replication::EncodeTrimState);
  Survives(input, catalog::DecodeFeedRelation, catalog::EncodeFeedRelation);
  Survives(input, catalog::DecodePublication, [](const auto& p) { return catalog::Encode(p); });
  const auto head = wire::DecodeFeedHead(wire::FeedHeadKey(wire::kFirstLsn), input);
  BOREALIS_CHECK(!head.ok() || head->start() <= head->end);
  for (ByteReader in(input); in.left() > 0 && catalog::DecodeFeedRecord(&in).ok();) {
  }
  const auto command = replication::ParseCommand(input);
  BOREALIS_CHECK(command.ok() || !command.status().message().empty());
}

std::vector<Bytes> FuzzSeeds() {
  const catalog::FeedRelation relation{
      "public", "t", 'd', {{"id", 23}}, {{16400, "p", 15, 0, 0, "", "", "(id > 1)", {0}}}};
  Bytes record;
  catalog::AppendFeedRecord({catalog::FeedRecord::Kind::kUpdate, 16401, "old", "new"}, &record);
  wire::FeedHead head;
  head.length = wire::FeedLength(record.size());
  head.changes = record;
  return {replication::EncodeSlot({"s", 5, "uuid", wire::kFirstLsn, 7}),
          replication::EncodeTrimState({wire::kFirstLsn, "page"}),
          catalog::EncodeFeedRelation(relation),
          catalog::Encode(catalog::PublicationDescriptor{16400, 5, "p"}),
          record,
          wire::StoredFeedHead(wire::EncodeAppend(head), Version(9), wire::LogTime(1)),
          "CREATE_REPLICATION_SLOT \"s\" TEMPORARY LOGICAL pgoutput (SNAPSHOT 'use')",
          "START_REPLICATION SLOT s LOGICAL 0/1A (proto_version '3', publication_names 'p')"};
}

}  // namespace borealis::testing
