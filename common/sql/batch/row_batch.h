// Rows that operators pass and evaluate together, and storage for them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "common/sql/datum.h"
#include "common/sql/error.h"

namespace borealis::sql {

inline constexpr size_t kBatchRowsMax = 256;
// A batch of computed or collected values ends once it holds so many bytes.
inline constexpr size_t kBatchBytesMax = 1u << 20;

// Up to kBatchRowsMax rows, each given by its first value. It is valid until its producer is called
// again. Values may be borrowed (datum.h): to keep one, copy it.
using RowBatch = std::span<const Datum* const>;

// Is called for each row of work whose cost is unknown. It may yield, and its error ends the work.
using PaceCheck = std::function<SqlStatus()>;

// Holds the rows of one batch at a time. Values that are never assigned stay NULL.
class BatchBuffer {
 public:
  explicit BatchBuffer(size_t width) : width_(width) {}

  size_t width() const { return width_; }
  // Returns the number of rows that keeps the buffer within the processor's cache.
  size_t rows_max() const {
    constexpr size_t kValuesMax = 8192;
    return std::clamp<size_t>(kValuesMax / std::max<size_t>(width_, 1), 1, kBatchRowsMax);
  }
  // Makes room for so many rows. Invalidates all rows.
  void Reserve(size_t rows) {
    if (rows <= rows_.size()) return;
    values_.resize(rows * width_ + 1);
    rows_.resize(rows);
    for (size_t i = 0; i < rows; ++i) rows_[i] = row(i);
  }
  Datum* row(size_t index) { return values_.data() + index * width_; }
  // Sets the rows from `index` on to NULL.
  void ClearFrom(size_t index) {
    for (size_t i = index * width_; i < values_.size(); ++i) values_[i].SetNull();
  }
  RowBatch First(size_t rows) const { return {rows_.data(), rows}; }

 private:
  const size_t width_;
  std::vector<Datum> values_;
  std::vector<const Datum*> rows_;
};

// Keeps rows of one width in chunks, so that adding one moves none and seldom allocates.
class RowArena {
 public:
  explicit RowArena(size_t width) : width_(width) {}

  size_t size() const { return rows_.size(); }
  const Datum* operator[](size_t index) const { return rows_[index]; }
  // Returns a new row of NULLs.
  Datum* Add() {
    if (free_rows_ == 0) {
      constexpr size_t kChunkValuesMax = 4096;
      free_rows_ = std::min(std::max<size_t>(size(), 8), kChunkValuesMax / (width_ + 1) + 1);
      chunks_.push_back({std::make_unique<Datum[]>(free_rows_ * width_), size()});
      next_ = chunks_.back().values.get();
    }
    --free_rows_;
    rows_.push_back(next_);
    return std::exchange(next_, next_ + width_);
  }
  // Removes the newest few rows, so that the caller can yield in between. False once none is left.
  bool DropChunk() {
    if (chunks_.empty()) return false;
    rows_.resize(chunks_.back().first_row);
    chunks_.pop_back();
    free_rows_ = 0;
    return !chunks_.empty();
  }

 private:
  struct Chunk {
    std::unique_ptr<Datum[]> values;
    size_t first_row = 0;
  };

  size_t width_;
  std::vector<Chunk> chunks_;
  std::vector<const Datum*> rows_;
  Datum* next_ = nullptr;
  size_t free_rows_ = 0;
};

// Returns what a copy of the values would take.
inline size_t BytesOfValues(const Datum* values, size_t count) {
  size_t bytes = 0;
  for (size_t i = 0; i < count; ++i) bytes += values[i].memory_bytes();
  return bytes;
}

}  // namespace borealis::sql
