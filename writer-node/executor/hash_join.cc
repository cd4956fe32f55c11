// Joins by a hash table of the right side. If that outgrows its memory, both sides are split by
// their keys' hash, and each pair of parts is joined on its own.
#include <algorithm>
#include <list>
#include <utility>

#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/join_table.h"
#include "writer-node/executor/operators.h"
#include "writer-node/executor/read_ahead.h"
#include "writer-node/executor/scan_fragment.h"

namespace borealis::executor {
namespace {

// Returns whether the left side is so much smaller or cheaper that its keys should filter the right
// side, and not the other way round. That is common where the kind of join fixes the sides.
bool ReadsLeftFirst(const ExecState& state, const planner::HashJoin& node) {
  constexpr double kRightRowsMin = 1000, kSizeFactor = 8, kRightCostMin = 50'000, kCostFactor = 50;
  const bool smaller = node.right->rows >= std::max(kRightRowsMin, node.left->rows * kSizeFactor);
  const bool cheaper = node.right->cost >= std::max(kRightCostMin, node.left->cost * kCostFactor);
  return state.allows_batches() && !state.probing && node.join != planner::JoinKind::kRight &&
         node.join != planner::JoinKind::kFull && (smaller || cheaper);
}

class HashJoinOp final : public PairJoin, private PartialGroupSink {
  using Kind = planner::JoinKind;

 public:
  HashJoinOp(ExecState* state, const planner::HashJoin& node)
      : PairJoin(state, node, node.right.get(), node.right->columns.size()),
        node_(node),
        left_first_(ReadsLeftFirst(*state, node)),
        left_source_(left_first_ ? std::make_unique<ReadAhead>(state, *node.left)
                                 : Build(state, *node.left)),
        right_source_(Build(state, *node.right)),
        left_(state),
        right_(state),
        left_keys_(sql::BatchProjection::ColumnsOf(node.left_keys), &state->eval, PaceOf(state)),
        right_keys_(sql::BatchProjection::ColumnsOf(node.right_keys), &state->eval, PaceOf(state)),
        table_(state, node.key_types, kept_right_slots(), needs_one_pair()),
        filter_memory_(state),
        stored_(table_.stored_width() + 1) {
    set_narrow_right(true);
    if (left_first_) {
      PushFilters(node.right_keys, right_source_.get());
    } else if (!KeepsUnmatchedLeft() && state->allows_batches()) {
      PushFilters(node.left_keys, left_source_.get());
    }
  }

  // The table comes first: the left side may start to read as it is opened, and needs the filters.
  SqlStatus Open() override {
    Restart();
    BeginPart();
    if (left_first_) {
      SQL_ASSIGN_OR_RETURN(left_done_, FilterByLeft());
      if (left_done_) return {};
    }
    uint64_t builds_above = 0;
    for (const BuildKeys* keys : filters_on_right_) builds_above += keys->builds;
    const bool changed = params_.Changed(*state_, node_.right_params);
    if (std::exchange(builds_above_, builds_above) != builds_above || changed || !reusable_) {
      SQL_RETURN_IF_ERROR(BuildTable());
    }
    if (KeepsUnmatchedRight()) matched_rows_.assign(table_.size(), false);
    if (!reusable_) {
      SQL_RETURN_IF_ERROR(left_.Open(left_source_.get()));
      return SplitLeft();
    }
    left_done_ = table_.size() == 0 && !KeepsUnmatchedLeft();
    return left_done_ ? SqlStatus() : left_.Open(left_source_.get());
  }

  void ExpectRows(size_t rows) override {
    stops_early_ = true;
    left_source_->ExpectRows(rows);
  }

  bool OfferFilter(const PushedFilter& filter) override {
    if (const auto left = FilterForLeft(filter)) return left_source_->OfferFilter(*left);
    // A filter that changes with each opening would cost this join the reuse of its table.
    const auto right = filter.keys->constant ? FilterForRight(filter) : std::nullopt;
    if (!right || !right_source_->OfferFilter(*right)) return false;
    filters_on_right_.push_back(filter.keys);
    return true;
  }

