// A transaction's part of the change feed (docs/design/change-feed.md).
//
// Each call of RecordChanges() is one page in the write buffer, so pages spill, and follow
// savepoints and restarted statements, as rows do. Page numbers are never reused: a page that was
// undone leaves a gap.
#include "common/wire/feed.h"
#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {
namespace {

// Changes up to this size move into the head, which saves their reader a scan.
constexpr size_t kInlineChangeBytesMax = 64u << 10;

}  // namespace

Status Txn::RecordChanges(uint32_t database, ByteView records) {
  RETURN_IF_ERROR(CheckWritable());
  if (records.size() > wire::kRequestBytesMax - (8u << 20)) {
    return Fail(FailureKind::kTooLarge, Code::kResourceExhausted,
                "the old and new row of a published change are longer than 120 MiB together");
  }
  if (!feed_.pages) feed_.pages = {manager_->storage_->incarnation(), ++manager_->feed_pages_};
  feed_.database = database;
  buffer_->Change(wire::FeedPageKey(feed_.pages, feed_.next_page++), 0, [&](KeyAccess* access) {
    access->base_of(AccessKind::kWriteUnchecked) = BaseNow();
    access->write_kind = AccessKind::kWriteUnchecked;
    access->op = wire::Op::kPut;
    access->value = records;
  });
  return CheckSize();
}

bool Txn::IsNewDescription(uint32_t table, ByteView description) {
  Bytes& last = feed_.described[table];
  if (last == description) return false;
  last = description;
  OnUndo([this, table] { feed_.described.erase(table); });
  return true;
}

void Txn::SealChanges() {
  if (!feed_.pages) return;
  const Bytes prefix = wire::FeedPagePrefix(feed_.pages);
  uint64_t bytes = 0;
  Bytes changes;
  std::vector<Bytes> keys;
  for (WriteBuffer::Cursor page(*buffer_, prefix, wire::PrefixEnd(prefix)); page.NextWrite();) {
    bytes += page.access().value.size();
    if (bytes > kInlineChangeBytesMax) continue;
    changes += page.access().value;
    keys.emplace_back(page.key());
  }
  if (bytes == 0) return;
  wire::FeedHead head;
  head.length = wire::FeedLength(bytes);
  head.database = feed_.database;
  if (bytes > kInlineChangeBytesMax) {
    head.pages = feed_.pages;
  } else {
    head.changes = changes;
    for (const Bytes& key : keys) buffer_->Amend(key, [](KeyAccess* page) { *page = {}; });
  }
  feed_.head = wire::EncodeAppend(head);
}

void Txn::AddFeedHead(wire::RequestBuilder* builder) const {
  if (feed_.head.empty()) return;
  builder->AddPoint(AccessKind::kWriteUnchecked, wire::Op::kAppend, wire::FeedHeadPrefix(),
                    feed_.head, Version());
}

}  // namespace borealis::txn
