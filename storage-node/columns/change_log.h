// Remembers the changes of a segment's range of keys since the segment was built.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "storage-node/mvcc/store.h"

namespace borealis::columns {

// The state of one changed key at some version. Borrows from a ChangeLog.
struct Change {
  ByteView key;
  ByteView value;
  bool is_delete = false;
};

// Is not thread-safe. A scan works on a copy.
class ChangeLog {
 public:
  // Appends a mutation. They must arrive in the order of the replicated log.
  void Add(const mvcc::Mutation& mutation);
  // Notes how a large transaction has ended. Does nothing if none of its rows is here.
  void End(const mvcc::EndedRecord& ended);
  // Forgets the changes of `end` and all later keys.
  void DropFrom(ByteView end);

  // Returns the last change that `version` sees of each key in [start, end), in key order.
  std::vector<Change> VisibleAt(Version version, ByteView start, ByteView end) const;

  size_t size() const { return size_; }
  size_t memory_bytes() const { return entries_.capacity(); }

 private:
  Bytes entries_;
  size_t size_ = 0;
  // The version at which each large transaction has committed; none while it is open or if it was
  // aborted.
  std::map<LargeRecord, Version> commits_;
};

}  // namespace borealis::columns
