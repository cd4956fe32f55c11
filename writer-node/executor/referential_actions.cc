// Carries out ON DELETE and ON UPDATE for the keys that a statement took from a referenced table.
#include <algorithm>

#include "writer-node/executor/before_images.h"
#include "writer-node/executor/change_targets.h"
#include "writer-node/executor/code_host.h"
#include "writer-node/executor/foreign_key.h"
#include "writer-node/executor/pending_checks.h"
#include "writer-node/executor/table_writer.h"
#include "writer-node/executor/triggers.h"

namespace borealis::executor {
namespace {

using catalog::ForeignKeyAction;

// Deletions end when the rows run out, but updates around a cycle of foreign keys need not end.
constexpr int kUpdateDepthMax = 1000;

class ReferentialAction {
 public:
  ReferentialAction(ExecState* state, const ChangeEvents& events,
                    const binder::ForeignKeyRule& rule)
      : state_(state),
        events_(events),
        rule_(rule),
        key_(state, rule.child, rule.parent, *rule.constraint) {}

  // Of updated parents, each tuple is the old key followed by the new one.
  SqlStatus Run(const ValueList& keys, bool updated) const {
    if (keys.empty()) return {};
    const catalog::ConstraintDescriptor& constraint = *rule_.constraint;
    const ForeignKeyAction action = updated ? constraint.on_update : constraint.on_delete;
    switch (action) {
      case ForeignKeyAction::kRestrict:
        return CheckUnreferenced(keys, true);
      case ForeignKeyAction::kCascade:
      case ForeignKeyAction::kSetNull:
        return ChangeAsOwner(action, keys, updated);
      case ForeignKeyAction::kSetDefault:
        // The default may be the very key that is lost.
        SQL_RETURN_IF_ERROR(ChangeAsOwner(action, keys, updated));
        return CheckUnreferenced(keys, false);
      case ForeignKeyAction::kNoAction:
        break;
    }
    if (!IsDeferred(state_->txn(), constraint)) return CheckUnreferenced(keys, false);
    ValueList old_keys;
    SQL_RETURN_IF_ERROR(keys.ForEachBatch([&](std::vector<Row>& batch) -> SqlStatus {
      CutOffNewKeys(&batch);
      for (Row& key : batch) SQL_RETURN_IF_ERROR(old_keys.Add(*state_, std::move(key)));
      return {};
    }));
    return Defer(state_,
                 {PendingCheck::Kind::kLostKeys, rule_.parent->id, rule_.child->id, constraint.oid},
                 old_keys);
  }

 private:
  // Leaves the old keys in the batch, and returns the new ones.
  std::vector<Row> CutOffNewKeys(std::vector<Row>* batch) const {
    const size_t width = rule_.constraint->columns.size();
    std::vector<Row> new_keys;
    new_keys.reserve(batch->size());
    for (Row& keys : *batch) {
      new_keys.emplace_back(keys.begin() + static_cast<ptrdiff_t>(width), keys.end());
      keys.resize(width);
    }
    return new_keys;
  }

  SqlStatus CheckUnreferenced(const ValueList& keys, bool restrict) const {
    return keys.ForEachBatch([&](std::vector<Row>& batch) {
      CutOffNewKeys(&batch);
      return key_.CheckUnreferenced(batch, restrict);
    });
  }

  // The child's defaults, checks and BEFORE triggers are its owner's code. As in PostgreSQL, AFTER
  // triggers are only queued here, and fire with the statement's rights.
  SqlStatus ChangeAsOwner(ForeignKeyAction action, const ValueList& keys, bool updated) const {
    CodeHost* const code = state_->context.code;
    const auto change = [&] { return ChangeChildren(action, keys, updated); };
    if (code == nullptr) return change();
    return code->RunWith(
        catalog::RightsOfAction(*state_->context.snapshot, code->rights(), rule_.child->owner),
        change);
  }

