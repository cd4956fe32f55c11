// A stack of byte strings, of which only the top stays in memory.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "writer-node/spill/temp_file.h"

namespace borealis::spill {

// Loop thread only.
class RecordStack {
 public:
  explicit RecordStack(Space space) : file_(std::move(space)) {}

  // Adds a record in memory; call Spill() now and then.
  void Push(ByteView record);
  // Writes older records to the file if enough have gathered. May block the fiber. After an error
  // the stack is unchanged.
  Status Spill();
  // Removes the newest record and stores it in *record. Requires size() > 0.
  Status Pop(Bytes* record);
  void Clear();
  size_t size() const { return size_; }

 private:
  // Each record is followed by its length as a u32. One full page stays in memory below the top
  // one, so that pushes and pops around the end of a page cause no I/O.
  Bytes top_;
  Bytes below_;
  TempFile file_;
  std::vector<uint64_t> page_ends_;  // in the file
  size_t size_ = 0;
};

}  // namespace borealis::spill
