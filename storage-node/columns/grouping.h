// Numbers the combinations of codes that some columns of a segment have.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "storage-node/columns/segment_view.h"

namespace borealis::columns {

// Rows of one combination have identical values in the keys' columns, and so equal keys, whatever
// the keys' expressions are. Different combinations may have equal keys too. Serves one scan of one
// segment, and borrows the view.
class Grouping {
 public:
  // Is called with the first row of each combination, as an offset in its block.
  using OnFirstRow = std::function<sql::SqlStatus(uint16_t row)>;

  // Returns none if one of the columns has no codes, or their combinations do not fit 64 bits.
  static std::optional<Grouping> Make(const SegmentView& view, std::span<const uint32_t> slots);

  // Stores the combination of each selected row. They are numbered from 1 in the order of arrival.
  sql::SqlStatus Assign(size_t first_row, Selection rows, const OnFirstRow& on_first_row,
                        uint32_t* numbers);
  uint32_t size() const { return size_; }
  // Returns how many combinations there can be.
  size_t size_max() const { return size_max_; }

 private:
  Grouping() = default;
  uint32_t* FindHashed(uint64_t combined);

  std::vector<const Column*> columns_;
  // 0 stands for a combination that has not occurred. Without `hashed_`, it is the index.
  std::vector<uint32_t> numbers_;
  std::vector<uint64_t> hashed_;  // parallel to numbers_, which is then a hash table
  uint32_t size_ = 0;
  size_t size_max_ = 0;
};

}  // namespace borealis::columns
