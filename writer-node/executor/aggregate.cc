// Grouping by hash, and aggregates with DISTINCT, FILTER and ORDER BY.
#include "writer-node/executor/aggregate.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/give_way.h"
#include "writer-node/executor/operators.h"
#include "writer-node/executor/sorted_arguments.h"

namespace borealis::executor {
namespace {

constexpr size_t kCallStateBytes = 128;

// One aggregate call, with what all of its groups share.
struct PreparedCall {
  PreparedCall(ExecState* state, const planner::AggregateCall& planned)
      : call(planned), factory(state, planned), types(TypesOf(planned.order_by)) {
    for (const sql::ExprPtr& arg : call.args) types.push_back(arg->type);
    if (call.distinct || !call.order_keys.empty()) {
      sorted = std::make_unique<SortedArguments>(state, call, types);
    }
  }

  const planner::AggregateCall& call;
  AggregateFactory factory;
  std::vector<sql::Type> types;  // of `values`
  // Of the current input row: whether it passes FILTER, and its sort keys and arguments.
  bool passes = false;
  Row values;
  // Of an ordered call all values, and of a distinct one those that its hash tables had no room
  // for.
  std::unique_ptr<SortedArguments> sorted;
};

// One aggregate call over one group. `group` numbers the groups in the order in which they finish.
class CallState {
 public:
  explicit CallState(const PreparedCall& prepared) : state_(prepared.factory.Make()) {
    if (prepared.call.distinct && prepared.call.order_keys.empty()) {
      seen_ = std::make_unique<RowSet>(MakeRowSet(prepared.types));
    }
  }

  SqlStatus Add(ExecState* exec, const PreparedCall& prepared, int64_t group,
                MemoryAccount* memory) {
    const Row& values = prepared.values;
    if (!prepared.call.order_keys.empty()) return prepared.sorted->Add(group, values);
    if (seen_ != nullptr) {
      if (seen_->contains(values)) return {};
      // Once a value was put off, all new ones are: else the same could be counted in both ways.
      full_ = full_ || exec->ShouldSpill(memory->bytes(), kDistinctFactor * exec->work_memory());
      if (full_) return prepared.sorted->Add(group, values);
      seen_->insert(values);
      SQL_RETURN_IF_ERROR(memory->Charge(MemoryOf(values) + kHashEntryBytes));
    }
    return Accumulate(prepared, values, memory);
  }

  SqlResult<Datum> Finish(ExecState* exec, const PreparedCall& prepared, int64_t group,
                          const Row& keys) {
    const planner::AggregateCall& call = prepared.call;
    if (call.aggregate->form != sql::AggregateForm::kPlain) {
      Row direct;
      SQL_RETURN_IF_ERROR(exec->EvalAll(call.direct_args, keys.data(), &direct));
      SQL_RETURN_IF_ERROR(state_->SetDirectArgs(direct.data()));
    }
    MemoryAccount memory(exec);
    while (prepared.sorted != nullptr) {
      SQL_ASSIGN_OR_RETURN(const Row* values, prepared.sorted->Next(group));
      if (values == nullptr) break;
      SQL_RETURN_IF_ERROR(Accumulate(prepared, *values, &memory));
    }
    memory.ReleaseAll();
    return state_->Finish();
  }

 private:
  static constexpr size_t kDistinctFactor = 2;  // of work_mem

  SqlStatus Accumulate(const PreparedCall& prepared, const Row& values, MemoryAccount* memory) {
    SQL_RETURN_IF_ERROR(state_->Add(values.data() + prepared.call.order_by.size()));
    if (!prepared.call.aggregate->keeps_values) return {};
    const size_t before = state_bytes_;
    state_bytes_ = std::max(before, state_->memory_bytes());
    return memory->Charge(state_bytes_ - before);
  }

  std::unique_ptr<sql::AggregateState> state_;
  size_t state_bytes_ = 0;
  std::unique_ptr<RowSet> seen_;
  bool full_ = false;  // seen_ takes no more
};

class AggregateOp final : public Operator {
 public:
  AggregateOp(ExecState* state, const planner::Aggregate& node)
      : state_(state),
        node_(node),
        child_(Build(state, *node.child)),
        input_(state),
        memory_(state) {
    for (const planner::AggregateCall& call : node.calls) calls_.emplace_back(state, call);
    for (const std::vector<int>& set : node.sets) {
      std::vector<sql::Type> types;
      types.reserve(set.size());
      for (int key : set) types.push_back(node.keys[static_cast<size_t>(key)]->type);
      sets_.push_back({RowHash(types), MakeRowMap<size_t>(types), {}});
    }
  }

  SqlStatus Open() override {
    SQL_RETURN_IF_ERROR(input_.Open(child_.get()));
    return LoadBatch();
  }

  SqlResult<bool> Next(Row* row) override {
    while (set_ == sets_.size() || sets_[set_].groups.empty()) {
      if (set_ < sets_.size()) {
        ++set_;
      } else if (input_.NextBatch()) {
        SQL_RETURN_IF_ERROR(LoadBatch());
      } else {
        return false;
      }
    }
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    Group& group = sets_[set_].groups.front();
    *row = group.keys;
    for (size_t i = 0; i < calls_.size(); ++i) {
      SQL_ASSIGN_OR_RETURN(Datum value,
                           group.calls[i].Finish(state_, calls_[i], group.number, group.keys));
      row->push_back(std::move(value));
    }
    for (const std::vector<int>& keys : node_.groupings) {
      int64_t mask = 0;
      for (int key : keys) mask = mask * 2 + (std::ranges::count(node_.sets[set_], key) == 0);
      row->push_back(Datum::Int(mask));
    }
    sets_[set_].groups.pop_front();
    return true;
  }

