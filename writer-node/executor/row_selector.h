// Turns stored rows or index entries into the batch of those that pass a scan's condition and its
// join filters. Internal to the executor.
//
// Where a test drops most rows, only the columns that it reads are decoded before it.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "common/sql/batch/batch_eval.h"
#include "writer-node/executor/row_source.h"

namespace borealis::executor {

class RowSelector {
 public:
  // `entries` is given if the input is index entries. `condition` may be null. Borrows all.
  RowSelector(const RowReader* reader, const IndexKeys* entries, const sql::Expr* condition);

  const sql::Expr* condition() const { return condition_; }
  ScanFilters& filters() { return filters_; }
  // Says whether members have tested the condition on the coming input, so that Select() need not.
  void set_input_has_passed(bool passed) { input_has_passed_ = passed; }

  // Takes the first few of the input, at least one, and returns those that pass. They borrow from
  // the input, and are valid until the next call.
  SqlResult<sql::RowBatch> Select(std::span<const txn::RowView> input);
  // Returns how many the last Select() has taken, also if it failed.
  size_t taken() const { return taken_; }
  // Returns the position in the input of a row that it has returned.
  size_t PositionOf(size_t index) const { return positions_[index]; }

 private:
  // Sets values_ and positions_ to the first rows.
  void Take(std::span<const txn::RowView> input);
  // Does the same for the first rows that pass the join filters.
  SqlStatus TakeMatching(std::span<const txn::RowView> input);
  SqlResult<sql::RowBatch> Decode(const sql::RowDecoder& decoder);
  SqlResult<sql::RowBatch> DecodeEntries(std::span<const txn::RowView> input);
  sql::RowBatch KeepMatching(sql::RowBatch rows);
  SqlResult<sql::RowBatch> KeepPassing(sql::RowBatch rows);
  void PrepareDecoders();

  const RowReader* const reader_;
  const IndexKeys* const entries_;
  const sql::Expr* const condition_;
  ScanFilters filters_;
  sql::BatchFilter filter_;
  sql::BatchBuffer rows_;
  std::vector<const Datum*> matching_;

  bool input_has_passed_ = false;
  size_t taken_ = 0;
  std::vector<ByteView> values_;     // of the rows that are still in question
  std::vector<uint32_t> positions_;  // of the same
  std::vector<ByteView> later_;      // the first rows of the next call, to be prefetched

  // The decoders are made once a scan has proved long. Each is absent if it would save nothing.
  size_t rows_seen_ = 0;
  bool prepared_ = false;
  std::optional<sql::RowDecoder> key_decoder_, condition_decoder_;
  double passing_ = 1;  // the recent share of the rows that pass the condition
};

}  // namespace borealis::executor
