// Grouping by hash, and aggregates with DISTINCT, FILTER and ORDER BY.
#include "writer-node/executor/aggregate.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/sql/batch/add_to_groups.h"
#include "common/sql/batch/batch_eval.h"
#include "common/sql/row.h"
#include "writer-node/executor/aggregate_calls.h"
#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/give_way.h"
#include "writer-node/executor/operators.h"
#include "writer-node/executor/range_scan.h"
#include "writer-node/executor/sorted_arguments.h"

namespace borealis::executor {
namespace {

constexpr size_t kCallStateBytes = 128;

class AggregateOp final : public Operator, private PartialGroupSink {
 public:
  AggregateOp(ExecState* state, const planner::Aggregate& node)
      : state_(state),
        node_(node),
        child_(Build(state, *node.child)),
        input_(state),
        memory_(state) {
    auto columns = sql::BatchProjection::ColumnsOf(node.keys);
    calls_.reserve(node.calls.size());
    for (const planner::AggregateCall& call : node.calls)
      calls_.emplace_back(state, call, &columns);
    width_ = columns.size();
    values_.emplace(std::move(columns), &state->eval, PaceOf(state));
    if (child_->YieldsBatches()) child_->OfferGroupSink(this);
    sets_.reserve(node.sets.size());
    for (const std::vector<int>& set : node.sets) {
      std::vector<sql::Type> types;
      types.reserve(set.size());
      for (int key : set) types.push_back(node.keys[static_cast<size_t>(key)]->type);
      sets_.push_back({sql::KeyTable(types), sql::RowArena(node.dependent_keys.size()), {}, {}});
    }
  }

  SqlStatus Open() override {
    SQL_RETURN_IF_ERROR(input_.Open(child_.get()));
    return LoadBatch();
  }

  SqlResult<bool> Next(Row* row) override {
    while (set_ == sets_.size() || !SeekWantedGroup()) {
      if (set_ < sets_.size()) {
        ++set_;
      } else if (input_.NextBatch()) {
        SQL_RETURN_IF_ERROR(LoadBatch());
      } else {
        return false;
      }
    }
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    const uint32_t position = sets_[set_].finished++;
    CopyKeys(position, row);
    for (size_t i = 0; i < calls_.size(); ++i) {
      CallState call = std::move(CallOf(set_, position, i));
      SQL_ASSIGN_OR_RETURN(Datum value,
                           call.Finish(state_, calls_[i], NumberOf(set_, position), *row));
      row->push_back(std::move(value));
    }
    AppendGroupingMasks(node_, node_.sets[set_], row);
    return true;
  }

  bool OfferFilter(const PushedFilter& filter) override {
    const auto sorts = [](const PreparedCall& call) { return call.sorted != nullptr; };
    if (sets_.size() != 1 || std::ranges::any_of(calls_, sorts)) return false;
    const auto key = std::ranges::find(node_.sets[0], filter.slot);
    if (key == node_.sets[0].end()) return false;
    const std::optional<size_t> slot = SlotOfPlainColumn(*node_.keys[filter.slot]);
    if (!slot || !child_->OfferFilter(filter.At(*slot))) return false;
    filters_.push_back(filter.At(static_cast<size_t>(key - node_.sets[0].begin())));
    return true;
  }

 private:
  // The groups of one set. Their positions are in the order of their first rows.
  struct Groups {
    sql::KeyTable positions;                   // empty for the empty set
    sql::RowArena dependent_keys;              // by position, if the node has any
    std::vector<CallState> calls;              // by position and then by call
    std::vector<sql::AggregateState*> states;  // those of `calls`
    uint32_t size = 0;
    uint32_t finished = 0;
  };
  // What is deferred are the values, because the expressions may be volatile: a set and then a
  // projected row, or this mark and then a member's group.
  static constexpr int64_t kPartialGroup = -1;
  static constexpr uint32_t kDeferred = sql::KeyTable::kAbsent;

  static int64_t NumberOf(size_t set, uint32_t position) {
    return static_cast<int64_t>((set << 32) + position + 1);
  }
  CallState& CallOf(size_t set, uint32_t position, size_t call) {
    return sets_[set].calls[position * calls_.size() + call];
  }

  // Returns whether the current set has a further group. One that a filter rejects may lack some of
  // its rows, so nobody must see it.
  bool SeekWantedGroup() {
    Groups& groups = sets_[set_];
    const auto accepts = [&groups](const PushedFilter& filter) {
      return filter.keys->filter.MayMatch(groups.positions.key(groups.finished)[filter.slot]);
    };
    while (groups.finished < groups.size && !std::ranges::all_of(filters_, accepts)) {
      ++groups.finished;
    }
    return groups.finished < groups.size;
  }