 private:
  struct Group {
    int64_t number = 0;  // the set in the upper half, the position within it in the lower
    Row keys;            // all of the node's
    std::vector<CallState> calls;
  };
  struct Groups {
    RowHash hash;
    RowMap<size_t> positions;
    std::deque<Group> groups;  // in the order of their first rows
  };

  SqlStatus Evaluate(const Row& input, PreparedCall* prepared) {
    const planner::AggregateCall& call = prepared->call;
    SQL_ASSIGN_OR_RETURN(prepared->passes, state_->Passes(call.filter, input));
    if (!prepared->passes) return {};
    prepared->values.resize(prepared->types.size());
    Datum* out = prepared->values.data();
    for (const auto* list : {&call.order_by, &call.args}) {
      for (const sql::ExprPtr& expr : *list) {
        SQL_RETURN_IF_ERROR(sql::EvalInto(*expr, state_->eval, input.data(), out++));
      }
    }
    return {};
  }

  SqlStatus LoadBatch() {
    memory_.ReleaseAll();
    keys_.assign(node_.keys.size(), Datum());
    for (PreparedCall& call : calls_) {
      if (call.sorted != nullptr) call.sorted->Reset();
    }
    for (size_t set = 0; set < sets_.size(); ++set) {
      ClearInSlices(&sets_[set].positions);
      sets_[set].groups.clear();
      if (node_.sets[set].empty() && input_.is_first()) SQL_RETURN_IF_ERROR(AddGroup(set));
    }
    set_ = 0;
    for (Row row;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, input_.Next(&row));
      if (!more) return {};
      SQL_RETURN_IF_ERROR(input_.is_first() ? AddInput(row) : AddToSet(Unpack(row)));
    }
  }

  SqlStatus AddInput(const Row& input) {
    SQL_RETURN_IF_ERROR(state_->EvalAll(node_.keys, input.data(), &keys_));
    for (PreparedCall& call : calls_) SQL_RETURN_IF_ERROR(Evaluate(input, &call));
    for (size_t set = 0; set < sets_.size(); ++set) SQL_RETURN_IF_ERROR(AddToSet(set));
    return {};
  }

  // What is deferred are the values, because the expressions may be volatile: the keys, then for
  // each call whether it passes and its values, then the set.
  Row Pack(size_t set) const {
    Row row = keys_;
    for (const PreparedCall& call : calls_) {
      row.push_back(Datum::Bool(call.passes));
      if (call.passes) row.insert(row.end(), call.values.begin(), call.values.end());
    }
    row.push_back(Datum::Int(static_cast<int64_t>(set)));
    return row;
  }

  size_t Unpack(const Row& row) {
    const Datum* at = row.data();
    for (Datum& key : keys_) key = *at++;
    for (PreparedCall& call : calls_) {
      call.passes = (at++)->bool_value();
      if (!call.passes) continue;
      call.values.assign(at, at + call.types.size());
      at += call.types.size();
    }
    return static_cast<size_t>(at->int_value());
  }

  // Adds the current values to their group in a set.
  SqlStatus AddToSet(size_t set) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    Groups& known = sets_[set];
    size_t position = 0;
    if (!node_.sets[set].empty()) {
      probe_.clear();
      for (int key : node_.sets[set]) probe_.push_back(keys_[static_cast<size_t>(key)]);
      const auto found = known.positions.find(probe_);
      position = found == known.positions.end() ? known.groups.size() : found->second;
    }
    if (position == known.groups.size()) {
      if (input_.IsFull(memory_.bytes())) return input_.Defer(known.hash(probe_), Pack(set));
      known.positions.emplace(probe_, position);
      SQL_RETURN_IF_ERROR(AddGroup(set));
    }
    Group& group = known.groups[position];
    for (size_t i = 0; i < calls_.size(); ++i) {
      if (!calls_[i].passes) continue;
      SQL_RETURN_IF_ERROR(group.calls[i].Add(state_, calls_[i], group.number, &memory_));
    }
    return {};
  }

  SqlStatus AddGroup(size_t set) {
    const std::vector<int>& positions = node_.sets[set];
    Group& group = sets_[set].groups.emplace_back();
    group.number = static_cast<int64_t>((set << 32) + sets_[set].groups.size());
    group.keys.resize(keys_.size());
    for (const auto* list : {&positions, &node_.dependent_keys}) {
      for (int key : *list) group.keys[static_cast<size_t>(key)] = keys_[static_cast<size_t>(key)];
    }
    group.calls.reserve(calls_.size());
    for (const PreparedCall& call : calls_) group.calls.emplace_back(call);
    return memory_.Charge(2 * MemoryOf(group.keys) + kCallStateBytes * (calls_.size() + 1));
  }

  ExecState* const state_;
  const planner::Aggregate& node_;
  OperatorPtr child_;
  BatchedInput input_;
  std::vector<PreparedCall> calls_;
  std::deque<Groups> sets_;
  MemoryAccount memory_;
  Row keys_, probe_;
  size_t set_ = 0;  // whose groups are being handed out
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
  return std::make_unique<AggregateOp>(state, node);
}

}  // namespace borealis::executor
