#include "storage-node/columns/change_log.h"

#include <algorithm>
#include <utility>

namespace borealis::columns {
namespace {

mvcc::Mutation ReadLogEntry(ByteReader* in) {
  mvcc::Mutation mutation;
  mutation.version = Version(in->U64());
  mutation.record = LargeRecord(in->U32());
  mutation.is_delete = in->U8() != 0;
  mutation.key = in->String();
  mutation.value = in->String();
  return mutation;
}

}  // namespace

void ChangeLog::Add(const mvcc::Mutation& mutation) {
  PutU64(&entries_, mutation.version.value());
  PutU32(&entries_, mutation.record.value());
  PutU8(&entries_, mutation.is_delete ? 1 : 0);
  PutString(&entries_, mutation.key);
  PutString(&entries_, mutation.value);
  ++size_;
  if (mutation.record) commits_.try_emplace(mutation.record);
}

void ChangeLog::End(const mvcc::EndedRecord& ended) {
  const auto found = commits_.find(ended.record);
  if (found != commits_.end()) found->second = ended.version;
}

void ChangeLog::DropFrom(ByteView end) {
  Bytes all;
  all.swap(entries_);
  size_ = 0;
  for (ByteReader in(all); in.left() > 0;) {
    const mvcc::Mutation mutation = ReadLogEntry(&in);
    if (mutation.key < end) Add(mutation);
  }
}

// The store orders the versions of a key by their stamps, and stamps rise with the log. So the
// version that a read finds there is the last one here that it sees.
std::vector<Change> ChangeLog::VisibleAt(Version version, ByteView start, ByteView end) const {
  std::vector<Change> changes;
  changes.reserve(size_);
  for (ByteReader in(entries_); in.left() > 0;) {
    const mvcc::Mutation mutation = ReadLogEntry(&in);
    const Version committed = mutation.record ? commits_.at(mutation.record) : mutation.version;
    if (!committed || committed > version || mutation.key < start || mutation.key >= end) continue;
    changes.push_back({mutation.key, mutation.value, mutation.is_delete});
  }
  std::ranges::stable_sort(changes, {}, &Change::key);
  size_t kept = 0;
  for (size_t i = 0; i < changes.size(); ++i) {
    if (i + 1 == changes.size() || changes[i + 1].key != changes[i].key) {
      changes[kept++] = changes[i];
    }
  }
  changes.resize(kept);
  return changes;
}

}  // namespace borealis::columns
