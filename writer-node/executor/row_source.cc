#include "writer-node/executor/row_source.h"

#include <algorithm>
#include <iterator>

#include "writer-node/executor/before_images.h"
#include "writer-node/planner/explain.h"
#include "writer-node/planner/parallel.h"

namespace borealis::executor {

namespace {

constexpr uint32_t kFirstPageRows = 32;
constexpr uint32_t kPageRowsMax = 4096;
constexpr uint32_t kBytesForRow = 2048;
constexpr size_t kSparseShare = 8;  // fewer than one row in so many is wanted
constexpr uint32_t kFirstBatchPageRows = 1024;
// In the planner's units, for a plan that takes one row at a time.
constexpr double kReadCallCost = 30, kPagedRowCost = 3, kFetchedKeyCost = 20;

}  // namespace

RowReader::RowReader(ExecState* state, const planner::TableAccess& access,
                     const planner::PlanNode* node)
    : state_(state), access_(access), codec_(state->codec(access.table)) {
  if (!access.decoder) own_decoder_ = planner::MakeRowDecoder(access);
  if (node != nullptr && state->context.profile != nullptr) {
    rows_read_ = &state->context.profile->nodes[node].rows_read;
  }
}

void RowReader::CountPage(size_t rows) const {
  CountRead(rows);
  state_->read_cost +=
      (kReadCallCost + kPagedRowCost * static_cast<double>(rows)) * access_.read_factor;
}

Status RowReader::Scan(const txn::ScanSpec& spec, txn::BorrowedPage* page) const {
  const bool are_rows = IsRowKey(spec.start);
  RETURN_IF_ERROR(usage_.Read(are_rows, [&] {
    return state_->txn().ScanBorrowed(spec, txn::ReadRecord::kByCaller, page);
  }));
  usage_.CountFound(page->rows.size(), are_rows);
  return Status::Ok();
}

void RowReader::CountFetch(ByteView first_key,
                           const std::vector<std::optional<Bytes>>& values) const {
  const size_t keys = values.size();
  const auto found = std::ranges::count_if(values, [](const auto& v) { return v.has_value(); });
  usage_.CountFound(static_cast<size_t>(found), IsRowKey(first_key));
  CountRead(keys);
  state_->read_cost +=
      (kReadCallCost + kFetchedKeyCost * static_cast<double>(keys)) * access_.read_factor;
}

SqlStatus RowReader::Decode(ByteView bytes, Row* row) const {
  row->assign(access_.table->columns.size(), Datum());
  SQL_RETURN_IF_BASE_ERROR(decoder().Decode(bytes, row->data()));
  return {};
}

SqlResult<std::vector<std::optional<Bytes>>> RowReader::Fetch(
    const std::vector<Bytes>& row_keys) const {
  if (row_keys.empty()) return std::vector<std::optional<Bytes>>();
  auto rows = usage_.Read(IsRowKey(row_keys[0]), [&] { return state_->txn().MultiGet(row_keys); });
  if (!rows.ok()) return state_->TxnError(rows.status());
  CountFetch(row_keys[0], *rows);
  if (state_->before_images != nullptr) state_->before_images->Restore(row_keys, &*rows);
  return std::move(*rows);
}

SqlResult<std::vector<std::optional<Bytes>>> RowReader::FetchSome(std::span<const Bytes> row_keys,
                                                                  txn::ReadRecord record) const {
  if (row_keys.empty()) return std::vector<std::optional<Bytes>>();
  auto rows =
      usage_.Read(IsRowKey(row_keys[0]), [&] { return state_->txn().GetSome(row_keys, record); });
  if (!rows.ok()) return state_->TxnError(rows.status());
  CountFetch(row_keys[0], *rows);
  if (state_->before_images != nullptr) state_->before_images->Restore(row_keys, &*rows);
  return std::move(*rows);
}

SqlResult<std::vector<std::optional<Bytes>>> RowReader::ResolveEntries(
    const catalog::IndexCodec& index, const std::vector<Bytes>& entry_keys) const {
  SQL_ASSIGN_OR_RETURN(auto values, Fetch(entry_keys));
  for (size_t i = 0; i < values.size(); i++) {
    if (!values[i].has_value()) continue;
    SQL_ASSIGN_OR_RETURN_BASE(Bytes key, codec_.RowKeyOf(index, entry_keys[i], *values[i]));
    values[i] = std::move(key);
  }
  return values;
}

RangeWalker::RangeWalker(const RowReader* reader, const catalog::IndexCodec* index,
                         bool entries_only)
    : reader_(reader),
      index_(index),
      is_primary_(index == &reader->codec().primary()),
      entries_only_(entries_only && !is_primary_),
      first_page_rows_(kFirstPageRows) {
  if (!is_primary_) keys_.emplace(reader->codec(), *index, reader->access().needed);
}

void RangeWalker::ExpectRows(size_t rows) {
  first_page_rows_ = static_cast<uint32_t>(std::clamp<size_t>(rows, 1, kFirstBatchPageRows));
}

void RangeWalker::SetSkippedColumns(size_t columns) {
  if (!keys_) keys_.emplace(reader_->codec(), *index_, reader_->access().needed);
  skips_.emplace(&*keys_, columns);
  first_page_rows_ = GroupJumps::kShortPageRows;
}

void RangeWalker::SetDistinctColumns(size_t columns) {
  if (!keys_) keys_.emplace(reader_->codec(), *index_, reader_->access().needed);
  distinct_.emplace(&*keys_, columns);
  first_page_rows_ = GroupJumps::kShortPageRows;
}

void RangeWalker::Start(Bytes start, Bytes end, bool backward) {
  ranges_.clear();
  ranges_.push_back({std::move(start), std::move(end)});
  Begin(backward);
}

void RangeWalker::Start(std::vector<KeyRange> ranges, bool backward) {
  ranges_ = std::move(ranges);
  if (skips_ && !ranges_.empty()) {
    // A group that is inserted anywhere may have wanted entries, so the whole index is walked.
    skips_->SetWanted(std::move(ranges_));
    ranges_ = {{Bytes(index_->prefix()), wire::PrefixEnd(index_->prefix())}};
  }
  Begin(backward);
}

void RangeWalker::Begin(bool backward) {
  spec_.reverse = backward;
  more_ = !ranges_.empty();
  if (more_) {
    spec_.start = ranges_.front().start;
    spec_.end = ranges_.back().end;
    read_to_ = backward ? spec_.end : spec_.start;
  }
  done_ = 0;
  page_rows_ = first_page_rows_;
  page_.Clear();
  position_ = 0;
}

void RangeWalker::StartWithRows(txn::BorrowedPage rows) {
  ranges_.clear();
  Begin(false);
  page_ = std::move(rows);
  records_ = false;
}

bool RangeWalker::Seek() {
  if (spec_.reverse) {
    const auto behind =
        std::partition_point(ranges_.begin(), ranges_.end(),
                             [&](const KeyRange& range) { return range.start < spec_.end; });
    if (behind == ranges_.begin()) return false;
    const Bytes& end = std::prev(behind)->end;
    if (end < spec_.end) spec_.end = end;
    return true;
  }
  const auto next =
      std::partition_point(ranges_.begin(), ranges_.end(),
                           [&](const KeyRange& range) { return range.end <= spec_.start; });
  if (next == ranges_.end()) return false;
  if (spec_.start < next->start) spec_.start = next->start;
  return true;
}

bool RangeWalker::InRanges(ByteView key) const {
  const auto next = std::partition_point(ranges_.begin(), ranges_.end(),
                                         [&](const KeyRange& range) { return range.end <= key; });
  return next != ranges_.end() && next->start <= key;
}

SqlStatus RangeWalker::LoadPage() {
  position_ = 0;
  records_ = reader_->state()->txn().RecordsReads();
  if (is_primary_ || entries_only_) return Look();
  // The rows behind the entries of several short ranges are asked for together.
  const size_t enough = ranges_.size() > 1 ? std::min(page_rows_, kFirstPageRows) : size_t{1};
  std::vector<txn::KeyValue> entries;
  do {
    SQL_RETURN_IF_ERROR(Look());
    for (const txn::RowView& entry : page_.rows) {
      entries.push_back({Bytes(entry.key), Bytes(entry.value)});
    }
  } while (more_ && entries.size() < enough);
  page_.Clear();
  return LoadRowsOfEntries(std::move(entries));
}

SqlStatus RangeWalker::Look() {
  ExecState* const state = reader_->state();
  page_.Clear();
  more_ = Seek();
  if (!more_) return {};
  const bool several = ranges_.size() > 1;
  spec_.rows_max = page_rows_;
  // Between the ranges there may be rows of any length that nobody wants.
  spec_.bytes_max = several ? page_rows_ * kBytesForRow : 0;
  if (state->before_images != nullptr) {
    auto page = reader_->usage().Read(
        is_primary_, [&] { return state->txn().Scan(spec_, txn::ReadRecord::kByCaller); });
    if (!page.ok()) return state->TxnError(page.status());
    state->before_images->Restore(spec_, &*page);
    page_.Adopt(std::move(*page));
    reader_->usage().CountFound(page_.rows.size(), is_primary_);
  } else if (const Status read = reader_->Scan(spec_, &page_); !read.ok()) {
    return state->TxnError(read);
  }
  // After the read, which needs the loop lock, so that the page is decoded without it.
  SQL_RETURN_IF_ERROR(state->CheckCancelNow());
  more_ = page_.more;
  if (more_) (spec_.reverse ? spec_.end : spec_.start) = page_.resume;
  const size_t met = page_.rows.size();
  reader_->CountPage(met);
  if (skips_) return SkipUnwanted();
  if (several) {
    std::erase_if(page_.rows, [this](const txn::RowView& row) { return !InRanges(row.key); });
  }
  // One without rows, where many were deleted, says nothing of how many are wanted. Where most of
  // them lie between the ranges a longer one would be in vain.
  if (met > 0) {
    const bool dense = page_.rows.size() * kSparseShare >= met;
    page_rows_ = dense ? std::min(page_rows_ * 4, kPageRowsMax) : kFirstPageRows;
  }
  return {};
}

SqlStatus RangeWalker::LoadRowsOfEntries(std::vector<txn::KeyValue> entries) {
  std::vector<Bytes> keys;
  keys.reserve(entries.size());
  for (const txn::KeyValue& entry : entries) {
    SQL_RETURN_IF_ERROR(keys_->RowKey({entry.key, entry.value}, &keys.emplace_back()));
  }
  SQL_ASSIGN_OR_RETURN(auto found, reader_->FetchSome(keys, txn::ReadRecord::kByCaller));
  for (size_t i = 0; i < found.size(); i++) {
    // Entries and rows change in one transaction, so at one snapshot an entry always has its row.
    if (!found[i].has_value()) {
      return SqlStatus("XX001", "index entry without a row in table \"" +
                                    reader_->access().table->name + "\"")
          .WithDetail("The entry's key is " + ToHex(entries[i].key) + ".");
    }
    entries[i].value = std::move(*found[i]);
  }
  // The next page starts behind the last entry whose row came.
  if (found.size() < entries.size()) {
    entries.resize(found.size());
    keys.resize(found.size());
    more_ = true;
    const Bytes& last = entries.back().key;
    (spec_.reverse ? spec_.end : spec_.start) = spec_.reverse ? last : wire::KeyAfter(last);
    page_rows_ = static_cast<uint32_t>(found.size());
  }
  page_.Adopt({std::move(entries), false, {}});
  row_keys_ = std::move(keys);
  return {};
}

// What certification has to know: in the ranges between where the walk stood and this row there was
// nothing, and the row was this one. A row behind an entry is a key of its own, since an update
// that leaves the index's columns alone writes no entry.
SqlStatus RangeWalker::RecordRow(size_t at) {
  txn::Txn& txn = reader_->state()->txn();
  const ByteView key = page_.rows[at].key;
  while (spec_.reverse ? key < HandedOut().start : key >= HandedOut().end) {
    SQL_RETURN_IF_ERROR(RecordRange());
  }
  Bytes to = spec_.reverse ? Bytes(key) : wire::KeyAfter(key);
  Status status = spec_.reverse ? txn.RecordRead(to, read_to_) : txn.RecordRead(read_to_, to);
  read_to_ = std::move(to);
  if (status.ok() && !is_primary_ && !entries_only_) status = txn.RecordRead(row_keys_[at]);
  return status.ok() ? SqlStatus() : reader_->state()->TxnError(status);
}

SqlStatus RangeWalker::RecordRange() {
  txn::Txn& txn = reader_->state()->txn();
  Status status = spec_.reverse ? txn.RecordRead(HandedOut().start, read_to_)
                                : txn.RecordRead(read_to_, HandedOut().end);
  if (++done_ < ranges_.size()) read_to_ = spec_.reverse ? HandedOut().end : HandedOut().start;
  return status.ok() ? SqlStatus() : reader_->state()->TxnError(status);
}

SqlResult<bool> RangeWalker::Refill() {
  while (position_ == page_.rows.size()) {
    if (!more_) {
      while (done_ < ranges_.size() && reader_->state()->txn().RecordsReads()) {
        SQL_RETURN_IF_ERROR(RecordRange());
      }
      return false;
    }
    SQL_RETURN_IF_ERROR(LoadPage());
  }
  return true;
}

SqlResult<bool> RangeWalker::Next(Row* row) {
  row->assign(reader_->access().table->columns.size(), Datum());
  return NextInto(row->data(), false);
}

SqlResult<bool> RangeWalker::NextInto(Datum* row, bool borrow) {
  if (position_ == page_.rows.size()) {
    SQL_ASSIGN_OR_RETURN(const bool more, Refill());
    if (!more) return false;
  }
  SQL_RETURN_IF_ERROR(reader_->state()->CheckCancel());
  const size_t at = position_++;
  if (records_) SQL_RETURN_IF_ERROR(RecordRow(at));
  const txn::RowView& found = page_.rows[at];
  if (entries_only_) {
    SQL_RETURN_IF_ERROR(keys_->Decode(found, row));
  } else {
    const sql::RowDecoder& decoder = reader_->decoder();
    SQL_RETURN_IF_BASE_ERROR(borrow ? decoder.BorrowValues(found.value, row)
                                    : decoder.Decode(found.value, row));
  }
  return true;
}

SqlResult<std::span<const txn::RowView>> RangeWalker::Peek() {
  if (position_ == page_.rows.size()) {
    // All rows are wanted, so a short first page would only cost another call.
    if (ranges_.size() == 1 && !may_jump() && first_page_rows_ == kFirstPageRows) {
      page_rows_ = std::max(page_rows_, kFirstBatchPageRows);
    }
    SQL_RETURN_IF_ERROR(Refill().status());
  } else {
    SQL_RETURN_IF_ERROR(reader_->state()->CheckCancelNow());
  }
  return std::span<const txn::RowView>(page_.rows).subspan(position_);
}

SqlStatus RangeWalker::Consume(size_t count) {
  // A row of the primary index records all that lies before it too.
  for (size_t i = is_primary_ ? count - 1 : 0; records_ && i < count; ++i) {
    SQL_RETURN_IF_ERROR(RecordRow(position_ + i));
  }
  position_ += count;
  return {};
}

SqlResult<bool> RangeWalker::TakePage(txn::BorrowedPage* page) {
  SQL_ASSIGN_OR_RETURN(const std::span<const txn::RowView> rows, Peek());
  if (rows.empty()) return false;
  SQL_RETURN_IF_ERROR(Consume(rows.size()));
  *page = std::exchange(page_, {});
  page_.rows.reserve(more_ ? page_rows_ : 0);
  position_ = 0;
  return true;
}

SqlStatus RangeWalker::SkipGroup(size_t back) {
  const ByteView key = page_.rows[position_ - 1 - back].key;
  SQL_ASSIGN_OR_RETURN(const size_t count,
                       distinct_->CountInGroup(key, std::span(page_.rows).subspan(position_)));
  position_ += count;
  if (position_ < page_.rows.size() || !more_) return {};
  SQL_ASSIGN_OR_RETURN(const bool small, distinct_->HasSmallGroups(page_.rows));
  if (!small) page_rows_ = distinct_->PageRowsAfterJump();
  return distinct_->JumpOverGroup(key, &spec_);
}

SqlStatus RangeWalker::SkipUnwanted() {
  const size_t met = page_.rows.size();
  if (met == 0) return {};
  if (more_) SQL_RETURN_IF_ERROR(skips_->JumpToWanted(page_.rows.back().key, &spec_));
  SQL_ASSIGN_OR_RETURN(const bool small, skips_->HasSmallGroups(page_.rows));
  const bool jumped = (spec_.reverse ? spec_.end : spec_.start) != page_.resume;
  SQL_RETURN_IF_ERROR(skips_->DropUnwanted(&page_.rows));
  page_rows_ =
      small || !jumped ? std::min(page_rows_ * 4, kPageRowsMax) : skips_->PageRowsAfterJump();
  return {};
}

}  // namespace borealis::executor
