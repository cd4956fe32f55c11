// Joins by nested loop and by look-up in an index.
#include <algorithm>

#include "writer-node/executor/operators.h"
#include "writer-node/executor/row_source.h"

namespace borealis::executor {

namespace {

using planner::JoinKind;

void Concat(const Row& left, const Row& right, Row* out) {
  out->resize(left.size() + right.size());
  std::copy(left.begin(), left.end(), out->begin());
  std::copy(right.begin(), right.end(), out->begin() + std::ssize(left));
}

void ConcatNulls(const Row& left, size_t right_columns, Row* out) {
  out->assign(left.size() + right_columns, Datum());
  std::copy(left.begin(), left.end(), out->begin());
}

class NestedLoopOp final : public Operator {
 public:
  NestedLoopOp(ExecState* state, const planner::NestedLoop& node)
      : state_(state),
        node_(node),
        left_(Build(state, *node.left)),
        right_(Build(state, *node.right)) {}

  SqlStatus Open() override {
    have_left_ = false;
    return left_->Open();
  }

  SqlResult<bool> Next(Row* row) override {
    for (;;) {
      if (!have_left_) {
        SQL_ASSIGN_OR_RETURN(have_left_, left_->Next(&left_row_));
        if (!have_left_) return false;
        matched_ = false;
        SQL_RETURN_IF_ERROR(state_->Bind(node_.bindings, left_row_.data()));
        SQL_RETURN_IF_ERROR(right_->Open());
      }
      SQL_ASSIGN_OR_RETURN(bool more, right_->Next(&right_row_));
      if (!more) {
        have_left_ = false;
        if (!matched_ && node_.join == JoinKind::kLeft) {
          ConcatNulls(left_row_, node_.right->columns.size(), row);
          return true;
        }
        if (!matched_ && node_.join == JoinKind::kAnti) {
          *row = left_row_;
          return true;
        }
        continue;
      }
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      Concat(left_row_, right_row_, &joined_);
      SQL_ASSIGN_OR_RETURN(bool passes, state_->Passes(node_.condition, joined_));
      if (!passes) continue;
      matched_ = true;
      if (node_.join == JoinKind::kAnti) {
        have_left_ = false;
        continue;
      }
      if (node_.join == JoinKind::kSemi) {
        have_left_ = false;
        *row = left_row_;
        return true;
      }
      *row = joined_;
      return true;
    }
  }

 private:
  ExecState* const state_;
  const planner::NestedLoop& node_;
  OperatorPtr left_;
  OperatorPtr right_;
  bool have_left_ = false;
  bool matched_ = false;
  Row left_row_, right_row_, joined_;
};

// By whole unique keys, left rows are taken in batches, whose look-ups travel to storage together.
// By part of a key, or by a non-unique index, one may have any number of matches: they are handed
// out as they are found.
class LookupJoinOp final : public Operator {
 public:
  LookupJoinOp(ExecState* state, const planner::LookupJoin& node)
      : state_(state),
        node_(node),
        left_(Build(state, *node.left)),
        reader_(state, node),
        index_(reader_.codec().index(node.index)),
        by_points_(node.unique && node.keys.size() == index_.column_count()),
        walker_(&reader_, &index_, false) {}

  SqlStatus Open() override {
    left_done_ = have_left_ = false;
    output_.clear();
    return left_->Open();
  }

  SqlResult<bool> Next(Row* row) override {
    if (!by_points_) return NextByRange(row);
    for (;;) {
      if (!output_.empty()) {
        row->swap(output_.front());
        output_.pop_front();
        return true;
      }
      if (left_done_) return false;
      SQL_ASSIGN_OR_RETURN(std::vector<Row> batch, LoadBatch());
      SQL_RETURN_IF_ERROR(JoinByPoints(batch));
    }
  }

 private:
  static constexpr size_t kBatchRows = 256;

  SqlResult<std::vector<Row>> LoadBatch() {
    std::vector<Row> batch;
    Row row;
    while (batch.size() < kBatchRows) {
      SQL_ASSIGN_OR_RETURN(bool more, left_->Next(&row));
      if (!more) {
        left_done_ = true;
        break;
      }
      batch.push_back(row);
    }
    return batch;
  }

  // None: one of them is NULL, which finds nothing.
  SqlResult<std::optional<std::vector<Datum>>> KeyOf(const Row& left) {
    std::vector<Datum> key;
    for (const auto& expr : node_.keys) {
      SQL_ASSIGN_OR_RETURN(Datum value, state_->Eval(*expr, left));
      if (value.is_null()) return std::optional<std::vector<Datum>>();
      key.push_back(std::move(value));
    }
    return std::optional(std::move(key));
  }

