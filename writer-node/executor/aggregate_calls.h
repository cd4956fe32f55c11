// The aggregate calls of a grouping operator, and their states. Internal to the executor.
#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "common/sql/batch/add_to_groups.h"
#include "common/sql/batch/batch_eval.h"
#include "writer-node/executor/aggregate.h"
#include "writer-node/executor/sorted_arguments.h"

namespace borealis::executor {

// One aggregate call, with what all of its groups share. Its values, the sort keys and then the
// arguments, are side by side in the rows that the operator projects from its input.
struct PreparedCall {
  PreparedCall(ExecState* state, const planner::AggregateCall& planned,
               std::vector<sql::BatchProjection::Column>* columns)
      : call(planned), factory(state, planned) {
    const int filter = call.filter == nullptr ? -1 : static_cast<int>(columns->size());
    if (filter >= 0) columns->push_back({call.filter.get()});
    first_value = columns->size();
    layout = {call.aggregate, filter, first_value + call.order_by.size()};
    for (const auto* list : {&call.order_by, &call.args}) {
      for (const sql::ExprPtr& expr : *list) {
        columns->push_back({expr.get(), filter});
        types.push_back(expr->type);
      }
    }
    if (call.distinct || !call.order_keys.empty()) {
      sorted = std::make_unique<SortedArguments>(state, call, types);
    }
    // min and max keep one value, which is small unless it is a string or an array.
    const sql::TypeInfo* result = sql::FindType(sql::BaseType(call.type));
    const bool small = !call.aggregate->sort_operator.empty() && result != nullptr &&
                       result->kind != sql::DatumKind::kString &&
                       result->kind < sql::DatumKind::kArray;
    grows = call.aggregate->keeps_values && !small;
  }

  // Returns whether its states can take many rows in one step.
  bool is_plain() const {
    return sorted == nullptr && !grows && call.aggregate->add_rows != nullptr;
  }

  const planner::AggregateCall& call;
  AggregateFactory factory;
  sql::CallLayout layout;
  size_t first_value = 0;
  std::vector<sql::Type> types;  // of the values
  bool grows = false;            // the memory of its states has to be counted
  // Of an ordered call all values, and of a distinct one those that its hash tables had no room
  // for.
  std::unique_ptr<SortedArguments> sorted;
};

// One aggregate call over one group. `group` numbers the groups in the order in which they finish.
class CallState {
 public:
  explicit CallState(const PreparedCall& prepared) : state_(prepared.factory.Make()) {
    if (prepared.call.distinct && prepared.call.order_keys.empty()) {
      seen_ = std::make_unique<sql::KeyTable>(prepared.types);
    }
  }

  sql::AggregateState* state() const { return state_.get(); }

  SqlStatus Add(ExecState* exec, const PreparedCall& prepared, const Datum* values, int64_t group,
                MemoryAccount* memory) {
    const size_t count = prepared.types.size();
    const auto put_off = [&] { return prepared.sorted->Add(group, Row(values, values + count)); };
    if (!prepared.call.order_keys.empty()) return put_off();
    if (seen_ != nullptr) {
      const sql::KeyTable::Hash hash = seen_->HashOf(values);
      if (seen_->Find(values, hash) != sql::KeyTable::kAbsent) return {};
      // Once a value was put off, all new ones are: else the same could be counted in both ways.
      full_ = full_ || exec->ShouldSpill(memory->bytes(), kDistinctFactor * exec->work_memory());
      if (full_) return put_off();
      const size_t table_bytes = seen_->size() == 0 ? sql::KeyTable::kFirstBytes : 0;
      seen_->Add(values, hash);
      SQL_RETURN_IF_ERROR(memory->Charge(sql::BytesOfValues(values, count) + table_bytes +
                                         sql::KeyTable::kEntryBytes));
    }
    return Accumulate(prepared, values, memory);
  }

  SqlStatus MergeSaved(const PreparedCall& prepared, const Datum& saved, MemoryAccount* memory) {
    SQL_RETURN_IF_ERROR(state_->MergeSaved(saved));
    return CountGrowth(prepared, memory);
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
      SQL_RETURN_IF_ERROR(Accumulate(prepared, values->data(), &memory));
    }
    memory.ReleaseAll();
    return state_->Finish();
  }

 private:
  static constexpr size_t kDistinctFactor = 2;  // of work_mem

  SqlStatus Accumulate(const PreparedCall& prepared, const Datum* values, MemoryAccount* memory) {
    SQL_RETURN_IF_ERROR(state_->Add(values + prepared.call.order_by.size()));
    return CountGrowth(prepared, memory);
  }

  SqlStatus CountGrowth(const PreparedCall& prepared, MemoryAccount* memory) {
    if (!prepared.grows) return {};
    const size_t before = state_bytes_;
    state_bytes_ = std::max(before, state_->memory_bytes());
    return memory->Charge(state_bytes_ - before);
  }

  std::unique_ptr<sql::AggregateState> state_;
  size_t state_bytes_ = 0;
  std::unique_ptr<sql::KeyTable> seen_;
  bool full_ = false;  // seen_ takes no more
};

// Appends the results of the node's GROUPING calls for a group of the set.
inline void AppendGroupingMasks(const planner::Aggregate& node, const std::vector<int>& set,
                                Row* row) {
  for (const std::vector<int>& keys : node.groupings) {
    int64_t mask = 0;
    for (int key : keys) mask = mask * 2 + (std::ranges::count(set, key) == 0 ? 1 : 0);
    row->push_back(Datum::Int(mask));
  }
}

}  // namespace borealis::executor