  // Finds all children before it changes one: a new key may be the old key of another parent.
  SqlStatus ChangeChildren(ForeignKeyAction action, const ValueList& keys, bool updated) const {
    const bool deletes = action == ForeignKeyAction::kCascade && !updated;
    const int depth = deletes ? 0 : events_.update_depth + 1;
    if (depth > kUpdateDepthMax) {
      return {"54001", "foreign key actions are nested too deeply at constraint \"" +
                           rule_.constraint->name + "\""};
    }
    ChangeTargets targets(state_, *events_.all_rules, rule_.child->id, depth);
    for (const ColumnId column : rule_.constraint->columns)
      targets.named().triggers.Assigns(static_cast<size_t>(rule_.child->ColumnPosition(column)));
    SQL_RETURN_IF_ERROR(
        targets.Begin(deletes ? catalog::kTriggerOnDelete : catalog::kTriggerOnUpdate));
    const bool locks_first = state_->plan.acts;
    std::vector<Row> new_keys;
    const auto collect = [&](size_t key, catalog::Oid table, const Row& child) -> SqlResult<bool> {
      SQL_ASSIGN_OR_RETURN(ChangeTarget* const target, targets.Find(table));
      PlacedChange change{target, deletes ? nullptr : target, {child, deletes ? Row() : child}};
      if (!deletes)
        SQL_RETURN_IF_ERROR(SetReference(action, updated ? &new_keys[key] : nullptr, &change));
      if (!locks_first) {
        SQL_RETURN_IF_ERROR(targets.BeforeRow(&change).status());
        SQL_RETURN_IF_ERROR(targets.Complete(&change));
      }
      SQL_RETURN_IF_ERROR(targets.Queue(std::move(change)));
      return true;
    };
    const auto collect_all = [&] {
      return keys.ForEachBatch([&](std::vector<Row>& batch) {
        new_keys = CutOffNewKeys(&batch);
        return key_.ForEachChild(ForeignKey::Side::kParent, batch, true, collect);
      });
    };
    if (!locks_first) {
      SQL_RETURN_IF_ERROR(collect_all());
      return targets.WriteQueued();
    }
    SQL_RETURN_IF_ERROR(CollectLocked(collect_all, &targets));
    return ApplyWithTriggers(&targets);
  }

  // Collects the children until all of them are locked as they were read. This ends, because the
  // parents' keys are locked, and so no child can be added.
  SqlStatus CollectLocked(const std::function<SqlStatus()>& collect, ChangeTargets* targets) const {
    for (txn::Txn& txn = state_->txn();; targets->DropQueued()) {
      // A trigger may have locked a child at a newer snapshot.
      if (txn.MayFollowRows()) txn.AdvanceSnapshot();
      const Version read_at = txn.snapshot();
      SQL_RETURN_IF_ERROR(collect());
      SQL_RETURN_IF_ERROR(targets->LockQueued());
      SQL_RETURN_IF_ERROR(state_->SettleLocks());
      if (txn.snapshot() == read_at) return {};
    }
  }

  SqlStatus ApplyWithTriggers(ChangeTargets* targets) const {
    const uint64_t read_at = state_->before_images != nullptr ? state_->before_images->clock() : 0;
    const bool row_by_row = targets->RunsStatementsBeforeRows();
    SQL_RETURN_IF_ERROR(targets->TakeQueued([&](std::span<PlacedChange> batch) -> SqlStatus {
      for (PlacedChange& change : batch) {
        SQL_ASSIGN_OR_RETURN(const bool wanted, targets->BeforeRow(&change));
        if (!wanted) continue;
        SQL_RETURN_IF_ERROR(targets->Complete(&change));
        SQL_RETURN_IF_ERROR(targets->CheckUnchanged(change, read_at));
        SQL_RETURN_IF_ERROR(targets->AfterRow(change));
        SQL_RETURN_IF_ERROR(row_by_row ? targets->Write({&change, 1})
                                       : targets->Queue(std::move(change)));
      }
      return {};
    }));
    SQL_RETURN_IF_ERROR(targets->WriteQueued());
    return targets->named().triggers.End();
  }

  SqlStatus SetReference(ForeignKeyAction action, const Row* new_key, PlacedChange* change) const {
    const catalog::ConstraintDescriptor& constraint = *rule_.constraint;
    const std::vector<ColumnId>& only = constraint.delete_set_columns;
    const auto& values = action == ForeignKeyAction::kCascade   ? rule_.cascades
                         : action == ForeignKeyAction::kSetNull ? rule_.nulls
                                                                : rule_.defaults;
    for (size_t i = 0; i < constraint.columns.size(); ++i) {
      const ColumnId column = constraint.columns[i];
      if (new_key == nullptr && !only.empty() &&
          std::find(only.begin(), only.end(), column) == only.end()) {
        continue;
      }
      const auto position = static_cast<size_t>(rule_.child->ColumnPosition(column));
      Datum& value = change->rows.after[change->to->PositionOf(position)];
      SQL_RETURN_IF_ERROR(sql::EvalInto(*values[i], state_->eval,
                                        new_key == nullptr ? nullptr : &(*new_key)[i], &value));
    }
    return {};
  }

  ExecState* const state_;
  const ChangeEvents& events_;
  const binder::ForeignKeyRule& rule_;
  const ForeignKey key_;
};

}  // namespace

SqlStatus ApplyReferentialActions(ExecState* state, const ChangeEvents& events,
                                  const binder::ForeignKeyRule& rule, const LostKeys& lost) {
  if (lost.deleted.empty() && lost.updated.empty()) return {};
  const ReferentialAction action(state, events, rule);
  SQL_RETURN_IF_ERROR(action.Run(lost.deleted, /*updated=*/false));
  return action.Run(lost.updated, /*updated=*/true);
}

}  // namespace borealis::executor
