// The pages of all indexes in key order: a B-tree of two levels over the heads of their start keys,
// and a linked list through the pages. It owns them. Their ranges never overlap.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "writer-node/buffer_pool/page.h"

namespace borealis::buffer_pool {

class Directory {
 public:
  explicit Directory(size_t leaf_size_max) : leaf_size_max_(leaf_size_max) {}

  // Returns the page that contains `key`, or null.
  Page* Find(ByteView key) const;
  // Returns the first page that ends after `key`, or null.
  Page* FirstEndingAfter(ByteView key) const;
  // Returns the last page that starts before `key`, or null.
  Page* LastStartingBefore(ByteView key) const;

  Page* Insert(std::unique_ptr<Page> page);
  std::unique_ptr<Page> Extract(Page* page);

 private:
  struct Entry {
    LongHead head;
    std::unique_ptr<Page> page;
  };
  struct Leaf {
    LongHead head;               // of its first entry
    std::vector<Entry> entries;  // never empty
  };
  // Returns a leaf, and how many of its entries start at or before `key`; 0 only if none anywhere
  // does. Requires a leaf.
  std::pair<size_t, size_t> Locate(ByteView key, const LongHead& head) const;
  Page* LastStartingUpTo(ByteView key, const LongHead& head) const;
  Page* first() const { return leaves_.empty() ? nullptr : leaves_[0].entries[0].page.get(); }

  const size_t leaf_size_max_;
  std::vector<Leaf> leaves_;
};

}  // namespace borealis::buffer_pool
