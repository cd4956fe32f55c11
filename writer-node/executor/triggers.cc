#include "writer-node/executor/triggers.h"

#include <algorithm>
#include <string>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/executor/before_images.h"
#include "writer-node/executor/code_host.h"
#include "writer-node/executor/statement_changes.h"

namespace borealis::executor {
namespace {

uint32_t EventOfChange(const Row& old_row, const Row& new_row) {
  return old_row.empty()   ? catalog::kTriggerOnInsert
         : new_row.empty() ? catalog::kTriggerOnDelete
                           : catalog::kTriggerOnUpdate;
}

const Row* RowOrNull(const Row& row) {
  return row.empty() ? nullptr : &row;
}

}  // namespace

SqlStatus TriggerQueue::FireAll() {
  std::shared_ptr<RowStore> deferred;
  RowStore::Reader reader = events_.NewReader();
  for (size_t i = 0; i < events_.size(); ++i) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_ASSIGN_OR_RETURN(const Row* const row, reader.At(i));
    const TriggerEvent event = TriggerEvent::FromRow(*row);
    const auto last = last_after_.find({event.trigger, event.event});
    if (last != last_after_.end() && last->second != i) continue;

    const catalog::TablePtr& table = tables_.at(event.table);
    const catalog::TriggerDescriptor& trigger =
        *std::ranges::find(table->triggers, event.trigger, &catalog::TriggerDescriptor::oid);
    if (IsDeferredTrigger(state_->txn(), *table, trigger)) {
      const catalog::Rights rights = state_->context.code->rights();
      if (rights.restricted)
        return {"42501", "cannot fire deferred trigger within security-restricted operation"};
      if (deferred == nullptr)
        deferred = std::make_shared<RowStore>(state_->work_memory(), state_->context.space);
      TriggerEvent later = event;
      if (rights.confined) later.confined_by = rights.author;
      SQL_RETURN_IF_ERROR(deferred->Append(later.ToRow()));
      continue;
    }
    const Transition& transition = transitions_[{event.table, event.event}];
    const TriggerCall call{table,
                           trigger,
                           event.event,
                           RowOrNull(event.old_row),
                           RowOrNull(event.new_row),
                           transition.old_rows.get(),
                           transition.new_rows.get()};
    SQL_RETURN_IF_ERROR(state_->context.code->FireTrigger(call).status());
  }
  if (deferred != nullptr) DeferTriggers(state_->context, std::move(deferred));
  return {};
}

TriggerQueue& TableTriggers::queue() {
  std::shared_ptr<TriggerQueue>& queue = StatementChanges::Of(state_).triggers;
  if (queue == nullptr) queue = std::make_shared<TriggerQueue>(state_);
  queue->tables_.try_emplace(rules_.table->id, rules_.table);
  return *queue;
}

SqlResult<bool> TableTriggers::Fires(const binder::TriggerRule& rule, uint32_t timing,
                                     uint32_t event, const Row& old_row, const Row& new_row) {
  const catalog::TriggerDescriptor& trigger = *rule.trigger;
  constexpr uint32_t kTimingBits =
      catalog::kTriggerBefore | catalog::kTriggerInstead | catalog::kTriggerForEachRow;
  if ((trigger.type & kTimingBits) != timing || (trigger.type & event) == 0) return false;
  if (event == catalog::kTriggerOnUpdate && !trigger.columns.empty() &&
      std::ranges::find_first_of(trigger.columns, assigned_) == trigger.columns.end())
    return false;
  if (rule.when == nullptr) return true;

  Row both = old_row;
  both.resize(rules_.table->columns.size());
  both.insert(both.end(), new_row.begin(), new_row.end());
  return state_->Passes(rule.when, both);
}

void TableTriggers::AssignGenerated() {
  // A generated column is assigned with any column that it reads.
  for (const auto& [position, expr] : rules_.generated) {
    bool follows = false;
    sql::Visit(*expr, [&](const sql::Expr& e) {
      follows |= e.kind == sql::ExprKind::kColumn &&
                 std::ranges::count(assigned_, rules_.table->columns[e.slot].id) > 0;
      return true;
    });
    if (follows) Assigns(position);
  }
}

void TableTriggers::BeginBelow(const TableTriggers& named) {
  if (rules_.triggers.empty()) return;
  assigned_ = catalog::SameColumnsIn(*named.rules_.table, named.assigned_, *rules_.table);
  AssignGenerated();
}

SqlStatus TableTriggers::Begin(uint32_t events) {
  events_ = events;
  if (rules_.triggers.empty()) return {};
  AssignGenerated();
  for (const uint32_t event :
       {catalog::kTriggerOnInsert, catalog::kTriggerOnUpdate, catalog::kTriggerOnDelete}) {
    for (const binder::TriggerRule& rule : rules_.triggers) {
      SQL_ASSIGN_OR_RETURN(const bool fires,
                           Fires(rule, catalog::kTriggerBefore, event & events, {}, {}));
      if (!fires || !queue().fired_before_.emplace(rule.trigger->oid, event).second) continue;
      SQL_RETURN_IF_ERROR(
          state_->context.code->FireTrigger({rules_.table, *rule.trigger, event}).status());
    }
  }
  return {};
}

