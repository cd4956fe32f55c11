// The changes of a page since its rows were packed.
//
// Records are appended to one buffer, each with the offset of the previous record of its key. A
// sorted vector leads to the newest record of each key. Written bytes never change, and a buffer
// that is outgrown is replaced, so whoever has pinned one may go on reading it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "writer-node/buffer_pool/change.h"

namespace borealis::buffer_pool {

class ChangeLog {
 public:
  // All keys that it is given, also to search for, share their first `shared_bytes`.
  explicit ChangeLog(size_t shared_bytes) : shared_bytes_(static_cast<uint32_t>(shared_bytes)) {}

  // Adds a put or delete that is not older than the other changes of its key.
  void Add(const Change& change);

  // Returns the newest change of the key up to `version`.
  std::optional<Change> Find(ByteView key, Version version) const;
  // Does the same for the key at a position below keys().
  std::optional<Change> At(size_t position, Version version) const;
  // Returns the position of the first key that is not less than `key`.
  size_t LowerBound(ByteView key) const;

  // Visits the changes in the order of their adding.
  template <typename Visit>
  void ForEach(const Visit& visit) const {
    for (size_t offset = 0; offset < bytes_;) {
      const Change change = ChangeAt(offset);
      visit(change);
      offset += kLinkBytes + change.flat_bytes();
    }
  }

  size_t keys() const { return newest_.size(); }
  size_t bytes() const { return bytes_; }
  size_t allocated_bytes() const { return capacity_ + newest_.capacity() * sizeof(Newest); }
  // Keeps the changes that exist alive.
  std::shared_ptr<const void> Pin() const { return {buffer_, buffer_.get()}; }

 private:
  static constexpr size_t kLinkBytes = 4;
  static constexpr uint32_t kNoRecord = UINT32_MAX;
  struct Newest {
    uint32_t head;
    uint32_t offset;
  };
  Change ChangeAt(size_t offset) const {
    return Change::ReadFrom(buffer_.get() + offset + kLinkBytes);
  }
  bool IsAt(size_t position, ByteView key) const;

  std::vector<Newest> newest_;
  std::shared_ptr<char[]> buffer_;
  uint32_t bytes_ = 0;
  uint32_t capacity_ = 0;
  uint32_t shared_bytes_;
};

}  // namespace borealis::buffer_pool