  // The join asks for more left rows only when it has passed on all pairs of the earlier ones, so
  // groups that pass it by keep their place among those.
  void OfferGroupSink(PartialGroupSink* sink) override {
    if (left_first_ || KeepsUnmatchedRight() || !left_source_->YieldsBatches()) return;
    sink_ = sink;
    left_source_->OfferGroupSink(this);
  }

 private:
  struct KeyFilter {
    size_t column = 0;  // of the key
    BuildKeys keys;
  };

  const planner::Aggregate& aggregate_node() const override { return sink_->aggregate_node(); }
  SqlStatus MergeGroup(ByteView record) override { return sink_->MergeGroup(record); }
  const JoinTable* TableOf(const planner::HashJoin& join) const override {
    if (&join != &node_) return sink_->TableOf(join);
    return reusable_ ? &table_ : nullptr;
  }

  bool KeepsUnmatchedRight() const {
    return node_.join == Kind::kRight || node_.join == Kind::kFull;
  }
  bool KeepsUnmatchedLeft() const {
    return node_.join == Kind::kAnti || node_.join == Kind::kLeft || node_.join == Kind::kFull;
  }

  void PushFilters(const std::vector<sql::ExprPtr>& keys, Operator* side) {
    for (size_t i = 0; i < keys.size(); ++i) {
      const std::optional<size_t> slot = SlotOfPlainColumn(*keys[i]);
      if (!slot || !IsHeldAsInteger(node_.key_types[i])) continue;
      filters_.push_back(
          {i, {.filter = {}, .constant = left_first_ || node_.right_params.empty()}});
      if (!side->OfferFilter({&filters_.back().keys, *slot})) filters_.pop_back();
    }
  }

  // At the first opening, reads the left side ahead and, if that is small, makes filters of its
  // keys. Returns true if it is empty. Later openings may have other left rows, so they drop the
  // filters and the table that was built with them, once.
  SqlResult<bool> FilterByLeft() {
    auto& left = static_cast<ReadAhead&>(*left_source_);
    if (std::exchange(opened_, true) || stops_early_) {
      left.Forget();
      for (auto& [column, keys] : filters_) {
        if (!keys.filter.restricts()) continue;
        keys.filter = sql::JoinFilter();
        ++keys.builds;
        reusable_ = false;
      }
      return false;
    }
    SQL_ASSIGN_OR_RETURN(const bool whole, left.Fill(state_->work_memory() / 2));
    if (whole && left.rows().size() == 0) return true;
    for (auto& [column, keys] : filters_) {
      const std::optional<size_t> slot = SlotOfPlainColumn(*node_.left_keys[column]);
      if (!whole || !slot) continue;
      keys.filter = FilterOfColumn(left.rows(), *slot, state_->work_memory() / 4);
      ++keys.builds;
      SQL_RETURN_IF_ERROR(filter_memory_.Charge(keys.filter.bytes()));
    }
    return false;
  }

  // Makes the filters of the table's keys. If `more_follow`, they get room for any further keys.
  SqlStatus FillFilters(bool more_follow) {
    constexpr size_t kRowsPerCheck = 8192;
    if (left_first_) return {};
    filter_memory_.ReleaseAll();
    for (auto& [column, keys] : filters_) {
      int64_t min = more_follow ? INT64_MIN : INT64_MAX, max = more_follow ? INT64_MAX : INT64_MIN;
      for (size_t id = 0; !more_follow && id < table_.size(); ++id) {
        if (!table_.hash(id)) continue;
        min = std::min(min, table_.IntegerKey(id, column));
        max = std::max(max, table_.IntegerKey(id, column));
      }
      ++keys.builds;
      keys.filter = sql::JoinFilter(min, std::max(min, max), more_follow ? SIZE_MAX : table_.size(),
                                    state_->work_memory() / 4);
      SQL_RETURN_IF_ERROR(filter_memory_.Charge(keys.filter.bytes()));
      for (size_t id = 0; id < table_.size(); ++id) {
        if (table_.hash(id)) keys.filter.Add(table_.IntegerKey(id, column));
        if (id % kRowsPerCheck == kRowsPerCheck - 1) SQL_RETURN_IF_ERROR(state_->CheckCancelNow());
      }
    }
    return {};
  }

