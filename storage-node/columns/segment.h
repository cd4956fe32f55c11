// Holds consecutive rows of one table by columns, and builds that from stored rows.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "common/base/status.h"
#include "storage-node/columns/column.h"
#include "storage-node/mvcc/store.h"

namespace borealis::columns {

// The ids of some columns of a table.
using ColumnIds = std::set<uint32_t>;

// Holds ascending keys. If all have one length, it keeps only the bytes in which some differ.
class KeyList {
 public:
  explicit KeyList(StringPool keys);

  size_t size() const { return size_; }
  // Stores the key of a row in *out.
  void Read(size_t row, Bytes* out) const;
  // Returns the first row whose key is not below `key`, or size().
  size_t LowerBound(ByteView key) const;
  size_t memory_bytes() const;

 private:
  size_t size_;
  StringPool whole_;               // empty if the keys have one length
  Bytes pattern_;                  // otherwise the first key
  std::vector<uint32_t> varying_;  // positions in a key
  Bytes varying_bytes_;            // by row and then by position
};

// Is immutable, so any thread may read it.
class Segment {
 public:
  size_t rows() const { return keys_.size(); }
  const KeyList& keys() const { return keys_; }
  // Returns the schema version under which each row was written, as integers.
  const Column& schema_versions() const { return schema_versions_; }
  // Returns whether none of these columns was left out.
  bool Has(const ColumnIds& ids) const;
  // Returns null if no row has a value in that column. Requires that it was not left out.
  const Column* Find(uint32_t id) const;
  size_t memory_bytes() const;
  // Returns the size of its keys and rows in the store.
  size_t stored_bytes() const { return stored_bytes_; }

 private:
  friend class SegmentBuilder;
  explicit Segment(KeyList keys) : keys_(std::move(keys)) {}

  KeyList keys_;
  Column schema_versions_;
  std::map<uint32_t, Column> columns_;
  ColumnIds left_out_;
  size_t stored_bytes_ = 0;
};

// Collects the rows of a scan of the store.
class SegmentBuilder final : public mvcc::RowSink {
 public:
  void Add(ByteView key, ByteView value) override;

  size_t rows() const { return values_.size(); }
  size_t bytes() const { return bytes_; }
  // Returns the segment, without the wide columns that are not `wanted`. Nothing may follow.
  // kCorruption if a row is malformed.
  Result<Segment> Finish(const ColumnIds& wanted);

 private:
  StringPool keys_;
  StringPool values_;
  size_t bytes_ = 0;
};

}  // namespace borealis::columns
