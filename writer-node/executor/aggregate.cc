// Grouping by hash, and aggregates with DISTINCT, FILTER and ORDER BY.
#include "writer-node/executor/aggregate.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "writer-node/executor/operators.h"
#include "writer-node/executor/sort.h"
#include "writer-node/executor/spool.h"

namespace borealis::executor {
namespace {

constexpr size_t kCallStateBytes = 128;

// One aggregate call, with what all of its groups share.
struct PreparedCall {
  PreparedCall(ExecState* state, const planner::AggregateCall& planned)
      : call(planned), factory(state, planned), types(TypesOf(planned.order_by)) {
    for (const sql::ExprPtr& arg : call.args) types.push_back(arg->type);
  }

  const planner::AggregateCall& call;
  AggregateFactory factory;
  std::vector<sql::Type> types;  // of `values`
  // Of the current input row: whether it passes FILTER, and its sort keys and arguments.
  bool passes = false;
  Row values;
};

// One aggregate call over one group.
class CallState {
 public:
  explicit CallState(const PreparedCall& prepared) : state_(prepared.factory.Make()) {
    // The sort keys follow from the arguments, so they change nothing about what is distinct.
    if (prepared.call.distinct) seen_ = std::make_unique<RowSet>(MakeRowSet(prepared.types));
  }

  SqlStatus Add(const PreparedCall& prepared, MemoryAccount* memory) {
    const Row& values = prepared.values;
    if (seen_ != nullptr) {
      if (!seen_->insert(values).second) return {};
      SQL_RETURN_IF_ERROR(memory->Charge(MemoryOf(values)));
    }
    if (!prepared.call.order_keys.empty()) {
      unsorted_.push_back(values);
      return memory->Charge(MemoryOf(values));
    }
    SQL_RETURN_IF_ERROR(state_->Add(values.data()));
    if (!prepared.call.aggregate->keeps_values) return {};
    const size_t before = state_bytes_;
    state_bytes_ = std::max(before, state_->memory_bytes());
    return memory->Charge(state_bytes_ - before);
  }

  SqlResult<Datum> Finish(ExecState* exec, const PreparedCall& prepared, const Row& keys) {
    const planner::AggregateCall& call = prepared.call;
    if (call.aggregate->form != sql::AggregateForm::kPlain) {
      Row direct;
      SQL_RETURN_IF_ERROR(exec->EvalAll(call.direct_args, keys.data(), &direct));
      SQL_RETURN_IF_ERROR(state_->SetDirectArgs(direct.data()));
    }
    if (unsorted_.size() > 1) {
      SQL_RETURN_IF_ERROR(SortRows(exec, RowLess(call.order_keys, prepared.types), &unsorted_));
    }
    for (const Row& values : unsorted_) {
      SQL_RETURN_IF_ERROR(exec->CheckCancel());
      SQL_RETURN_IF_ERROR(state_->Add(values.data() + call.order_by.size()));
    }
    return state_->Finish();
  }

 private:
  std::unique_ptr<sql::AggregateState> state_;
  size_t state_bytes_ = 0;
  std::unique_ptr<RowSet> seen_;
  std::vector<Row> unsorted_;
};

class AggregateOp final : public Operator {
 public:
  AggregateOp(ExecState* state, const planner::Aggregate& node)
      : state_(state), node_(node), child_(Build(state, *node.child)), memory_(state) {
    for (const planner::AggregateCall& call : node.calls) calls_.emplace_back(state, call);
    for (const std::vector<int>& set : node.sets) {
      std::vector<sql::Type> types;
      types.reserve(set.size());
      for (int key : set) types.push_back(node.keys[static_cast<size_t>(key)]->type);
      sets_.push_back({MakeRowMap<size_t>(types), {}});
    }
  }

  SqlStatus Open() override {
    memory_.ReleaseAll();
    keys_.assign(node_.keys.size(), Datum());
    for (size_t set = 0; set < sets_.size(); ++set) {
      sets_[set].positions.clear();
      sets_[set].groups.clear();
      if (node_.sets[set].empty()) SQL_RETURN_IF_ERROR(GroupOf(set).status());
    }
    set_ = 0;
    SQL_RETURN_IF_ERROR(child_->Open());
    for (Row input;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, child_->Next(&input));
      if (!more) return {};
      SQL_RETURN_IF_ERROR(Add(input));
    }
  }

  SqlResult<bool> Next(Row* row) override {
    while (set_ < sets_.size() && sets_[set_].groups.empty()) ++set_;
    if (set_ == sets_.size()) return false;
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    Group& group = sets_[set_].groups.front();
    *row = group.keys;
    for (size_t i = 0; i < calls_.size(); ++i) {
      SQL_ASSIGN_OR_RETURN(Datum value, group.calls[i].Finish(state_, calls_[i], group.keys));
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
    Row keys;  // all of the node's
    std::vector<CallState> calls;
  };
  struct Groups {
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

  SqlStatus Add(const Row& input) {
    SQL_RETURN_IF_ERROR(state_->EvalAll(node_.keys, input.data(), &keys_));
    for (PreparedCall& call : calls_) SQL_RETURN_IF_ERROR(Evaluate(input, &call));
    for (size_t set = 0; set < sets_.size(); ++set) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      SQL_ASSIGN_OR_RETURN(Group * group, GroupOf(set));
      for (size_t i = 0; i < calls_.size(); ++i) {
        if (calls_[i].passes) SQL_RETURN_IF_ERROR(group->calls[i].Add(calls_[i], &memory_));
      }
    }
    return {};
  }

  // Returns the group of `keys_` in a set.
  SqlResult<Group*> GroupOf(size_t set) {
    const std::vector<int>& positions = node_.sets[set];
    std::deque<Group>& groups = sets_[set].groups;
    if (positions.empty() && !groups.empty()) return &groups[0];
    probe_.clear();
    for (int key : positions) probe_.push_back(keys_[static_cast<size_t>(key)]);
    const auto [entry, added] = sets_[set].positions.try_emplace(probe_, groups.size());
    if (!added) return &groups[entry->second];
    Group& group = groups.emplace_back();
    group.keys.resize(keys_.size());
    for (const auto* list : {&positions, &node_.dependent_keys}) {
      for (int key : *list) group.keys[static_cast<size_t>(key)] = keys_[static_cast<size_t>(key)];
    }
    group.calls.reserve(calls_.size());
    for (const PreparedCall& call : calls_) group.calls.emplace_back(call);
    SQL_RETURN_IF_ERROR(
        memory_.Charge(MemoryOf(group.keys) + kCallStateBytes * (calls_.size() + 1)));
    return &group;
  }

  ExecState* const state_;
  const planner::Aggregate& node_;
  OperatorPtr child_;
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
