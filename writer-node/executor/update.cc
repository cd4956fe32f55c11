// The operators for UPDATE, DELETE and MERGE. Each computes all its changes, and RETURNING, before
// it writes, so its sub-selects see the table as it was.
#include "writer-node/executor/change_list.h"
#include "writer-node/executor/dml.h"
#include "writer-node/executor/row_follower.h"
#include "writer-node/executor/spilling_sets.h"

namespace borealis::executor {
namespace {

// A statement that acts locks so many rows one at a time, each just before its effects, as
// PostgreSQL does. It then asks for ever more in one request.
constexpr size_t kRowsLockedAlone = 16;

// Makes at most one change of each input, and applies them all at the end.
class ChangingOp : public DmlOp {
 public:
  ChangingOp(ExecState* state, const planner::DmlNode& node) : DmlOp(state, node) {
    if (node.recheck != nullptr) follower_.emplace(state, *node.recheck);
  }

 protected:
  // Returns a change without tables for none. `changed` is null if the input was seen before.
  virtual SqlResult<PlacedChange> ChangeOf(const Row& input, KeySet* changed) = 0;
  // Returns a mode that each target row among the inputs is sure to be locked in.
  virtual std::optional<txn::AccessKind> CertainLock() const = 0;

  // Returns whether the statement has not changed this row before, and notes it as changed.
  SqlResult<bool> IsFirstChange(const PlacedChange& change, KeySet* changed) {
    if (table().is_view() || !may_repeat_ || changed == nullptr) return true;
    const Bytes key = change.from->writer.codec().PrimaryKey(change.rows.before.data());
    SQL_ASSIGN_OR_RETURN(const bool by_other, ChangedByOtherPart(key));
    if (by_other) return false;
    return changed->Insert(key);
  }

  // Turns the delete that OldRow() has returned into an update.
  SqlStatus Update(const planner::Assignments& set, const Row& input, PlacedChange* change) {
    change->to = change->from;
    change->rows.after = change->rows.before;
    return Assign(set, input, *change->to, &change->rows.after);
  }

 private:
  // A scan of the table itself yields each row once.
  bool ChildIsScan() const {
    using enum planner::NodeKind;
    const planner::NodeKind kind = node_.child->kind;
    return node_.kind != kMerge && (kind == kPointGet || kind == kIndexScan || kind == kTableScan);
  }

  SqlStatus Run(const Spool& inputs) final {
    may_repeat_ = state_->plan.modifying_ctes || (inputs.size() > 1 && !ChildIsScan());
    KeySet changed(*state_);
    SQL_RETURN_IF_ERROR(ChangeAll(inputs, &changed));
    // A row may move again before its new key is locked.
    while (follower_ && follower_->has_lost_rows()) SQL_RETURN_IF_ERROR(ChangeMovedRows());
    // A BEFORE STATEMENT trigger may have changed some of the rows.
    return state_->plan.code.runs ? targets_.WriteQueued(0) : targets_.WriteQueued();
  }

  SqlStatus ChangeMovedRows() {
    Spool moved(state_);
    SQL_RETURN_IF_ERROR(follower_->CollectMovedRows(*node_.child, &moved));
    may_repeat_ = true;
    KeySet changed(*state_);
    if (node_.kind != planner::NodeKind::kMerge) return ChangeAll(moved, &changed);
    Spool inputs(state_);
    SQL_RETURN_IF_ERROR(follower_->Rejoin(lost_, moved, &inputs));
    lost_.Clear();
    return ChangeAll(inputs, &changed);
  }

  SqlStatus ChangeAll(const Spool& inputs, KeySet* changed) {
    const std::optional<txn::AccessKind> ahead = follower_ ? CertainLock() : std::nullopt;
    RowStore::Reader reader = inputs.NewReader();
    for (size_t i = 0, locked = kRowsLockedAlone; i < inputs.size(); ++i) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      if (ahead && i == locked) {
        locked = std::min(i + std::min(i, kWriteBatchRows), inputs.size());
        SQL_RETURN_IF_ERROR(follower_->LockAhead(inputs, i, locked, *ahead));
      }
      SQL_ASSIGN_OR_RETURN(const Row* input, reader.At(i));
      SQL_ASSIGN_OR_RETURN(PlacedChange change, ChangeOf(*input, changed));
      SQL_RETURN_IF_ERROR(follower_ && change.from != nullptr
                              ? LockAndChange(std::move(change), *input)
                              : PrepareAndChange(std::move(change), *input));
    }
    return {};
  }

