// Joins two sides that come in the order of their keys. Only the right rows of one key are kept.
#include <algorithm>
#include <utility>

#include "common/sql/batch/value_order.h"
#include "writer-node/executor/operator_input.h"
#include "writer-node/executor/operators.h"
#include "writer-node/executor/pair_join.h"
#include "writer-node/executor/spool.h"

namespace borealis::executor {
namespace {

// The kept columns of the right rows with one key. The first rows need no allocation of their own;
// the others go to a spool, and so to disk beyond work_mem.
class MergeGroup {
 public:
  MergeGroup(ExecState* state, const std::vector<size_t>* slots)
      : slots_(*slots), rest_(state), reader_(rest_.NewReader()) {}

  size_t size() const { return first_rows_ + rest_.size(); }

  void Clear() {
    first_.clear();
    first_rows_ = first_bytes_ = 0;
    if (rest_.size() > 0) rest_.Clear();
  }

  SqlStatus Add(const Datum* row) {
    if (first_bytes_ < kFirstBytesMax) {
      for (const size_t slot : slots_)
        first_bytes_ += first_.emplace_back(row[slot]).memory_bytes();
      ++first_rows_;
      return {};
    }
    Row kept;
    kept.reserve(slots_.size());
    for (const size_t slot : slots_) kept.push_back(row[slot]);
    return rest_.Append(std::move(kept));
  }

  // Returns a row, which is valid until the next call.
  SqlResult<const Datum*> At(size_t index) {
    if (index < first_rows_) return std::as_const(first_).data() + index * slots_.size();
    SQL_ASSIGN_OR_RETURN(const Row* row, reader_.At(index - first_rows_));
    return row->data();
  }

 private:
  static constexpr size_t kFirstBytesMax = 16u << 10;

  const std::vector<size_t>& slots_;
  std::vector<Datum> first_;
  size_t first_rows_ = 0, first_bytes_ = 0;
  Spool rest_;
  RowStore::Reader reader_;
};

class MergeJoinOp final : public PairJoin {
 public:
  MergeJoinOp(ExecState* state, const planner::MergeJoin& node)
      : PairJoin(state, node, node.right.get(), node.right->columns.size()),
        node_(node),
        left_(state, *node.left),
        right_(state, *node.right),
        orders_(node.key_types.begin(), node.key_types.end()),
        group_(state, &kept_right_slots()),
        paired_(kept_right_slots().size()) {
    set_narrow_right(true);
  }

  SqlStatus Open() override {
    Restart();
    group_.Clear();
    group_key_.clear();
    right_rows_ = {};
    right_opened_ = right_done_ = false;
    return left_.Open();
  }

  void ExpectRows(size_t rows) override {
    left_.source().ExpectRows(rows);
    right_.ExpectRows(rows + 1);
  }
  bool OfferFilter(const PushedFilter& filter) override {
    if (const auto left = FilterForLeft(filter)) return left_.source().OfferFilter(*left);
    const auto right = FilterForRight(filter);
    return right && right_.source().OfferFilter(*right);
  }

 private:
  static constexpr size_t kNoRow = SIZE_MAX;

  SqlResult<sql::RowBatch> NextLeft(bool many) override {
    const bool needs_match =
        node_.join == planner::JoinKind::kInner || node_.join == planner::JoinKind::kSemi;
    if (needs_match && right_done_ && group_.size() == 0) return sql::RowBatch();
    current_ = kNoRow;
    SQL_ASSIGN_OR_RETURN(left_rows_, left_.Read(many));
    return left_rows_;
  }

  SqlResult<size_t> FindPairs(size_t from, size_t pairs_max,
                              std::vector<JoinPair>* pairs) override {
    constexpr size_t kEarlyPairs = 16;
    const bool many = pairs_max > 1;
    pairs_max = std::min(pairs_max, paired_.rows_max());
    paired_.Reserve(pairs_max);
    size_t bytes = 0;
    for (size_t left = from; left < left_rows_.size(); ++left) {
      if (std::exchange(current_, left) != left) {
        SQL_ASSIGN_OR_RETURN(const bool found, SeekGroup(left_rows_[left], many));
        position_ = found ? 0 : group_.size();
      }
      for (size_t count = 0; position_ < group_.size(); ++count) {
        if (pairs->size() == pairs_max || (yields_left_only() && count == kEarlyPairs)) return left;
        if (bytes >= sql::kBatchBytesMax) {
          paired_.ClearFrom(pairs->size());
          return left;
        }
        SQL_ASSIGN_OR_RETURN(const Datum* right, group_.At(position_++));
        Datum* const copy = paired_.row(pairs->size());
        std::copy_n(right, paired_.width(), copy);
        bytes += sql::BytesOfValues(copy, paired_.width());
        pairs->push_back({static_cast<uint32_t>(left), 0, copy});
      }
    }
    return left_rows_.size();
  }

  // Orders a right row against group_key_, which has no NULL.
  int CompareWithKey(const Datum* right) const {
    for (size_t i = 0; i < orders_.size(); ++i) {
      const planner::SortKey& key = node_.right_keys[i];
      const Datum& value = right[key.slot];
      if (value.is_null()) return key.nulls_first ? -1 : 1;
      const int order = orders_[i].Compare(value, group_key_[i]);
      if (order != 0) return key.descending ? -order : order;
    }
    return 0;
  }

  // Makes group_ the right rows with the left row's key. Returns false if that has a NULL.
  SqlResult<bool> SeekGroup(const Datum* left, bool many) {
    bool same = !group_key_.empty();
    for (size_t i = 0; i < orders_.size(); ++i) {
      const Datum& value = left[node_.left_keys[i].slot];
      if (value.is_null()) return false;
      same = same && orders_[i].Same(value, group_key_[i]);
    }
    if (same) return true;
    group_key_.resize(orders_.size());
    for (size_t i = 0; i < orders_.size(); ++i) group_key_[i] = left[node_.left_keys[i].slot];
    group_.Clear();
    if (!std::exchange(right_opened_, true)) SQL_RETURN_IF_ERROR(right_.Open());
    while (!right_done_) {
      if (right_rows_.empty()) {
        SQL_RETURN_IF_ERROR(state_->CheckCancel());
        SQL_ASSIGN_OR_RETURN(right_rows_, many ? right_.Read(true) : right_.Stream());
        right_done_ = right_rows_.empty();
        continue;
      }
      const int order = CompareWithKey(right_rows_[0]);
      if (order > 0) break;
      if (order == 0 && !(needs_one_pair() && group_.size() > 0)) {
        SQL_RETURN_IF_ERROR(group_.Add(right_rows_[0]));
      }
      right_rows_ = right_rows_.subspan(1);
    }
    return true;
  }

  const planner::MergeJoin& node_;
  OperatorInput left_;
  OperatorInput right_;
  const std::vector<sql::ValueOrder> orders_;
  sql::RowBatch left_rows_;
  sql::RowBatch right_rows_;  // read, and behind the group
  bool right_opened_ = false, right_done_ = false;
  MergeGroup group_;
  Row group_key_;            // empty before the first group
  size_t current_ = kNoRow;  // the left row that `position_` is for
  size_t position_ = 0;      // in the group
  sql::BatchBuffer paired_;  // copies, because the pairs of one call are of several groups
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::MergeJoin& node) {
  return std::make_unique<MergeJoinOp>(state, node);
}

}  // namespace borealis::executor