  void BeginPart() {
    left_done_ = false;
    unprobed_ = {};
    unmatched_ = 0;
  }

  SqlStatus BuildTable() {
    reusable_ = splitting_ = false;
    table_.Clear();
    SQL_RETURN_IF_ERROR(right_.Open(right_source_.get()));
    SQL_RETURN_IF_ERROR(LoadRight());
    if (splitting_) return {};
    SQL_RETURN_IF_ERROR(FillFilters(false));
    reusable_ = true;
    return {};
  }

  // Reads the right rows of this part into the table, or else into later parts.
  SqlStatus LoadRight() {
    const bool may_split = !node_.keeps_order && !node_.key_types.empty();
    for (;;) {
      SQL_ASSIGN_OR_RETURN(sql::RowBatch rows, right_.NextRows());
      if (rows.empty()) return table_.Finish();
      SQL_RETURN_IF_ERROR(right_.is_first() ? AddSourceRows(rows) : AddDeferredRows(rows));
      SQL_RETURN_IF_ERROR(table_.Charge());
      if (may_split && table_.has_several_keys() && right_.IsFull(table_.bytes())) {
        SQL_RETURN_IF_ERROR(SplitTable());
      }
    }
  }

  SqlStatus AddSourceRows(sql::RowBatch rows) {
    while (!rows.empty()) {
      const sql::RowBatch source = rows;
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch keys, right_keys_.Apply(&rows));
      for (size_t i = 0; i < keys.size(); ++i) {
        const std::optional<uint64_t> hash = table_.HashOf(keys[i]);
        if (!hash && !KeepsUnmatchedRight()) continue;
        table_.Narrow(source[i], keys[i], stored_.data());
        if (!splitting_) {
          table_.Add(hash, stored_.data());
          continue;
        }
        for (auto& [column, of_column] : filters_) {
          if (hash && !left_first_) of_column.filter.Add(keys[i][column].int_value());
        }
        SQL_RETURN_IF_ERROR(DeferRight(hash, stored_.data()));
      }
    }
    return {};
  }

  SqlStatus AddDeferredRows(sql::RowBatch rows) {
    for (const Datum* row : rows) {
      const Datum& bits = row[table_.stored_width()];
      std::optional<uint64_t> hash;
      if (!bits.is_null()) hash = static_cast<uint64_t>(bits.int_value());
      if (!splitting_) table_.Add(hash, row);
      if (splitting_) SQL_RETURN_IF_ERROR(DeferRight(hash, row));
    }
    return {};
  }

  // A row with a NULL key meets no other, so such rows are dealt out evenly.
  size_t PartitionBits(std::optional<uint64_t> hash) {
    return (hash ? *hash : sql::MixBits(++null_keys_)) >> 16;
  }

  // A deferred right row is a stored one followed by its hash.
  SqlStatus DeferRight(std::optional<uint64_t> hash, const Datum* stored) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    for (size_t i = 0; i < table_.stored_width(); ++i) {
      if (stored != stored_.data()) stored_[i].Alias(stored[i]);
    }
    stored_.back() = hash ? Datum::Int(static_cast<int64_t>(*hash)) : Datum();
    return right_.Defer(PartitionBits(hash), stored_);
  }

  SqlStatus SplitTable() {
    splitting_ = true;
    if (right_.is_first()) SQL_RETURN_IF_ERROR(FillFilters(true));
    for (size_t id = 0; id < table_.size(); ++id) {
      SQL_RETURN_IF_ERROR(DeferRight(table_.hash(id), table_.row(id)));
    }
    table_.Clear();
    return {};
  }

