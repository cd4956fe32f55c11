// Carries out ON DELETE and ON UPDATE for the keys that a statement took from a referenced table.
#include <algorithm>

#include "writer-node/executor/foreign_key.h"
#include "writer-node/executor/pending_checks.h"
#include "writer-node/executor/table_writer.h"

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

  // `new_keys` is null if the parents were deleted.
  SqlStatus Run(std::vector<Row> keys, const std::vector<Row>* new_keys) const {
    if (keys.empty()) return {};
    const catalog::ConstraintDescriptor& constraint = *rule_.constraint;
    const ForeignKeyAction action =
        new_keys == nullptr ? constraint.on_delete : constraint.on_update;
    switch (action) {
      case ForeignKeyAction::kRestrict:
        return key_.CheckUnreferenced(keys, true);
      case ForeignKeyAction::kCascade:
      case ForeignKeyAction::kSetNull:
        return ChangeChildren(action, keys, new_keys);
      case ForeignKeyAction::kSetDefault:
        // The default may be the very key that is lost.
        SQL_RETURN_IF_ERROR(ChangeChildren(action, keys, new_keys));
        return key_.CheckUnreferenced(keys, false);
      case ForeignKeyAction::kNoAction:
        break;
    }
    if (!IsDeferred(state_->txn(), constraint)) return key_.CheckUnreferenced(keys, false);
    Defer(&state_->txn(), {PendingCheck::Kind::kLostKeys, rule_.parent->id, rule_.child->id,
                           constraint.oid, std::move(keys)});
    return {};
  }

 private:
  SqlStatus ChangeChildren(ForeignKeyAction action, const std::vector<Row>& keys,
                           const std::vector<Row>* new_keys) const {
    const bool deletes = action == ForeignKeyAction::kCascade && new_keys == nullptr;
    const int depth = deletes ? 0 : events_.update_depth + 1;
    if (depth > kUpdateDepthMax) {
      return {"54001", "foreign key actions are nested too deeply at constraint \"" +
                           rule_.constraint->name + "\""};
    }
    TableWriter writer(state_, *events_.all_rules, rule_.child->id, depth);
    std::vector<RowChange> changes;
    size_t charged = 0;
    const auto collect = [&](size_t key, const Row& child) -> SqlResult<bool> {
      RowChange& change = changes.emplace_back();
      change.before = child;
      if (!deletes) {
        change.after = child;
        const Row* new_key = new_keys == nullptr ? nullptr : &(*new_keys)[key];
        SQL_RETURN_IF_ERROR(SetReference(action, new_key, &change.after));
        SQL_RETURN_IF_ERROR(writer.Complete(&change.after));
      }
      const size_t bytes = MemoryOf(change.before) + MemoryOf(change.after);
      charged += bytes;
      SQL_RETURN_IF_ERROR(state_->Charge(bytes));
      return true;
    };
    SQL_RETURN_IF_ERROR(key_.ForEachChild(ForeignKey::Side::kParent, keys, true, collect));
    SQL_RETURN_IF_ERROR(writer.Apply(changes));
    state_->Release(charged);
    return {};
  }

  SqlStatus SetReference(ForeignKeyAction action, const Row* new_key, Row* child) const {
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
      Datum& value = (*child)[static_cast<size_t>(rule_.child->ColumnPosition(column))];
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
                                  const binder::ForeignKeyRule& rule, LostKeys lost) {
  if (lost.deleted.empty() && lost.updated.empty()) return {};
  const ReferentialAction action(state, events, rule);
  SQL_RETURN_IF_ERROR(action.Run(std::move(lost.deleted), nullptr));
  return action.Run(std::move(lost.updated), &lost.updated_to);
}

}  // namespace borealis::executor
