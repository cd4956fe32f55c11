#include "writer-node/executor/index_lookups.h"

#include <algorithm>
#include <utility>

#include "writer-node/executor/key_ranges.h"

namespace borealis::executor {

IndexLookups::IndexLookups(ExecState* state, const planner::LookupJoin& node)
    : state_(state),
      node_(node),
      reader_(state, node, &node),
      index_(reader_.codec().index(node.index)),
      is_primary_(&index_ == &reader_.codec().primary()),
      by_points_(node.unique && node.keys.size() == index_.column_count()),
      stops_at_match_(node.join == planner::JoinKind::kSemi ||
                      node.join == planner::JoinKind::kAnti),
      index_keys_(reader_.codec(), index_, node.needed),
      selector_(&reader_, reads_entries_only() ? &index_keys_ : nullptr, node.filter.get()) {}

SqlStatus IndexLookups::Start(sql::RowBatch keys, bool many) {
  reader_.usage().Begin(node_.index, keys.size());
  keys_.resize(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    bool exists = true;
    for (size_t k = 0; k < node_.keys.size(); ++k) {
      exists = exists && !keys[i][k].is_null() && FitsKeyColumn(index_.columns()[k], keys[i][k]);
    }
    keys_[i].clear();
    if (exists) index_keys_.Encode({keys[i], node_.keys.size()}, &keys_[i]);
  }
  wanted_.clear();
  wanted_lefts_.clear();
  found_.clear();
  scanned_ = fetched_ = selected_ = 0;
  in_range_ = false;
  walked_left_ = kNoRow;
  // The walker records exactly what was used, and knows of before-images.
  walks_ = !by_points_ && (!many || state_->txn().RecordsReads());
  return by_points_ ? StartPoints() : SqlStatus();
}

SqlStatus IndexLookups::StartPoints() {
  scanned_ = keys_.size();
  repeats_.resize(keys_.size());
  Bytes previous;
  for (uint32_t left = 0; left < keys_.size(); ++left) {
    // A volatile filter has to be tested for each left row.
    repeats_[left] = left > 0 && state_->allows_batches() && keys_[left] == previous;
    if (repeats_[left]) continue;
    previous = keys_[left];
    if (keys_[left].empty()) continue;
    wanted_.push_back(std::move(keys_[left]));
    wanted_lefts_.push_back(left);
  }
  SQL_RETURN_IF_ERROR(state_->CertifyReads(node_, wanted_));
  if (is_primary_ || reads_entries_only()) return {};
  SQL_ASSIGN_OR_RETURN(const auto entries, reader_.Fetch(wanted_));
  size_t kept = 0;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (!entries[i].has_value()) continue;
    Bytes row_key;
    SQL_RETURN_IF_ERROR(index_keys_.RowKey({wanted_[i], *entries[i]}, &row_key));
    wanted_[kept] = std::move(row_key);
    wanted_lefts_[kept++] = wanted_lefts_[i];
  }
  wanted_.resize(kept);
  return state_->CertifyReads(node_, wanted_);
}

SqlResult<size_t> IndexLookups::WalkRange(size_t left, std::vector<JoinPair>* pairs) {
  if (keys_[left].empty()) return left + 1;
  if (!walker_) {
    walker_.emplace(&reader_, &index_, node_.index_only);
    if (stops_at_match_) walker_->ExpectRows(node_.filter || node_.condition ? 8 : 1);
    walked_row_.resize(node_.table->columns.size());
  }
  if (std::exchange(walked_left_, left) != left) {
    walker_->Start(keys_[left], wire::PrefixEnd(keys_[left]), false);
  }
  SQL_ASSIGN_OR_RETURN(const bool more, walker_->NextInto(walked_row_.data(), true));
  if (!more) return left + 1;
  SQL_ASSIGN_OR_RETURN(const bool passes, state_->Passes(node_.filter, walked_row_));
  if (passes) pairs->push_back({static_cast<uint32_t>(left), 0, walked_row_.data()});
  return left;
}

