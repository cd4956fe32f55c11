// The keys of a very large transaction, in 6 bytes each. Level 2.
//
// A writer sends its keys in ascending order. They are cut into blocks, each of which keeps its
// first and last key whole, and of the others 43 bits of the hash. A look-up finds the block by the
// key and compares hashes within it, so it has a false match once in 2^35 times. A coarse set keeps
// only one range for each index, and matches every key in it.
#pragma once

#include <cstdint>
#include <deque>

#include "storage-node/certifier/certifier.h"
#include "storage-node/certifier/key_set.h"

namespace borealis::certifier {

class KeyBlocks {
 public:
  // Returns false, and adds nothing, if the key would not be in order. Requires that `added.modes`
  // is not 0.
  bool Add(ByteView key, const KeySet::Key& added);
  // Returns the modes that may have been added for the key, or none, and the first such access.
  KeySet::Key Find(ByteView key, uint64_t hash) const;
  // Drops the hashes, also of keys that are added later.
  void Coarsen();

  bool empty() const { return blocks_.empty(); }
  // Returns the memory that Coarsen() would free. It is equal on all members.
  uint64_t exact_bytes() const { return exact_bytes_; }

  // docs/formats/state.md, "Key blocks".
  void Save(Bytes* out) const;
  // Reads what Save() wrote into an empty set. kCorruption.
  Status Load(ByteReader* in);

 private:
  struct Block {
    Bytes first;
    Bytes last;                 // of the same index
    uint32_t access_index = 0;  // of the first entry; those of the others follow without a gap
    uint8_t modes = 0;          // of all entries
    Bytes entries;              // 48 bits each: the hash's upper 43, then the modes
  };
  uint64_t BytesOf(const Block& block) const;

  std::deque<Block> blocks_;  // ascending, and apart from each other
  bool coarse_ = false;
  uint64_t exact_bytes_ = 0;
};

}  // namespace borealis::certifier
