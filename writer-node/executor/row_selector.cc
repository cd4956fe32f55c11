#include "writer-node/executor/row_selector.h"

#include <algorithm>

#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/operator_input.h"

namespace borealis::executor {
namespace {

constexpr size_t kDecodedTogether = sql::RowDecoder::kRowsTogether;

// Returns a decoder of the marked columns; none unless it leaves out some that `whole` decodes.
std::optional<sql::RowDecoder> PartialDecoder(const std::vector<sql::RowColumn>& columns,
                                              const std::vector<bool>& marked,
                                              const sql::RowDecoder& whole) {
  std::vector<sql::RowColumn> wanted;
  std::vector<uint32_t> slots;
  for (uint32_t i = 0; i < columns.size(); ++i) {
    if (!marked[i]) continue;
    wanted.push_back(columns[i]);
    slots.push_back(i);
  }
  if (wanted.empty() || wanted.size() >= whole.wanted()) return std::nullopt;
  return sql::RowDecoder(wanted, slots);
}

}  // namespace

RowSelector::RowSelector(const RowReader* reader, const IndexKeys* entries,
                         const sql::Expr* condition)
    : reader_(reader),
      entries_(entries),
      condition_(reader->state()->ConditionToTest(condition)),
      filter_(FilterOf(reader->state(), condition_)),
      rows_(reader->access().table->columns.size()) {}

void RowSelector::PrepareDecoders() {
  prepared_ = true;
  if (filters_.empty() && condition_ == nullptr) return;
  const std::vector<sql::RowColumn> columns = catalog::RowColumnsOf(*reader_->access().table);
  std::vector<bool> marked(columns.size());
  for (const size_t slot : filters_.Slots()) marked[slot] = true;
  key_decoder_ = PartialDecoder(columns, marked, reader_->decoder());
  marked.assign(columns.size(), false);
  if (condition_ != nullptr) MarkSlotsRead(reader_->state()->plan, *condition_, &marked);
  condition_decoder_ = PartialDecoder(columns, marked, reader_->decoder());
}

SqlResult<sql::RowBatch> RowSelector::Select(std::span<const txn::RowView> input) {
  constexpr size_t kLongScanRows = 512;
  // The rows that pass are decoded twice, which costs more than it saves unless they are few.
  constexpr double kPassingMax = 0.3;
  if (!prepared_ && rows_seen_ >= kLongScanRows && entries_ == nullptr) PrepareDecoders();
  bool filtered = !filters_.empty() && filters_.Begin(taken_);
  if (filtered && key_decoder_) {
    SQL_RETURN_IF_ERROR(TakeMatching(input));
    filtered = false;
  } else {
    Take(input);
  }
  rows_seen_ += taken_;
  const bool in_stages =
      !input_has_passed_ && condition_decoder_ && !filtered && passing_ < kPassingMax;
  SQL_ASSIGN_OR_RETURN(sql::RowBatch rows,
                       entries_ != nullptr
                           ? DecodeEntries(input)
                           : Decode(in_stages ? *condition_decoder_ : reader_->decoder()));
  if (filtered) rows = KeepMatching(rows);
  if (condition_ == nullptr || input_has_passed_ || rows.empty()) return rows;
  SQL_ASSIGN_OR_RETURN(rows, KeepPassing(rows));
  return in_stages ? Decode(reader_->decoder()) : rows;
}

void RowSelector::Take(std::span<const txn::RowView> input) {
  taken_ = std::min(input.size(), rows_.rows_max());
  values_.resize(taken_);
  positions_.resize(taken_);
  ByteView* const values = values_.data();
  uint32_t* const positions = positions_.data();
  for (uint32_t i = 0; i < taken_; ++i) {
    values[i] = input.data()[i].value;
    positions[i] = i;
  }
  later_.clear();
  for (size_t i = taken_; i < std::min(input.size(), taken_ + kDecodedTogether); ++i) {
    later_.push_back(input[i].value);
  }
}

SqlStatus RowSelector::TakeMatching(std::span<const txn::RowView> input) {
  constexpr size_t kTakenMax = 2048;
  const size_t together = std::min(kDecodedTogether, rows_.rows_max());
  const size_t end = std::min(input.size(), kTakenMax);
  rows_.Reserve(together);
  values_.clear();
  positions_.clear();
  ByteView values[2 * kDecodedTogether];
  for (taken_ = 0; taken_ < end && values_.size() + together <= rows_.rows_max();) {
    const size_t first = taken_, size = std::min(together, end - first);
    const size_t known = std::min(size + together, input.size() - first);
    for (size_t i = 0; i < known; ++i) values[i] = input.data()[first + i].value;
    taken_ += size;
    SQL_RETURN_IF_BASE_ERROR(key_decoder_->BorrowRows({values, size}, {values + size, known - size},
                                                      rows_.row(0), rows_.width()));
    for (size_t i = 0; i < size; ++i) {
      if (!filters_.Passes(rows_.row(i))) continue;
      values_.push_back(values[i]);
      positions_.push_back(static_cast<uint32_t>(first + i));
    }
  }
  return {};
}

// The rows that follow those being decoded are on their way into the cache meanwhile.
SqlResult<sql::RowBatch> RowSelector::Decode(const sql::RowDecoder& decoder) {
  rows_.Reserve(values_.size());
  for (std::span<const ByteView> rest = values_; !rest.empty();) {
    Datum* const out = rows_.row(values_.size() - rest.size());
    const std::span<const ByteView> now = rest.first(std::min(rest.size(), kDecodedTogether));
    rest = rest.subspan(now.size());
    const std::span<const ByteView> later = rest.empty() ? std::span<const ByteView>(later_) : rest;
    SQL_RETURN_IF_BASE_ERROR(decoder.BorrowRows(now, later, out, rows_.width()));
  }
  later_.clear();
  return rows_.First(values_.size());
}

SqlResult<sql::RowBatch> RowSelector::DecodeEntries(std::span<const txn::RowView> input) {
  rows_.Reserve(taken_);
  for (size_t i = 0; i < taken_; ++i) SQL_RETURN_IF_ERROR(entries_->Decode(input[i], rows_.row(i)));
  return rows_.First(taken_);
}

sql::RowBatch RowSelector::KeepMatching(sql::RowBatch rows) {
  matching_.clear();
  for (size_t i = 0; i < rows.size(); ++i) {
    if (!filters_.Passes(rows[i])) continue;
    values_[matching_.size()] = values_[i];
    positions_[matching_.size()] = positions_[i];
    matching_.push_back(rows[i]);
  }
  return matching_;
}

SqlResult<sql::RowBatch> RowSelector::KeepPassing(sql::RowBatch rows) {
  SQL_ASSIGN_OR_RETURN(const sql::RowBatch passed, filter_.Apply(rows));
  passing_ +=
      (static_cast<double>(passed.size()) / static_cast<double>(rows.size()) - passing_) / 4;
  for (size_t kept = 0, at = 0; passed.size() < rows.size() && kept < passed.size(); ++kept, ++at) {
    while (rows.data()[at] != passed.data()[kept]) ++at;
    values_[kept] = values_[at];
    positions_[kept] = positions_[at];
  }
  values_.resize(passed.size());
  return passed;
}

}  // namespace borealis::executor
