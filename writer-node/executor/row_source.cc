#include "writer-node/executor/row_source.h"

#include <algorithm>
#include <iterator>

#include "writer-node/executor/before_images.h"

namespace borealis::executor {

namespace {

constexpr uint32_t kFirstPageRows = 32;
constexpr uint32_t kPageRowsMax = 4096;
constexpr uint32_t kBytesForRow = 2048;
constexpr size_t kSparseShare = 8;  // fewer than one row in so many is wanted

std::vector<bool> NeededColumns(const planner::TableAccess& access) {
  std::vector<bool> needed = access.needed;
  needed.resize(access.table->columns.size(), access.needed.empty());
  return needed;
}

sql::RowDecoder MakeDecoder(const catalog::TableDescriptor& table,
                            const std::vector<bool>& needed) {
  std::vector<sql::RowColumn> columns;
  std::vector<uint32_t> slots;
  std::vector<sql::RowColumn> all = catalog::RowColumnsOf(table);
  for (uint32_t i = 0; i < all.size(); i++) {
    if (!needed[i]) continue;
    columns.push_back(all[i]);
    slots.push_back(i);
  }
  return sql::RowDecoder(columns, slots);
}

}  // namespace

RowReader::RowReader(ExecState* state, const planner::TableAccess& access)
    : state_(state),
      access_(access),
      codec_(state->codec(access.table)),
      needed_(NeededColumns(access)),
      decoder_(MakeDecoder(*access.table, needed_)) {}

SqlStatus RowReader::Decode(ByteView bytes, Row* row) const {
  row->assign(access_.table->columns.size(), Datum());
  SQL_RETURN_IF_BASE_ERROR(decoder_.Decode(bytes, row->data()));
  return {};
}

SqlResult<std::vector<std::optional<Bytes>>> RowReader::Fetch(
    const std::vector<Bytes>& row_keys) const {
  if (row_keys.empty()) return std::vector<std::optional<Bytes>>();
  auto rows = state_->txn().MultiGet(row_keys);
  if (!rows.ok()) return state_->TxnError(rows.status());
  if (state_->before_images != nullptr) state_->before_images->Restore(row_keys, &*rows);
  return std::move(*rows);
}

SqlResult<std::vector<std::optional<Bytes>>> RowReader::FetchSome(std::span<const Bytes> row_keys,
                                                                  txn::ReadRecord record) const {
  if (row_keys.empty()) return std::vector<std::optional<Bytes>>();
  auto rows = state_->txn().GetSome(row_keys, record);
  if (!rows.ok()) return state_->TxnError(rows.status());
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
      entries_only_(entries_only && !is_primary_) {}

void RangeWalker::Start(Bytes start, Bytes end, bool backward) {
  ranges_.clear();
  ranges_.push_back({std::move(start), std::move(end)});
  Begin(backward);
}

void RangeWalker::Start(std::vector<KeyRange> ranges, bool backward) {
  ranges_ = std::move(ranges);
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
  page_rows_ = kFirstPageRows;
  page_.clear();
  rows_.clear();
  position_ = 0;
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

bool RangeWalker::InRanges(const Bytes& key) const {
  const auto next = std::partition_point(ranges_.begin(), ranges_.end(),
                                         [&](const KeyRange& range) { return range.end <= key; });
  return next != ranges_.end() && next->start <= key;
}

SqlStatus RangeWalker::LoadPage() {
  position_ = 0;
  const bool entries = !is_primary_ && !entries_only_;
  // The rows behind the entries of several short ranges are asked for together.
  const size_t enough =
      entries && ranges_.size() > 1 ? std::min(page_rows_, kFirstPageRows) : size_t{1};
  std::vector<txn::KeyValue> found;
  do {
    SQL_RETURN_IF_ERROR(reader_->state()->CheckCancelNow());
    SQL_RETURN_IF_ERROR(Look(&found));
  } while (more_ && found.size() < enough);
  if (entries) return LoadRowsOfEntries(std::move(found));
  page_ = std::move(found);
  return {};
}

SqlStatus RangeWalker::Look(std::vector<txn::KeyValue>* found) {
  more_ = Seek();
  if (!more_) return {};
  const bool several = ranges_.size() > 1;
  spec_.rows_max = page_rows_;
  // Between the ranges there may be rows of any length that nobody wants.
  spec_.bytes_max = several ? page_rows_ * kBytesForRow : 0;
  auto page = reader_->state()->txn().Scan(spec_, txn::ReadRecord::kByCaller);
  if (!page.ok()) return reader_->state()->TxnError(page.status());
  if (const auto& images = reader_->state()->before_images) images->Restore(spec_, &*page);
  more_ = page->more;
  if (more_) (spec_.reverse ? spec_.end : spec_.start) = page->resume;
  const size_t met = page->rows.size();
  if (several) {
    std::erase_if(page->rows, [this](const txn::KeyValue& row) { return !InRanges(row.key); });
  }
  // One without rows, where many were deleted, says nothing of how many are wanted. Where most of
  // them lie between the ranges a longer one would be in vain.
  if (met > 0) {
    const bool dense = page->rows.size() * kSparseShare >= met;
    page_rows_ = dense ? std::min(page_rows_ * 4, kPageRowsMax) : kFirstPageRows;
  }
  found->insert(found->end(), std::make_move_iterator(page->rows.begin()),
                std::make_move_iterator(page->rows.end()));
  return {};
}

SqlStatus RangeWalker::LoadRowsOfEntries(std::vector<txn::KeyValue> entries) {
  std::vector<Bytes> keys;
  keys.reserve(entries.size());
  for (const txn::KeyValue& entry : entries) {
    SQL_ASSIGN_OR_RETURN_BASE(Bytes key,
                              reader_->codec().RowKeyOf(*index_, entry.key, entry.value));
    keys.push_back(std::move(key));
  }
  SQL_ASSIGN_OR_RETURN(auto found, reader_->FetchSome(keys, txn::ReadRecord::kByCaller));
  rows_.clear();
  for (size_t i = 0; i < found.size(); i++) {
    // Entries and rows change in one transaction, so at one snapshot an entry always has its row.
    if (!found[i].has_value()) {
      return SqlStatus("XX001", "index entry without a row in table \"" +
                                    reader_->access().table->name + "\"")
          .WithDetail("The entry's key is " + ToHex(entries[i].key) + ".");
    }
    rows_.push_back(std::move(*found[i]));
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
  page_ = std::move(entries);
  row_keys_ = std::move(keys);
  return {};
}

// What certification has to know: in the ranges between where the walk stood and this row there was
// nothing, and the row was this one. A row behind an entry is a key of its own, since an update
// that leaves the index's columns alone writes no entry.
SqlStatus RangeWalker::RecordRow(size_t at) {
  txn::Txn& txn = reader_->state()->txn();
  if (!txn.RecordsReads()) return {};
  const Bytes& key = page_[at].key;
  while (spec_.reverse ? key < HandedOut().start : key >= HandedOut().end) {
    SQL_RETURN_IF_ERROR(RecordRange());
  }
  Bytes to = spec_.reverse ? key : wire::KeyAfter(key);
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

SqlResult<bool> RangeWalker::Next(Row* row) {
  while (position_ == page_.size()) {
    if (!more_) {
      while (reader_->state()->txn().RecordsReads() && done_ < ranges_.size()) {
        SQL_RETURN_IF_ERROR(RecordRange());
      }
      return false;
    }
    page_.clear();
    rows_.clear();
    row_keys_.clear();
    SQL_RETURN_IF_ERROR(LoadPage());
  }
  SQL_RETURN_IF_ERROR(reader_->state()->CheckCancel());
  size_t at = position_++;
  SQL_RETURN_IF_ERROR(RecordRow(at));
  if (is_primary_) {
    SQL_RETURN_IF_ERROR(reader_->Decode(page_[at].value, row));
    return true;
  }
  if (!entries_only_) {
    SQL_RETURN_IF_ERROR(reader_->Decode(rows_[at], row));
    return true;
  }
  row->assign(reader_->access().table->columns.size(), Datum());
  SQL_RETURN_IF_BASE_ERROR(index_->DecodeColumns(page_[at].key, row->data()));
  SQL_ASSIGN_OR_RETURN_BASE(Bytes row_key,
                            reader_->codec().RowKeyOf(*index_, page_[at].key, page_[at].value));
  SQL_RETURN_IF_BASE_ERROR(reader_->codec().primary().DecodeColumns(row_key, row->data()));
  return true;
}

// Within one prefix of equal columns the next column's encodings are ordered, with all NULLs at one
// end; a bound on that column leaves the NULLs out.
bool MakeRange(const catalog::IndexCodec& index, const RangeValues& values, Bytes* start,
               Bytes* end) {
  for (const Datum& value : values.equal) {
    if (value.is_null()) return false;
  }
  const Bytes prefix = index.KeyOfValues(values.equal);
  *start = prefix;
  *end = wire::PrefixEnd(prefix);
  if (!values.lower.has_value() && !values.upper.has_value()) return true;
  if ((values.lower.has_value() && values.lower->is_null()) ||
      (values.upper.has_value() && values.upper->is_null())) {
    return false;
  }
  const sql::KeyColumn& column = index.columns()[values.equal.size()];
  auto encoded = [&](const Datum& value) {
    Bytes key = prefix;
    sql::EncodeKeyColumn(column, value, &key);
    return key;
  };
  const Bytes nulls = encoded(Datum());
  (column.nulls_first ? *start : *end) = column.nulls_first ? wire::PrefixEnd(nulls) : nulls;
  // In a descending column the lower value stands at the upper end.
  const auto& low = column.descending ? values.upper : values.lower;
  const auto& high = column.descending ? values.lower : values.upper;
  bool low_inclusive = column.descending ? values.upper_inclusive : values.lower_inclusive;
  bool high_inclusive = column.descending ? values.lower_inclusive : values.upper_inclusive;
  if (low.has_value()) {
    Bytes key = encoded(*low);
    *start = low_inclusive ? key : wire::PrefixEnd(key);
  }
  if (high.has_value()) {
    Bytes key = encoded(*high);
    *end = high_inclusive ? wire::PrefixEnd(key) : key;
  }
  return *start < *end;
}

}  // namespace borealis::executor
