// The operators for UPDATE, DELETE and MERGE. Each computes all its changes, and RETURNING, before
// it writes, so its sub-selects see the table as it was.
#include "writer-node/executor/change_list.h"
#include "writer-node/executor/dml.h"
#include "writer-node/executor/spilling_sets.h"

namespace borealis::executor {
namespace {

// Makes at most one change of each input, and applies them all at the end.
class ChangingOp : public DmlOp {
 public:
  using DmlOp::DmlOp;

 protected:
  // Returns an empty change for none.
  virtual SqlResult<RowChange> ChangeOf(const Row& input, KeySet* changed) = 0;

  // Returns whether the statement has not changed this row before, and notes it as changed.
  SqlResult<bool> IsFirstChange(const Row& row, KeySet* changed) {
    if (table().is_view()) return true;
    const Bytes key = writer_.codec().PrimaryKey(row.data());
    SQL_ASSIGN_OR_RETURN(const bool by_other, ChangedByOtherPart(key));
    if (by_other) return false;
    return changed->Insert(key);
  }

 private:
  SqlStatus CheckUnchanged(const RowChange& change) const {
    if (change.before.empty()) return {};
    return CheckNotChangedByCode(*state_, writer_.codec().PrimaryKey(change.before.data()), 0,
                                 change.after.empty());
  }

  SqlStatus Run(const Spool& inputs) final {
    ChangeList changes(state_);
    KeySet changed(*state_);
    RowStore::Reader reader = inputs.NewReader();
    for (size_t i = 0; i < inputs.size(); ++i) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      SQL_ASSIGN_OR_RETURN(const Row* input, reader.At(i));
      SQL_ASSIGN_OR_RETURN(RowChange change, ChangeOf(*input, &changed));
      if (change.before.empty() && change.after.empty()) continue;
      SQL_ASSIGN_OR_RETURN(const bool kept, Prepare(change.before, &change.after));
      if (!kept) continue;
      if (row_by_row_ && !table().is_view()) {
        SQL_RETURN_IF_ERROR(CheckUnchanged(change));
        SQL_RETURN_IF_ERROR(writer_.Apply({&change, 1}));
      }
      SQL_RETURN_IF_ERROR(triggers_.AfterRow(change.before, change.after));
      SQL_RETURN_IF_ERROR(Return(change.after.empty() ? change.before : change.after, *input));
      if (row_by_row_) continue;
      SQL_RETURN_IF_ERROR(changes.Append(std::move(change)));
    }
    if (row_by_row_) return {};
    // A BEFORE STATEMENT trigger may have changed some of the rows.
    if (state_->plan.code.runs) {
      SQL_RETURN_IF_ERROR(
          changes.ForEachBatch([this](std::span<const RowChange> batch) -> SqlStatus {
            for (const RowChange& change : batch) SQL_RETURN_IF_ERROR(CheckUnchanged(change));
            return {};
          }));
    }
    return writer_.ApplyAll(changes);
  }
};

class UpdateOrDeleteOp final : public ChangingOp {
 public:
  // `set` is null for a DELETE.
  UpdateOrDeleteOp(ExecState* state, const planner::DmlNode& node, const planner::Assignments* set)
      : ChangingOp(state, node), set_(set) {}

 private:
  SqlResult<RowChange> ChangeOf(const Row& input, KeySet* changed) override {
    RowChange change{OldRow(input), {}};
    SQL_ASSIGN_OR_RETURN(const bool first, IsFirstChange(change.before, changed));
    if (!first) return RowChange();  // a row that FROM joins twice is changed once
    if (set_ != nullptr) {
      change.after = change.before;
      SQL_RETURN_IF_ERROR(Assign(*set_, input, &change.after));
    }
    return change;
  }

  const planner::Assignments* const set_;
};

class MergeOp final : public ChangingOp {
 public:
  MergeOp(ExecState* state, const planner::Merge& node) : ChangingOp(state, node), merge_(node) {}

 private:
  SqlResult<RowChange> ChangeOf(const Row& input, KeySet* changed) override {
    // A key column is null only where the join found no target row.
    const auto key_position = static_cast<size_t>(writer_.codec().primary().positions()[0]);
    const bool matched = !input[node_.old_slots[key_position]].is_null();
    SQL_ASSIGN_OR_RETURN(const planner::MergeWhen* when, FirstThatApplies(matched, input));
    RowChange change;
    if (when == nullptr || when->action == parser::MergeAction::kNothing) return change;
    if (matched) {
      change.before = OldRow(input);
      SQL_ASSIGN_OR_RETURN(const bool first, IsFirstChange(change.before, changed));
      if (!first) {
        return SqlStatus("21000", "MERGE command cannot affect row a second time")
            .WithHint("Ensure that not more than one source row matches any one target row.");
      }
      using enum binder::PolicyCheck::Moment;
      SQL_RETURN_IF_ERROR(
          CheckPolicies(when->action == parser::MergeAction::kDelete ? kMergeDelete : kMergeUpdate,
                        change.before));
    }
    if (when->action != parser::MergeAction::kDelete) {
      change.after = matched ? change.before : Row(table().columns.size());
      SQL_RETURN_IF_ERROR(Assign(when->set, input, &change.after));
    }
    return change;
  }

  SqlResult<const planner::MergeWhen*> FirstThatApplies(bool matched, const Row& input) {
    for (const planner::MergeWhen& when : merge_.whens) {
      if (when.matched != matched) continue;
      SQL_ASSIGN_OR_RETURN(const bool applies, state_->Passes(when.condition, input));
      if (applies) return &when;
    }
    return static_cast<const planner::MergeWhen*>(nullptr);
  }

  const planner::Merge& merge_;
};

}  // namespace

OperatorPtr BuildUpdate(ExecState* state, const planner::Update& node) {
  return std::make_unique<UpdateOrDeleteOp>(state, node, &node.set);
}

OperatorPtr BuildDelete(ExecState* state, const planner::Delete& node) {
  return std::make_unique<UpdateOrDeleteOp>(state, node, nullptr);
}

OperatorPtr BuildMerge(ExecState* state, const planner::Merge& node) {
  return std::make_unique<MergeOp>(state, node);
}

}  // namespace borealis::executor
