// Decides where a scan jumps ahead in an index, and how many entries it reads there. A group is the
// entries that agree in the first few columns. Internal to the executor.
//
// A jump costs as much as reading many entries. So a scan whose groups are small reads ever longer
// pages, like a plain scan, and jumps only at the end of each.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "writer-node/executor/index_keys.h"

namespace borealis::executor {

// [start, end) of one index.
struct KeyRange {
  Bytes start;
  Bytes end;
};

class GroupJumps {
 public:
  static constexpr uint32_t kShortPageRows = 8;

  // Borrows `keys`.
  GroupJumps(const IndexKeys* keys, size_t columns) : keys_(*keys), columns_(columns) {}

  // Returns how many of the first entries are in the group of `key`.
  SqlResult<size_t> CountInGroup(ByteView key, std::span<const txn::RowView> entries) const;
  // Moves the near end of `spec` past that group, unless it is there already.
  SqlStatus JumpOverGroup(ByteView key, txn::ScanSpec* spec) const;

  // Says which entries of each group are wanted: those whose further columns, put right behind the
  // index's prefix, lie in these ranges. They are ascending and apart.
  void SetWanted(std::vector<KeyRange> ranges);
  // Moves the near end of `spec` to the next key that may be wanted after `key`.
  SqlStatus JumpToWanted(ByteView key, txn::ScanSpec* spec) const;
  SqlStatus DropUnwanted(std::vector<txn::RowView>* entries) const;

  // Returns whether the groups in a page are so small that jumping over them does not pay.
  SqlResult<bool> HasSmallGroups(std::span<const txn::RowView> entries) const;
  // Returns the length of a page after a jump. A few are long, to notice that groups became small.
  uint32_t PageRowsAfterJump() { return ++jumps_ % 8 == 0 ? 256 : kShortPageRows; }

 private:
  const IndexKeys& keys_;
  const size_t columns_;
  std::vector<KeyRange> wanted_;  // without the index's prefix
  uint32_t jumps_ = 0;
};

}  // namespace borealis::executor
