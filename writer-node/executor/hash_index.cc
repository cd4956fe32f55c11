// Finds the rows of a plan with given keys again and again, by a hash table of all of them.
#include <utility>

#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/join_table.h"
#include "writer-node/executor/operator_input.h"
#include "writer-node/executor/operators.h"

namespace borealis::executor {
namespace {

std::vector<size_t> FilledSlotsOf(const planner::PlanNode& node) {
  std::vector<size_t> slots;
  for (size_t slot = 0; slot < node.columns.size(); ++slot) {
    if (!LeavesSlotNull(&node, slot)) slots.push_back(slot);
  }
  return slots;
}

// Scans the first time, which may be the only one, and whenever the table would be too large.
class HashIndexOp final : public Operator {
 public:
  HashIndexOp(ExecState* state, const planner::HashIndex& node)
      : state_(state),
        node_(node),
        input_(state, *node.child),
        slots_(FilledSlotsOf(*node.child)),
        table_(state, node.key_types, slots_, false),
        equal_(node.key_types) {}

  SqlStatus Open() override {
    if (++openings_ == 2) SQL_RETURN_IF_ERROR(Load());
    SQL_RETURN_IF_ERROR(state_->EvalAll(node_.probes, nullptr, &probe_));
    unread_ = {};
    if (!loaded_) return HasNull(probe_) ? SqlStatus() : input_.Open();
    const Datum* const key = probe_.data();
    table_.Probe({&key, 1});
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    if (!loaded_) return HasNull(probe_) ? false : NextByScan(row);
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    found_.clear();
    table_.FindPairs(0, 1, false, &found_);
    if (found_.empty()) return false;
    row->clear();
    row->resize(node_.child->columns.size());
    for (size_t i = 0; i < slots_.size(); ++i) (*row)[slots_[i]] = found_[0].right[i];
    return true;
  }

 private:
  SqlResult<bool> NextByScan(Row* row) {
    for (;;) {
      if (unread_.empty()) {
        SQL_ASSIGN_OR_RETURN(unread_, input_.Stream());
        if (unread_.empty()) return false;
      }
      const Datum* const values = std::exchange(unread_, unread_.subspan(1))[0];
      SQL_RETURN_IF_ERROR(state_->EvalAll(node_.keys, values, &key_));
      if (!equal_(key_, probe_)) continue;
      row->assign(values, values + node_.child->columns.size());
      return true;
    }
  }

  SqlStatus Load() {
    SQL_RETURN_IF_ERROR(input_.Open());
    const size_t budget = state_->free_memory() / 4;
    Row stored(table_.stored_width());
    while (table_.bytes() <= budget && !state_->ShouldSpill(table_.bytes(), budget)) {
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, input_.Read(state_->allows_batches()));
      loaded_ = rows.empty();
      if (loaded_) return table_.Finish();
      for (const Datum* row : rows) {
        SQL_RETURN_IF_ERROR(state_->EvalAll(node_.keys, row, &key_));
        const std::optional<uint64_t> hash = table_.HashOf(key_.data());
        if (!hash) continue;
        table_.Narrow(row, key_.data(), stored.data());
        table_.Add(hash, stored.data());
      }
      // A batch of large rows may exceed all memory, and that too only means scanning.
      if (!table_.Charge().ok()) break;
    }
    table_.Clear();
    return {};
  }

  ExecState* const state_;
  const planner::HashIndex& node_;
  OperatorInput input_;
  const std::vector<size_t> slots_;  // those that the table keeps
  JoinTable table_;
  const RowEqual equal_;
  uint64_t openings_ = 0;
  bool loaded_ = false;
  Row probe_, key_;
  sql::RowBatch unread_;
  std::vector<JoinPair> found_;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::HashIndex& node) {
  return std::make_unique<HashIndexOp>(state, node);
}

}  // namespace borealis::executor