  // Follows a split of the right side, and leaves nothing to join in this part.
  SqlStatus SplitLeft() {
    left_done_ = true;
    left_.Split();
    for (sql::RowBatch rows;;) {
      if (rows.empty()) {
        SQL_ASSIGN_OR_RETURN(rows, left_.NextRows());
        if (rows.empty()) return {};
      }
      const sql::RowBatch source = rows;
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch keys, left_keys_.Apply(&rows));
      for (size_t i = 0; i < keys.size(); ++i) {
        SQL_RETURN_IF_ERROR(state_->CheckCancel());
        const std::optional<uint64_t> hash = table_.HashOf(keys[i]);
        if (!hash && !KeepsUnmatchedLeft()) continue;
        SQL_RETURN_IF_ERROR(
            left_.Defer(PartitionBits(hash), {source[i], node_.left->columns.size()}));
      }
    }
  }

  SqlResult<sql::RowBatch> NextLeft(bool many) override {
    if (unprobed_.empty() && !left_done_) {
      SQL_ASSIGN_OR_RETURN(unprobed_, many ? left_.NextRows() : left_.NextRow());
      left_done_ = unprobed_.empty();
    }
    if (left_done_) return sql::RowBatch();
    const sql::RowBatch rows = unprobed_;
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch keys, left_keys_.Apply(&unprobed_));
    table_.Probe(keys);
    return rows.first(keys.size());
  }

  SqlResult<size_t> FindPairs(size_t from, size_t pairs_max,
                              std::vector<JoinPair>* pairs) override {
    return table_.FindPairs(from, pairs_max, yields_left_only(), pairs);
  }

  void OnMatches(std::span<const JoinPair> pairs) override {
    if (!KeepsUnmatchedRight()) return;
    for (const JoinPair& pair : pairs) matched_rows_[pair.id] = true;
  }

  SqlResult<bool> AfterLeft() override {
    if (KeepsUnmatchedRight() && unmatched_ < table_.size()) {
      const size_t end = std::min(table_.size(), unmatched_ + sql::kBatchRowsMax);
      for (; unmatched_ < end; ++unmatched_) {
        if (!matched_rows_[unmatched_]) YieldUnmatchedRight(table_.row(unmatched_));
      }
      return true;
    }
    if (reusable_ || !right_.NextBatch() || !left_.NextBatch()) return false;
    BeginPart();
    splitting_ = false;
    table_.Clear();
    SQL_RETURN_IF_ERROR(LoadRight());
    if (KeepsUnmatchedRight()) matched_rows_.assign(table_.size(), false);
    if (splitting_) SQL_RETURN_IF_ERROR(SplitLeft());
    return true;
  }

  const planner::HashJoin& node_;
  const bool left_first_;         // left_source_ is then a ReadAhead
  std::list<KeyFilter> filters_;  // the side that is read later borrows them
  bool opened_ = false, stops_early_ = false;
  OperatorPtr left_source_;
  OperatorPtr right_source_;
  PartialGroupSink* sink_ = nullptr;
  BatchedInput left_;
  BatchedInput right_;
  sql::BatchProjection left_keys_, right_keys_;

  JoinTable table_;
  bool reusable_ = false;   // the table has the whole right side
  bool splitting_ = false;  // the rows of this part go to later ones
  ChangeDetector params_;
  std::vector<const BuildKeys*> filters_on_right_;  // of joins above
  uint64_t builds_above_ = 0;                       // their sum when the table was built
  MemoryAccount filter_memory_;
  std::vector<bool> matched_rows_;
  Row stored_;
  uint64_t null_keys_ = 0;

  sql::RowBatch unprobed_;
  bool left_done_ = false;
  size_t unmatched_ = 0;  // the next right row to look at after that
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::HashJoin& node) {
  return std::make_unique<HashJoinOp>(state, node);
}

}  // namespace borealis::executor
