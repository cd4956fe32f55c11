#include "writer-node/buffer_pool/stream_tail.h"

#include <algorithm>

namespace borealis::buffer_pool {

void StreamTail::Reset(Version base) {
  blocks_.clear();
  bytes_ = 0;
  base_ = base;
}

void StreamTail::Add(const Change& change) {
  constexpr size_t kBlockBytes = 8u << 10;
  const size_t needed = change.flat_bytes();
  if (blocks_.empty() || blocks_.back().used + needed > blocks_.back().capacity) {
    const size_t capacity = std::max(needed, kBlockBytes);
    blocks_.push_back({std::unique_ptr<char[]>(new char[capacity]), capacity, 0, Version()});
    bytes_ += capacity;
  }
  Block& block = blocks_.back();
  change.WriteTo(block.data.get() + block.used);
  block.used += needed;
  block.last = change.version;
}

void StreamTail::TrimTo(size_t bytes_max) {
  while (bytes_ > bytes_max) {
    base_ = blocks_.front().last;
    bytes_ -= blocks_.front().capacity;
    blocks_.pop_front();
  }
}

}  // namespace borealis::buffer_pool