  // Sets the row to all keys of the node, for a group of the current set.
  void CopyKeys(uint32_t position, Row* row) const {
    row->clear();
    row->resize(node_.keys.size());
    if (node_.sets[set_].empty()) return;
    const auto copy = [row](const std::vector<int>& keys, const Datum* values) {
      for (int key : keys) (*row)[static_cast<size_t>(key)] = *values++;
    };
    copy(node_.sets[set_], sets_[set_].positions.key(position));
    if (node_.dependent_keys.empty()) return;
    copy(node_.dependent_keys, sets_[set_].dependent_keys[position]);
  }

  SqlStatus LoadBatch() {
    memory_.ReleaseAll();
    for (PreparedCall& call : calls_) {
      if (call.sorted != nullptr) call.sorted->Reset();
    }
    for (size_t set = 0; set < sets_.size(); ++set) {
      ClearKeys(&sets_[set].positions);
      ClearRows(&sets_[set].dependent_keys);
      ClearInSlices(&sets_[set].calls);
      sets_[set].states.clear();
      sets_[set].size = sets_[set].finished = 0;
      if (node_.sets[set].empty() && input_.is_first()) SQL_RETURN_IF_ERROR(AddGroup(set, nullptr));
    }
    set_ = 0;
    return input_.is_first() ? AddInput() : AddDeferred();
  }

  SqlStatus AddInput() {
    for (;;) {
      SQL_ASSIGN_OR_RETURN(sql::RowBatch rows, input_.NextRows());
      if (rows.empty()) return {};
      while (!rows.empty()) {
        SQL_ASSIGN_OR_RETURN(const sql::RowBatch values, values_->Apply(&rows));
        for (size_t set = 0; set < sets_.size(); ++set) SQL_RETURN_IF_ERROR(AddToSet(set, values));
      }
    }
  }

  SqlStatus AddDeferred() {
    for (;;) {
      SQL_ASSIGN_OR_RETURN(sql::RowBatch rows, input_.NextRows());
      if (rows.empty()) return {};
      while (!rows.empty()) {
        const int64_t set = rows[0][0].int_value();
        const Datum* values[sql::kBatchRowsMax];
        size_t count = 0;
        for (; count < rows.size() && rows[count][0].int_value() == set; ++count) {
          values[count] = rows[count] + 1;
        }
        SQL_RETURN_IF_ERROR(set == kPartialGroup
                                ? AddPartial({values, count})
                                : AddToSet(static_cast<size_t>(set), {values, count}));
        rows = rows.subspan(count);
      }
    }
  }

  // Adds projected rows to their groups in a set.
  SqlStatus AddToSet(size_t set, sql::RowBatch rows) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    uint32_t positions[sql::kBatchRowsMax];
    SQL_RETURN_IF_ERROR(Locate(set, rows, false, positions));
    Groups& known = sets_[set];
    for (size_t call = 0; call < calls_.size() && known.size > 0; ++call) {
      const PreparedCall& prepared = calls_[call];
      if (prepared.is_plain()) {
        SQL_RETURN_IF_ERROR(
            sql::AddToGroups(prepared.layout, rows, positions, &known.states[call], calls_.size()));
        continue;
      }
      const int filter = prepared.layout.filter;
      for (size_t i = 0; i < rows.size(); ++i) {
        if (positions[i] == kDeferred || (filter >= 0 && !rows[i][filter].is_true())) continue;
        SQL_RETURN_IF_ERROR(state_->CheckCancel());
        CallState& target = CallOf(set, positions[i], call);
        SQL_RETURN_IF_ERROR(target.Add(state_, prepared, rows[i] + prepared.first_value,
                                       NumberOf(set, positions[i]), &memory_));
      }
    }
    return {};
  }

