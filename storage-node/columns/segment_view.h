// Presents a segment as the columns of a fragment.
#pragma once

#include <deque>
#include <span>
#include <vector>

#include "common/sql/batch/row_batch.h"
#include "common/sql/expr.h"
#include "common/sql/row.h"
#include "storage-node/columns/segment.h"

namespace borealis::columns {

// Serves one scan of one segment, and borrows both arguments. A slot is a position in `columns`.
class SegmentView {
 public:
  // Gives rows from before a column was added its default, as sql::RowDecoder does. Requires that
  // the segment has rows, and has left out none of the columns.
  SegmentView(const Segment& segment, std::span<const sql::RowColumn> columns);

  size_t rows() const { return rows_; }
  size_t width() const { return columns_.size(); }
  const Column& column(size_t slot) const { return *columns_[slot]; }

  // Decodes the value of a code. Returns false unless it is one of the slot's type, which is only
  // the request's word and which the evaluator takes for granted.
  bool Borrow(size_t slot, uint64_t code, sql::Datum* out) const;
  // Decodes these slots of the selected rows of a block, and leaves the other slots alone. Requires
  // at most buffer->rows_max() rows.
  sql::SqlResult<sql::RowBatch> Decode(std::span<const uint32_t> slots, size_t first_row,
                                       Selection rows, sql::BatchBuffer* buffer) const;
  // Writes a row in the stored format, and returns its end. Requires room for stored_bytes_max().
  char* WriteStored(size_t row, char* out) const;
  size_t stored_bytes_max() const { return stored_bytes_max_; }

 private:
  const Column* WithDefault(const Segment& segment, const Column* stored,
                            const sql::RowColumn& declared);

  const std::span<const sql::RowColumn> declared_;
  const size_t rows_;
  std::vector<const Column*> columns_;
  std::deque<Column> derived_;  // those of columns_ that are not the segment's
  uint32_t newest_added_ = 0;
  size_t stored_bytes_max_ = 0;
};

// Adds the slots that the expression reads, unless they are listed already.
void AddSlots(const sql::Expr& expr, std::vector<uint32_t>* slots);

}  // namespace borealis::columns
