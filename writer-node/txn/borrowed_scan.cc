// Scans that leave stored rows where they are, and what a caller needs to read a range elsewhere.
#include <utility>

#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {

Status Txn::ScanBorrowed(const ScanSpec& spec, ReadRecord record, BorrowedPage* page) {
  RETURN_IF_ERROR(EnsureSnapshot().status());
  RETURN_IF_ERROR(manager_->reader()->ScanBorrowed(snapshot_, spec, page));
  const auto from = [&]() -> ByteView {
    return spec.reverse && page->more ? page->resume : spec.start;
  };
  const auto to = [&]() -> ByteView {
    return !spec.reverse && page->more ? page->resume : spec.end;
  };
  if (HasWritesIn(from(), to())) page->Adopt(WithOwnWrites(spec, page->Copy()));
  RETURN_IF_ERROR(buffer_->status());
  if (record == ReadRecord::kFetched) return NoteRangeRead(from(), to());
  NoteRead(from(), to());
  return Status::Ok();
}

Residency Txn::ResidencyOf(ByteView start, ByteView end) const {
  return manager_->reader()->ResidencyOf(start, end);
}

bool Txn::HasWritesIn(ByteView start, ByteView end) const {
  if (!buffer_->has_writes() || (!end.empty() && start >= end)) return false;
  return WriteBuffer::Cursor(*buffer_, start, end).NextWrite();
}

Status Txn::NoteRangeRead(ByteView start, ByteView end) {
  NoteRead(start, end);
  return RecordRead(start, end);
}

storage_client::Storage* Txn::storage() const {
  return manager_->storage();
}

}  // namespace borealis::txn