  // Finds or makes the group of each row in a set, or else defers the row.
  SqlStatus Locate(size_t set, sql::RowBatch rows, bool partial, uint32_t* positions) {
    const std::vector<int>& keys = node_.sets[set];
    if (keys.empty()) {
      std::fill_n(positions, rows.size(), 0);
      return {};
    }
    const bool in_place = keys.back() + 1 == std::ssize(keys) && std::ranges::is_sorted(keys);
    if (!in_place) probe_.resize(keys.size());
    sql::KeyTable& table = sets_[set].positions;
    if (hashes_.size() < rows.size()) hashes_.resize(rows.size());
    if (in_place) table.FindAll(rows, hashes_.data(), positions);
    for (size_t i = 0; i < rows.size(); ++i) {
      // A key that was absent may have been added for an earlier row since.
      if (in_place && positions[i] != sql::KeyTable::kAbsent) continue;
      for (size_t k = 0; !in_place && k < keys.size(); ++k) probe_[k].Alias(rows[i][keys[k]]);
      const Datum* const key = in_place ? rows[i] : probe_.data();
      const sql::KeyTable::Hash hash = in_place ? hashes_[i] : table.HashOf(key);
      positions[i] = table.Find(key, hash);
      if (positions[i] != sql::KeyTable::kAbsent) continue;
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      if (input_.IsFull(memory_.bytes())) {
        deferred_.resize((partial ? node_.keys.size() + calls_.size() : width_) + 1);
        deferred_[0].SetInt(partial ? kPartialGroup : static_cast<int64_t>(set));
        for (size_t k = 1; k < deferred_.size(); ++k) deferred_[k].Alias(rows[i][k - 1]);
        SQL_RETURN_IF_ERROR(input_.Defer(hash.partition_bits(), deferred_));
        continue;
      }
      positions[i] = table.Add(key, hash);
      SQL_RETURN_IF_ERROR(AddGroup(set, rows[i]));
    }
    return {};
  }

  // `keys` is null for the empty set.
  SqlStatus AddGroup(size_t set, const Datum* keys) {
    Groups& groups = sets_[set];
    ++groups.size;
    if (keys != nullptr && !node_.dependent_keys.empty()) {
      Datum* kept = groups.dependent_keys.Add();
      for (int key : node_.dependent_keys) *kept++ = keys[key];
    }
    for (const PreparedCall& call : calls_) {
      groups.states.push_back(groups.calls.emplace_back(call).state());
    }
    const size_t key_bytes = keys == nullptr ? 0 : sql::BytesOfValues(keys, node_.keys.size());
    return memory_.Charge(key_bytes + sql::KeyTable::kEntryBytes + kCallStateBytes * calls_.size());
  }

  const planner::Aggregate& aggregate_node() const override { return node_; }

  SqlStatus MergeGroup(ByteView record) override {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    ByteReader in(record);
    partial_.resize(node_.keys.size() + calls_.size());
    for (Datum& value : partial_) SQL_RETURN_IF_BASE_ERROR(sql::DecodeDatum(&in, &value));
    const Datum* const values = partial_.data();
    return AddPartial({&values, 1});
  }

  // Adds members' groups: the keys, and the saved state of each call. There is only one set.
  SqlStatus AddPartial(sql::RowBatch groups) {
    uint32_t positions[sql::kBatchRowsMax];
    SQL_RETURN_IF_ERROR(Locate(0, groups, true, positions));
    for (size_t i = 0; i < groups.size(); ++i) {
      const Datum* const saved = groups[i] + node_.keys.size();
      for (size_t call = 0; positions[i] != kDeferred && call < calls_.size(); ++call) {
        CallState& target = CallOf(0, positions[i], call);
        SQL_RETURN_IF_ERROR(target.MergeSaved(calls_[call], saved[call], &memory_));
      }
    }
    return {};
  }

  ExecState* const state_;
  const planner::Aggregate& node_;
  OperatorPtr child_;
  BatchedInput input_;
  std::vector<PreparedCall> calls_;
  std::optional<sql::BatchProjection> values_;  // the keys, then the values of each call
  size_t width_ = 0;                            // of its rows
  std::vector<Groups> sets_;
  std::vector<PushedFilter> filters_;  // their slots are positions in the one set
  MemoryAccount memory_;
  Row probe_, partial_, deferred_;
  std::vector<sql::KeyTable::Hash> hashes_;  // of the rows that Locate() has at hand
  size_t set_ = 0;                           // whose groups are being handed out
};

}  // namespace

AggregateFactory::AggregateFactory(ExecState* state, const planner::AggregateCall& call)
    : state_(state), call_(&call), arg_types_(TypesOf(call.direct_args)) {
  for (const sql::ExprPtr& arg : call.args) arg_types_.push_back(arg->type);
  if (call.aggregate->form == sql::AggregateForm::kPlain) return;
  for (const planner::SortKey& key : call.order_keys) {
    order_.push_back({key.descending, key.nulls_first});
  }
}

std::unique_ptr<sql::AggregateState> AggregateFactory::Make() const {
  return sql::MakeAggregateState(
      *call_->aggregate, sql::AggregateSetup{arg_types_, call_->type, order_, &state_->eval});
}

OperatorPtr MakeOperator(ExecState* state, const planner::Aggregate& node) {
  if (node.sorted) return MakeSortedAggregate(state, node);
  return std::make_unique<AggregateOp>(state, node);
}

}  // namespace borealis::executor