  SqlStatus JoinByPoints(const std::vector<Row>& batch) {
    std::vector<Bytes> keys;
    std::vector<int> key_of_row(batch.size(), -1);
    for (size_t i = 0; i < batch.size(); i++) {
      SQL_ASSIGN_OR_RETURN(auto key, KeyOf(batch[i]));
      if (!key.has_value()) continue;
      key_of_row[i] = static_cast<int>(keys.size());
      keys.push_back(index_.KeyOfValues(*key));
    }
    SQL_RETURN_IF_ERROR(state_->CertifyReads(node_, keys));
    if (&index_ != &reader_.codec().primary()) {
      SQL_ASSIGN_OR_RETURN(auto row_keys, reader_.ResolveEntries(index_, keys));
      for (int& position : key_of_row) {
        if (position >= 0 && !row_keys[static_cast<size_t>(position)].has_value()) position = -1;
      }
      for (size_t i = 0; i < keys.size(); i++) keys[i] = row_keys[i].value_or(keys[i]);
      SQL_RETURN_IF_ERROR(state_->CertifyReads(node_, keys));
    }
    SQL_ASSIGN_OR_RETURN(auto found, reader_.Fetch(keys));
    Row right, row;
    for (size_t i = 0; i < batch.size(); i++) {
      bool matched = false;
      if (key_of_row[i] >= 0 && found[static_cast<size_t>(key_of_row[i])].has_value()) {
        SQL_RETURN_IF_ERROR(reader_.Decode(*found[static_cast<size_t>(key_of_row[i])], &right));
        SQL_ASSIGN_OR_RETURN(matched, Matches(batch[i], right, &row));
      }
      if (Yields(batch[i], matched, &row)) output_.push_back(std::move(row));
    }
    return {};
  }

  SqlResult<bool> NextByRange(Row* row) {
    for (;;) {
      if (!have_left_) {
        SQL_ASSIGN_OR_RETURN(have_left_, left_->Next(&left_row_));
        if (!have_left_) return false;
        matched_ = false;
        SQL_ASSIGN_OR_RETURN(in_range_, StartRange());
      }
      if (in_range_) {
        SQL_ASSIGN_OR_RETURN(in_range_, walker_.Next(&right_row_));
      }
      if (!in_range_) {
        have_left_ = false;
        if (!matched_ && Yields(left_row_, false, row)) return true;
        continue;
      }
      SQL_ASSIGN_OR_RETURN(bool matches, Matches(left_row_, right_row_, row));
      if (!matches) continue;
      matched_ = true;
      // One match decides a semi or an anti join.
      have_left_ = node_.join == JoinKind::kInner || node_.join == JoinKind::kLeft;
      if (Yields(left_row_, true, row)) return true;
    }
  }

  // False: no row can match the left one.
  SqlResult<bool> StartRange() {
    SQL_ASSIGN_OR_RETURN(auto key, KeyOf(left_row_));
    if (!key.has_value()) return false;
    RangeValues values;
    values.equal = std::move(*key);
    Bytes start, end;
    if (!MakeRange(index_, values, &start, &end)) return false;
    walker_.Start(std::move(start), std::move(end), false);
    return true;
  }

  // If they match, *joined is both.
  SqlResult<bool> Matches(const Row& left, const Row& right, Row* joined) {
    SQL_ASSIGN_OR_RETURN(bool passes, state_->Passes(node_.filter, right));
    if (!passes) return false;
    Concat(left, right, joined);
    return state_->Passes(node_.condition, *joined);
  }

  // Whether there is a row for this match, or for having none: *row, which is both sides of a
  // match.
  bool Yields(const Row& left, bool matched, Row* row) {
    switch (node_.join) {
      case JoinKind::kSemi:
      case JoinKind::kAnti:
        if (matched != (node_.join == JoinKind::kSemi)) return false;
        *row = left;
        return true;
      case JoinKind::kLeft:
        if (!matched) ConcatNulls(left, node_.table->columns.size(), row);
        return true;
      default:
        return matched;
    }
  }

  ExecState* const state_;
  const planner::LookupJoin& node_;
  OperatorPtr left_;
  RowReader reader_;
  const catalog::IndexCodec& index_;
  const bool by_points_;
  bool left_done_ = false;  // by points
  std::deque<Row> output_;
  RangeWalker walker_;  // by ranges
  Row left_row_, right_row_;
  bool have_left_ = false, in_range_ = false, matched_ = false;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::NestedLoop& node) {
  return std::make_unique<NestedLoopOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::LookupJoin& node) {
  return std::make_unique<LookupJoinOp>(state, node);
}

}  // namespace borealis::executor