bool TableTriggers::RunsStatementsBeforeRows(uint32_t events) const {
  return std::ranges::any_of(rules_.triggers, [&](const binder::TriggerRule& rule) {
    constexpr uint32_t kBeforeRow = catalog::kTriggerBefore | catalog::kTriggerForEachRow;
    const uint32_t type = rule.trigger->type;
    return (type & kBeforeRow) == kBeforeRow && (type & events) != 0 &&
           state_->context.code->RunsStatements(rule.trigger->function);
  });
}

bool TableTriggers::HasBeforeRow() const {
  return std::ranges::any_of(rules_.triggers, [](const binder::TriggerRule& rule) {
    constexpr uint32_t kBeforeRow = catalog::kTriggerBefore | catalog::kTriggerForEachRow;
    return (rule.trigger->type & kBeforeRow) == kBeforeRow &&
           (rule.trigger->type & (catalog::kTriggerOnUpdate | catalog::kTriggerOnDelete)) != 0;
  });
}

SqlResult<bool> TableTriggers::BeforeRow(const Row& old_row, Row* new_row) {
  if (rules_.triggers.empty()) return true;
  const uint32_t event = EventOfChange(old_row, *new_row);
  const uint32_t timing =
      catalog::kTriggerForEachRow |
      (rules_.table->is_view() ? catalog::kTriggerInstead : catalog::kTriggerBefore);
  for (const auto& [position, expr] : rules_.generated) {
    if (!new_row->empty()) (*new_row)[position] = Datum();
  }
  for (const binder::TriggerRule& rule : rules_.triggers) {
    SQL_ASSIGN_OR_RETURN(const bool fires, Fires(rule, timing, event, old_row, *new_row));
    if (!fires) continue;
    SQL_ASSIGN_OR_RETURN(const Datum result, state_->context.code->FireTrigger(
                                                 {rules_.table, *rule.trigger, event,
                                                  RowOrNull(old_row), RowOrNull(*new_row)}));
    if (result.is_null()) return false;
    const Row& fields = result.record_value().fields;
    std::copy_n(fields.begin(), std::min(fields.size(), new_row->size()), new_row->begin());
  }
  return true;
}

SqlStatus TableTriggers::KeepTransition(std::unique_ptr<RowStore>* store, const Row& row) {
  if (*store == nullptr)
    *store = std::make_unique<RowStore>(state_->work_memory(), state_->context.space);
  return (*store)->Append(
      Row(row.begin(), row.end() - (rules_.table->columns.back().hidden ? 1 : 0)));
}

SqlStatus TableTriggers::AfterRow(const Row& old_row, const Row& new_row) {
  const uint32_t event = EventOfChange(old_row, new_row);
  for (const binder::TriggerRule& rule : rules_.triggers) {
    SQL_ASSIGN_OR_RETURN(const bool fires,
                         Fires(rule, catalog::kTriggerForEachRow, event, old_row, new_row));
    if (fires)
      SQL_RETURN_IF_ERROR(queue().events_.Append(
          TriggerEvent{rules_.table->id, rule.trigger->oid, event, old_row, new_row}.ToRow()));
  }
  return {};
}

SqlStatus TableTriggers::KeepTransitions(const Row& old_row, const Row& new_row) {
  const uint32_t event = EventOfChange(old_row, new_row);
  bool keeps_old = false, keeps_new = false;
  for (const binder::TriggerRule& rule : rules_.triggers) {
    keeps_old |= (rule.trigger->type & event) != 0 && !rule.trigger->old_table.empty();
    keeps_new |= (rule.trigger->type & event) != 0 && !rule.trigger->new_table.empty();
  }
  if (!keeps_old && !keeps_new) return {};
  TriggerQueue::Transition& transition = queue().transitions_[{rules_.table->id, event}];
  if (keeps_old) SQL_RETURN_IF_ERROR(KeepTransition(&transition.old_rows, old_row));
  return keeps_new ? KeepTransition(&transition.new_rows, new_row) : SqlStatus();
}

SqlStatus TableTriggers::End() {
  for (const uint32_t event :
       {catalog::kTriggerOnDelete, catalog::kTriggerOnUpdate, catalog::kTriggerOnInsert}) {
    for (const binder::TriggerRule& rule : rules_.triggers) {
      SQL_ASSIGN_OR_RETURN(const bool fires, Fires(rule, /*timing=*/0, event & events_, {}, {}));
      if (!fires) continue;
      TriggerQueue& all = queue();
      all.last_after_[{rule.trigger->oid, event}] = all.events_.size();
      SQL_RETURN_IF_ERROR(
          all.events_.Append(TriggerEvent{rules_.table->id, rule.trigger->oid, event}.ToRow()));
    }
  }
  return {};
}

SqlStatus CheckNotChangedByCode(const ExecState& state, const Bytes& key, uint64_t since,
                                bool deletes) {
  if (state.before_images == nullptr || !state.before_images->WrittenByCodeSince(key, since))
    return {};
  return SqlStatus("27000",
                   std::string("tuple to be ") + (deletes ? "deleted" : "updated") +
                       " was already modified by an operation triggered by the current command")
      .WithHint(
          "Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to "
          "other rows.");
}

}  // namespace borealis::executor
