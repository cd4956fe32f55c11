#include "writer-node/buffer_pool/change_log.h"

#include <algorithm>
#include <utility>

#include "writer-node/buffer_pool/key_head.h"

namespace borealis::buffer_pool {

void ChangeLog::Add(const Change& change) {
  const size_t needed = bytes_ + kLinkBytes + change.flat_bytes();
  if (needed > capacity_) {
    capacity_ = static_cast<uint32_t>(needed + needed / 2 + 256);
    std::shared_ptr<char[]> grown(new char[capacity_]);
    std::copy_n(buffer_.get(), bytes_, grown.get());
    buffer_ = std::move(grown);
  }
  const size_t position = LowerBound(change.key);
  uint32_t previous = kNoRecord;
  if (IsAt(position, change.key)) {
    previous = std::exchange(newest_[position].offset, bytes_);
  } else {
    newest_.insert(newest_.begin() + static_cast<std::ptrdiff_t>(position),
                   Newest{ShortHead(change.key, shared_bytes_), bytes_});
  }
  SetU32(buffer_.get() + bytes_, previous);
  change.WriteTo(buffer_.get() + bytes_ + kLinkBytes);
  bytes_ = static_cast<uint32_t>(needed);
}

bool ChangeLog::IsAt(size_t position, ByteView key) const {
  return position < newest_.size() && newest_[position].head == ShortHead(key, shared_bytes_) &&
         ChangeAt(newest_[position].offset).key == key;
}

size_t ChangeLog::LowerBound(ByteView key) const {
  const uint32_t head = ShortHead(key, shared_bytes_);
  const auto found = std::partition_point(newest_.begin(), newest_.end(), [&](const Newest& other) {
    return other.head != head ? other.head < head : ChangeAt(other.offset).key < key;
  });
  return static_cast<size_t>(found - newest_.begin());
}

std::optional<Change> ChangeLog::Find(ByteView key, Version version) const {
  const size_t position = LowerBound(key);
  return IsAt(position, key) ? At(position, version) : std::nullopt;
}

std::optional<Change> ChangeLog::At(size_t position, Version version) const {
  for (uint32_t at = newest_[position].offset; at != kNoRecord; at = GetU32(buffer_.get() + at)) {
    if (const Change change = ChangeAt(at); change.version <= version) return change;
  }
  return std::nullopt;
}

}  // namespace borealis::buffer_pool
