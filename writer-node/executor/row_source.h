// Reading rows of stored tables: decoding, fetching by key, and walking a range of an index.
// Internal to the executor; scans and lookup joins are made of these.
#pragma once

#include <deque>
#include <optional>
#include <span>

#include "writer-node/executor/scan_usage.h"
#include "writer-node/executor/skip_scan.h"
#include "writer-node/executor/state.h"

namespace borealis::executor {

// Decodes the needed columns of a table's rows into whole rows (others are NULL).
class RowReader {
 public:
  // What it reads counts in the profile of `node`, if that is given.
  RowReader(ExecState* state, const planner::TableAccess& access,
            const planner::PlanNode* node = nullptr);

  // Notes that storage has handed over so many rows or entries.
  void CountRead(size_t rows) const {
    if (rows_read_ != nullptr) *rows_read_ += rows;
  }

  // Does the same for a page of a range, and adds to the statement's read cost.
  void CountPage(size_t rows) const;

  // Reads such a page, and records nothing for certification.
  Status Scan(const txn::ScanSpec& spec, txn::BorrowedPage* page) const;
  ScanUsage& usage() const { return usage_; }

  // *row becomes the table's row.
  SqlStatus Decode(ByteView bytes, Row* row) const;
  // Rows by their keys, in the order of the keys; none where there is no row.
  SqlResult<std::vector<std::optional<Bytes>>> Fetch(const std::vector<Bytes>& row_keys) const;
  // The same for the first of the keys: a few MiB, or one row (txn::Txn::GetSome).
  SqlResult<std::vector<std::optional<Bytes>>> FetchSome(
      std::span<const Bytes> row_keys, txn::ReadRecord record = txn::ReadRecord::kFetched) const;
  // The row keys that entries of a unique index name; none where there is no entry.
  SqlResult<std::vector<std::optional<Bytes>>> ResolveEntries(
      const catalog::IndexCodec& index, const std::vector<Bytes>& entry_keys) const;
  const sql::RowDecoder& decoder() const {
    return access_.decoder ? *access_.decoder : own_decoder_;
  }

  const catalog::TableCodec& codec() const { return codec_; }
  const planner::TableAccess& access() const { return access_; }
  ExecState* state() const { return state_; }

 private:
  bool IsRowKey(ByteView key) const { return key.starts_with(codec_.primary().prefix()); }
  void CountFetch(ByteView first_key, const std::vector<std::optional<Bytes>>& values) const;

  ExecState* const state_;
  const planner::TableAccess& access_;
  const catalog::TableCodec& codec_;
  sql::RowDecoder own_decoder_;  // for an access that is not of a plan
  uint64_t* rows_read_ = nullptr;
  mutable ScanUsage usage_{state_->context, access_};
};

// A range of keys, or several, walked in pages; yields the table's rows. The page grows from a few
// rows, for LIMIT, to thousands, or to as many as have a few MiB. Where ranges lie close together
// it goes over many of them. A serializable transaction records what was handed out and the gaps
// before it within the ranges, not what a page fetched ahead. What it jumps over counts as a gap.
class RangeWalker {
 public:
  // entries_only: see planner::IndexScan::index_only.
  RangeWalker(const RowReader* reader, const catalog::IndexCodec* index, bool entries_only);

  // Makes the first page of each walk only so long.
  void ExpectRows(size_t rows);
  // These precede the first Start(); see planner::IndexScan. With skipped columns, the ranges that
  // Start() is given are those of the columns that follow.
  void SetSkippedColumns(size_t columns);
  void SetDistinctColumns(size_t columns);
  bool may_jump() const { return skips_ || distinct_; }
  // Returns the decoder of what Peek() returns, or null if that is rows.
  const IndexKeys* entry_decoder() const { return entries_only_ ? &*keys_ : nullptr; }

  void Start(Bytes start, Bytes end, bool backward);
  // Ascending, and apart from each other. Backward they are walked from the last one on.
  void Start(std::vector<KeyRange> ranges, bool backward);
  // Yields these rows of the table instead. They are not recorded as read.
  void StartWithRows(txn::BorrowedPage rows);

  SqlResult<bool> Next(Row* row);
  // Stores the needed columns of the next row, and leaves the others alone. With `borrow`, the
  // values are valid until the next call only.
  SqlResult<bool> NextInto(Datum* row, bool borrow);
  // Returns the next rows or entries as they are stored, and none at the end.
  SqlResult<std::span<const txn::RowView>> Peek();
  // Hands out so many of those, at least one.
  SqlStatus Consume(size_t count);
  // Hands out the whole next page instead. Returns false at the end.
  SqlResult<bool> TakePage(txn::BorrowedPage* page);
  // With distinct columns, moves past the rows that agree in those with one that was handed out:
  // the last one, or one that is `back` rows before it.
  SqlStatus SkipDuplicates(size_t back = 0) { return distinct_ ? SkipGroup(back) : SqlStatus(); }

 private:
  void Begin(bool backward);
  // Loads pages until one has a row left. Returns false at the end.
  SqlResult<bool> Refill();
  SqlStatus SkipGroup(size_t back);
  // Follows the reading of a page in a skip scan.
  SqlStatus SkipUnwanted();
  // Moves on to the next range, unless the walk stands in one. False: there is none.
  bool Seek();
  bool InRanges(ByteView key) const;
  SqlStatus LoadPage();
  // One scan from where the walk stands; leaves in page_ what lies in the ranges.
  SqlStatus Look();
  // Where the rows are large, of the first ones; the page ends there.
  SqlStatus LoadRowsOfEntries(std::vector<txn::KeyValue> entries);
  // Row `at` of the page, and the gap before it, are read.
  SqlStatus RecordRow(size_t at);
  // As is the rest of the range that is being handed out, where nothing is left.
  SqlStatus RecordRange();
  const KeyRange& HandedOut() const {
    return ranges_[spec_.reverse ? ranges_.size() - 1 - done_ : done_];
  }

  const RowReader* const reader_;
  const catalog::IndexCodec* const index_;
  const bool is_primary_;
  const bool entries_only_;
  std::optional<IndexKeys> keys_;  // absent where no key is taken apart
  std::optional<GroupJumps> skips_, distinct_;
  uint32_t first_page_rows_;
  std::vector<KeyRange> ranges_;
  txn::ScanSpec spec_;  // from where the walk stands to the end of its last range
  bool more_ = false;
  uint32_t page_rows_ = 0;
  // Rows or entries. Where rows are read through entries, it has the entries' keys and the rows.
  txn::BorrowedPage page_;
  std::vector<Bytes> row_keys_;  // of the rows behind entries
  bool records_ = false;         // the page's rows have to be recorded as read
  // Of so many ranges everything was handed out; of the next one what lies before read_to_.
  size_t done_ = 0;
  Bytes read_to_;
  size_t position_ = 0;
};

}  // namespace borealis::executor