SqlResult<size_t> IndexLookups::FindPairs(size_t from, std::vector<JoinPair>* pairs) {
  if (walks_) return WalkRange(from, pairs);
  while (selected_ < found_.size() && found_lefts_[selected_] < from) ++selected_;
  if (selected_ == found_.size()) SQL_RETURN_IF_ERROR(Load(from));
  if (selected_ < found_.size()) {
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows,
                         selector_.Select(std::span(found_).subspan(selected_)));
    for (size_t i = 0; i < rows.size(); ++i) {
      uint32_t left = found_lefts_[selected_ + selector_.PositionOf(i)];
      do {
        pairs->push_back({left++, 0, rows[i]});
      } while (left < repeats_.size() && repeats_[left]);
    }
    selected_ += selector_.taken();
  }
  if (selected_ < found_.size()) return size_t{found_lefts_[selected_]};
  return fetched_ < wanted_.size() ? size_t{wanted_lefts_[fetched_]} : std::max(from, scanned_);
}

SqlStatus IndexLookups::Load(size_t from) {
  found_.clear();
  found_lefts_.clear();
  pins_.clear();
  selected_ = 0;
  while (fetched_ < wanted_.size() && wanted_lefts_[fetched_] < from) ++fetched_;
  if (fetched_ == wanted_.size() && !by_points_) SQL_RETURN_IF_ERROR(ScanRanges(from));
  if (fetched_ < wanted_.size()) SQL_RETURN_IF_ERROR(FetchRows());
  // After the reads, which need the loop lock, so that the rows are decoded without it.
  return found_.size() >= 16 ? state_->CheckCancelNow() : SqlStatus();
}

SqlStatus IndexLookups::ScanRanges(size_t from) {
  constexpr uint32_t kPageRows = 1024, kRowsToFindMatch = 8;
  const bool first_row_decides = stops_at_match_ && !node_.filter && !node_.condition;
  wanted_.clear();
  wanted_lefts_.clear();
  fetched_ = 0;
  in_range_ = in_range_ && scanned_ >= from;
  scanned_ = std::max(scanned_, from);
  size_t bytes = 0;
  while (scanned_ < keys_.size() && found_.size() + wanted_.size() < sql::kBatchRowsMax &&
         bytes < sql::kBatchBytesMax) {
    if (keys_[scanned_].empty()) {
      ++scanned_;
      continue;
    }
    if (!in_range_) {
      spec_.start = keys_[scanned_];
      spec_.end = wire::PrefixEnd(spec_.start);
      spec_.rows_max = first_row_decides ? 1 : stops_at_match_ ? kRowsToFindMatch : kPageRows;
    }
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    const Status read = reader_.Scan(spec_, &page_);
    if (!read.ok()) return state_->TxnError(read);
    SQL_RETURN_IF_ERROR(TakePage());
    for (const txn::RowView& row : page_.rows) bytes += row.key.size() + row.value.size();
    in_range_ = page_.more && !(first_row_decides && !page_.rows.empty());
    if (!in_range_) {
      ++scanned_;
      continue;
    }
    spec_.start = page_.resume;
    spec_.rows_max = std::min(spec_.rows_max * 4, kPageRows);
    if (stops_at_match_) break;
  }
  return {};
}

SqlStatus IndexLookups::TakePage() {
  reader_.CountPage(page_.rows.size());
  const auto left = static_cast<uint32_t>(scanned_);
  if (!is_primary_ && !node_.index_only) {
    for (const txn::RowView& entry : page_.rows) {
      SQL_RETURN_IF_ERROR(index_keys_.RowKey(entry, &wanted_.emplace_back()));
      wanted_lefts_.push_back(left);
    }
    return {};
  }
  if (page_.rows.empty()) return {};
  found_.insert(found_.end(), page_.rows.begin(), page_.rows.end());
  found_lefts_.resize(found_.size(), left);
  for (auto& pin : page_.pins) pins_.push_back(std::move(pin));
  return {};
}

SqlStatus IndexLookups::FetchRows() {
  SQL_ASSIGN_OR_RETURN(values_, reader_.FetchSome(std::span(wanted_).subspan(fetched_)));
  for (const std::optional<Bytes>& value : values_) {
    const size_t at = fetched_++;
    if (value.has_value()) {
      found_.push_back({wanted_[at], *value});
      found_lefts_.push_back(wanted_lefts_[at]);
    } else if (!by_points_) {
      return SqlStatus("XX001", "index entry without a row in table \"" + node_.table->name + "\"")
          .WithDetail("The row's key is " + ToHex(wanted_[at]) + ".");
    }
  }
  return {};
}

}  // namespace borealis::executor