  // The new values were computed from the row that was read. As in PostgreSQL, they are computed
  // again only if it has changed, and without triggers the constraints are checked before the wait.
  SqlStatus LockAndChange(PlacedChange change, Row input) {
    const txn::AccessKind mode = change.from->writer.LockFor(change.rows);
    const bool prepares_first = !table().is_partitioned() && !change.from->triggers.HasBeforeRow();
    if (prepares_first) SQL_RETURN_IF_ERROR(Prepare(&change).status());
    SQL_ASSIGN_OR_RETURN(const RowFate fate,
                         follower_->Lock(0, mode, txn::WaitPolicy::kWait, &input));
    if (fate == RowFate::kUnchanged) {
      return prepares_first ? Change(std::move(change), input)
                            : PrepareAndChange(std::move(change), input);
    }
    const bool merges = node_.kind == planner::NodeKind::kMerge;
    if (fate == RowFate::kGone) return merges ? lost_.Append(std::move(input)) : SqlStatus();
    SQL_ASSIGN_OR_RETURN(const bool qualifies, follower_->StillQualifies(&input));
    if (!qualifies) {
      if (!merges) return {};
      follower_->ClearRow(&input);
    }
    SQL_ASSIGN_OR_RETURN(change, ChangeOf(input, nullptr));
    return PrepareAndChange(std::move(change), input);
  }

  SqlStatus PrepareAndChange(PlacedChange change, const Row& input) {
    if (change.from == nullptr && change.to == nullptr) return {};
    SQL_ASSIGN_OR_RETURN(const bool kept, Prepare(&change));
    return kept ? Change(std::move(change), input) : SqlStatus();
  }

  SqlStatus Change(PlacedChange change, const Row& input) {
    if (row_by_row_ && !table().is_view()) {
      SQL_RETURN_IF_ERROR(targets_.CheckUnchanged(change, 0));
      SQL_RETURN_IF_ERROR(targets_.Write({&change, 1}));
    }
    SQL_RETURN_IF_ERROR(targets_.AfterRow(change));
    SQL_RETURN_IF_ERROR(Return(change, input));
    return row_by_row_ ? SqlStatus() : targets_.Queue(std::move(change));
  }

  std::optional<RowFollower> follower_;
  Spool lost_{state_};      // the inputs of MERGE whose rows were gone
  bool may_repeat_ = true;  // a row may come twice, or may have been changed by a WITH query
};

class UpdateOrDeleteOp final : public ChangingOp {
 public:
  // `set` is null for a DELETE.
  UpdateOrDeleteOp(ExecState* state, const planner::DmlNode& node, const planner::Assignments* set)
      : ChangingOp(state, node), set_(set) {}

 private:
  SqlResult<PlacedChange> ChangeOf(const Row& input, KeySet* changed) override {
    SQL_ASSIGN_OR_RETURN(PlacedChange change, OldRow(input));
    SQL_ASSIGN_OR_RETURN(const bool first, IsFirstChange(change, changed));
    if (!first) return PlacedChange();  // a row that FROM joins twice is changed once
    if (set_ != nullptr) SQL_RETURN_IF_ERROR(Update(*set_, input, &change));
    return change;
  }

  std::optional<txn::AccessKind> CertainLock() const override {
    return set_ != nullptr ? txn::AccessKind::kNoKeyUpdate : txn::AccessKind::kUpdate;
  }

  const planner::Assignments* const set_;
};

class MergeOp final : public ChangingOp {
 public:
  MergeOp(ExecState* state, const planner::Merge& node) : ChangingOp(state, node), merge_(node) {}

 private:
  // A key column, or tableoid, is null only where the join found no target row.
  bool IsMatched(const Row& input) {
    if (!node_.family_slots.empty()) return !input[node_.family_slots[0]].is_null();
    const int key = targets_.named().writer.codec().primary().positions()[0];
    return !input[node_.old_slots[static_cast<size_t>(key)]].is_null();
  }

  SqlResult<PlacedChange> ChangeOf(const Row& input, KeySet* changed) override {
    const bool matched = IsMatched(input);
    SQL_ASSIGN_OR_RETURN(const planner::MergeWhen* when, FirstThatApplies(matched, input));
    if (when == nullptr || when->action == parser::MergeAction::kNothing) return PlacedChange();
    Row row;
    if (!matched) {
      row.resize(table().columns.size());
      SQL_RETURN_IF_ERROR(Assign(when->set, input, targets_.named(), &row));
      return targets_.PlaceNew(std::move(row));
    }
    SQL_ASSIGN_OR_RETURN(PlacedChange change, OldRow(input));
    SQL_ASSIGN_OR_RETURN(const bool first, IsFirstChange(change, changed));
    if (!first) {
      return SqlStatus("21000", "MERGE command cannot affect row a second time")
          .WithHint("Ensure that not more than one source row matches any one target row.");
    }
    using enum binder::PolicyCheck::Moment;
    const bool deletes = when->action == parser::MergeAction::kDelete;
    SQL_RETURN_IF_ERROR(CheckPolicies(deletes ? kMergeDelete : kMergeUpdate,
                                      change.from->AsNamed(change.rows.before, &row)));
    if (!deletes) SQL_RETURN_IF_ERROR(Update(when->set, input, &change));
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

  std::optional<txn::AccessKind> CertainLock() const override {
    for (const planner::MergeWhen& when : merge_.whens) {
      if (!when.matched) continue;
      if (when.action == parser::MergeAction::kNothing) break;
      if (when.condition == nullptr) return txn::AccessKind::kNoKeyUpdate;
    }
    return std::nullopt;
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
