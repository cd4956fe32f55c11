// A key range [start, end) of one index: all its rows at the version `since`, and every change that
// the stream has brought after that.
#pragma once

#include <cstdint>
#include <list>
#include <optional>
#include <span>
#include <vector>

#include "writer-node/buffer_pool/change_log.h"
#include "writer-node/buffer_pool/key_head.h"
#include "writer-node/buffer_pool/packed_rows.h"

namespace borealis::buffer_pool {

struct Page {
  Page(ByteView from, ByteView to, Version version, std::span<const RowView> sorted_rows);

  // Returns whether the page ends after `key`, whose head is `head`.
  bool EndsAfter(ByteView key, const LongHead& head) const {
    return head != end_head ? head < end_head : key < end;
  }
  // Returns the value of a key of the page. Requires version >= since, as does Read().
  std::optional<ByteView> Find(ByteView key, Version version) const;
  // Appends its rows within [from, to), which must overlap the page, until `out` has `rows_max`.
  void Read(Version version, ByteView from, ByteView to, bool reverse, size_t rows_max,
            std::vector<RowView>* out) const;
  // Returns the memory that it takes, with that of its entries in the pool's structures.
  size_t bytes() const;

  // What a point read needs comes first, to share cache lines.
  const LongHead end_head;
  const Version since;
  const PackedRows rows;
  ChangeLog changes;

  // The PageCache's.
  uint8_t usage = 0;          // raised by hits, lowered by the clock hand
  uint8_t trial_hits = 0;     // how many more hits earn credit (admission.h)
  bool overfull = false;      // it is to be folded at the end of the current commit
  uint64_t trial_end = 0;     // the number of reads at which hits stop earning credit
  uint64_t load = 0;          // the number of the load that brought it; 0 after a fold
  size_t clock_position = 0;  // in the ring of all pages
  Version fold_at;            // while it waits to be folded: the floor that it waits for
  std::optional<std::list<Page*>::iterator> in_fold_queue;

  // The Directory's: neighbours in key order, which need not be adjacent or of the same index.
  Page* previous = nullptr;
  Page* next = nullptr;

  const Bytes start;
  const Bytes end;
};

}  // namespace borealis::buffer_pool
