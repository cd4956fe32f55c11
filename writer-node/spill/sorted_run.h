// An immutable file of records in key order: one run of a SpillMap. Internal to the module.
//
// The file is a sequence of blocks, and of long values that records refer to. A record is
//   varint key length, key, varint tag, and by the tag
//     0      nothing: the key was erased
//     1      varint offset and varint length of a long value
//     2 + n  the value of n bytes
// Memory holds the first key of each block and a Bloom filter: 2 to 3 bytes for a short record.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "writer-node/spill/temp_file.h"

namespace borealis::spill {

class SortedRun {
 public:
  struct Record {
    ByteView key;
    bool erased = false;
    ByteView value;  // unless it is long
    uint64_t long_offset = 0;
    uint64_t long_bytes = 0;
  };
  struct Block {
    Bytes bytes;
    std::vector<Record> records;  // refer to `bytes`
  };
  using BlockPtr = std::shared_ptr<const Block>;  // shared by the run's cache and its cursors

  // `keys_max` sizes the filter. `level` counts the merges that led to this run.
  SortedRun(Space space, size_t keys_max, int level);

  // Add() takes keys in ascending order, and Finish() follows the last. Both may block the fiber.
  Status Add(ByteView key, std::optional<ByteView> value);
  Status Finish();

  size_t keys() const { return keys_; }
  int level() const { return level_; }
  // Both require keys() > 0.
  ByteView first_key() const { return FirstKey(index_.front()); }
  ByteView last_key() const { return last_key_; }
  // Returns whether the run's keys reach into [start, end). An empty `end` is no bound.
  bool Overlaps(ByteView start, ByteView end) const;

  // Returns false if the key is certainly not there. `hash` is Hash64(key).
  bool MayContain(ByteView key, uint64_t hash) const;
  // Returns the key's record, valid until the next call, or null.
  Result<const Record*> Find(ByteView key, uint64_t hash) const;
  // Returns the value of a record that is not erased. A long one is read into *buffer.
  Result<ByteView> ValueOf(const Record& record, Bytes* buffer) const;

  size_t blocks() const { return index_.size(); }
  // Returns the last block that starts at or before the key, or else the first.
  size_t BlockOf(ByteView key) const;
  Result<BlockPtr> Load(size_t block) const;
  // Returns the position of the first record at or after the key.
  static size_t LowerBound(const Block& block, ByteView key);

 private:
  struct IndexEntry {
    uint64_t offset = 0;
    size_t key_at = 0;  // in first_keys_
    uint32_t bytes = 0;
    uint32_t key_bytes = 0;
  };
  ByteView FirstKey(const IndexEntry& entry) const {
    return ByteView(first_keys_).substr(entry.key_at, entry.key_bytes);
  }
  size_t FilterWord(uint64_t hash) const { return ((hash >> 32) * filter_.size()) >> 32; }
  void EndBlock();
  Status WritePending();

  const int level_;
  TempFile file_;
  std::vector<IndexEntry> index_;
  Bytes first_keys_;
  Bytes last_key_;
  std::vector<uint64_t> filter_;
  size_t keys_ = 0;
  // While the run is written:
  Bytes block_;
  Bytes pending_;  // whole blocks that follow the end of the file
  // The block that was read last:
  mutable BlockPtr cached_;
  mutable size_t cached_block_ = 0;
};

}  // namespace borealis::spill
