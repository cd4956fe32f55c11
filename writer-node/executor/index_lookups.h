// Finds the rows of a lookup join's table for a batch of keys. Internal to the executor.
#pragma once

#include <optional>
#include <vector>

#include "writer-node/executor/pair_join.h"
#include "writer-node/executor/row_selector.h"

namespace borealis::executor {

// Whole unique keys travel to storage together. Other keys are ranges, each read on its own, but
// the rows behind their entries are again fetched and decoded together.
class IndexLookups {
 public:
  // Borrows both.
  IndexLookups(ExecState* state, const planner::LookupJoin& node);

  bool by_points() const { return by_points_; }
  const catalog::IndexCodec& index() const { return index_; }
  ScanFilters& filters() { return selector_.filters(); }

  // Starts on the keys of the next left rows. Unless `many`, ranges are read only as far as their
  // rows are asked for.
  SqlStatus Start(sql::RowBatch keys, bool many);
  // Does what PairJoin::FindPairs() does. The right rows are whole rows of the table.
  SqlResult<size_t> FindPairs(size_t from, std::vector<JoinPair>* pairs);

 private:
  static constexpr size_t kNoRow = SIZE_MAX;

  bool reads_entries_only() const { return !is_primary_ && node_.index_only; }
  SqlStatus StartPoints();
  SqlResult<size_t> WalkRange(size_t left, std::vector<JoinPair>* pairs);
  // Refills found_.
  SqlStatus Load(size_t from);
  SqlStatus ScanRanges(size_t from);
  SqlStatus TakePage();
  SqlStatus FetchRows();

  ExecState* const state_;
  const planner::LookupJoin& node_;
  const RowReader reader_;
  const catalog::IndexCodec& index_;
  const bool is_primary_;
  const bool by_points_;
  const bool stops_at_match_;
  const IndexKeys index_keys_;
  RowSelector selector_;
  std::vector<Bytes> keys_;    // one for each left row; empty if it can match nothing
  std::vector<bool> repeats_;  // by points: the left row shares the look-up of the one before

  // Reading one row at a time.
  bool walks_ = false;
  std::optional<RangeWalker> walker_;
  size_t walked_left_ = kNoRow;
  Row walked_row_;

  // Reading many. Each stage is refilled from the one before when it is used up.
  size_t scanned_ = 0;     // the left rows whose entries were all read
  bool in_range_ = false;  // spec_ is the rest of the next one's range
  txn::ScanSpec spec_;
  txn::BorrowedPage page_;
  std::vector<Bytes> wanted_;  // the keys to fetch
  std::vector<uint32_t> wanted_lefts_;
  size_t fetched_ = 0;  // so many of them
  std::vector<std::optional<Bytes>> values_;
  std::vector<std::shared_ptr<const void>> pins_;
  std::vector<txn::RowView> found_;  // they borrow from the three above
  std::vector<uint32_t> found_lefts_;
  size_t selected_ = 0;  // so many of them
};

}  // namespace borealis::executor
