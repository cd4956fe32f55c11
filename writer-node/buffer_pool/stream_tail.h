// The most recent changes of the applied stream. They bring rows that a member sent as of an
// earlier version up to the present.
#pragma once

#include <deque>
#include <memory>

#include "writer-node/buffer_pool/change.h"

namespace borealis::buffer_pool {

class StreamTail {
 public:
  // Forgets everything; the next change comes after `base`.
  void Reset(Version base);
  void Add(const Change& change);
  // Drops the oldest changes until it takes at most `bytes_max`.
  void TrimTo(size_t bytes_max);

  // It has every change after this version.
  Version base() const { return base_; }
  size_t bytes() const { return bytes_; }

  // Visits the changes after `version` in order.
  template <typename Visit>
  void ForEachAfter(Version version, const Visit& visit) const {
    for (const Block& block : blocks_) {
      for (size_t offset = 0; block.last > version && offset < block.used;) {
        const Change change = Change::ReadFrom(block.data.get() + offset);
        if (change.version > version) visit(change);
        offset += change.flat_bytes();
      }
    }
  }

 private:
  struct Block {
    std::unique_ptr<char[]> data;
    size_t capacity = 0;
    size_t used = 0;
    Version last;
  };
  std::deque<Block> blocks_;
  Version base_;
  size_t bytes_ = 0;
};

}  // namespace borealis::buffer_pool
