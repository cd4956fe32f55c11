#include "writer-node/executor/deferred_triggers.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "writer-node/executor/code_host.h"
#include "writer-node/executor/pending_checks.h"

namespace borealis::executor {
namespace {

using EventBatches = std::vector<std::shared_ptr<const RowStore>>;

constexpr ptrdiff_t kEventHeaderValues = 5;

// Fires the event, or returns false if it is to wait.
SqlResult<bool> FireIfDue(const ExecContext& context, const TriggerEvent& event, bool all) {
  const Result<catalog::SnapshotPtr> catalog = context.catalog->ForTxn(context.txn);
  if (!catalog.ok()) return FromTxn(catalog.status(), *context.txn, context.snapshot.get());
  const catalog::TablePtr table =
      (*catalog)->ForDatabase(context.snapshot->database().oid)->FindTable(event.table);
  if (table == nullptr) return true;
  const auto trigger =
      std::ranges::find(table->triggers, event.trigger, &catalog::TriggerDescriptor::oid);
  if (trigger == table->triggers.end()) return true;
  if (!all && IsDeferredTrigger(*context.txn, *table, *trigger)) return false;
  const auto fire = [&] {
    return context.code
        ->FireTrigger({table, *trigger, event.event,
                       event.old_row.empty() ? nullptr : &event.old_row,
                       event.new_row.empty() ? nullptr : &event.new_row})
        .status();
  };
  catalog::Rights rights = context.code->rights();
  if (event.confined_by) {
    rights.confined = true;
    rights.author = *event.confined_by;
  }
  SQL_RETURN_IF_ERROR(context.code->RunWith(rights, fire));
  return true;
}

}  // namespace

sql::Row TriggerEvent::ToRow() const {
  sql::Row row;
  row.reserve(kEventHeaderValues + old_row.size() + new_row.size());
  row.assign({Datum::Int(table.value()), Datum::Int(trigger), Datum::Int(event),
              Datum::Int(std::ssize(old_row)), confined_by ? Datum::Int(*confined_by) : Datum()});
  row.insert(row.end(), old_row.begin(), old_row.end());
  row.insert(row.end(), new_row.begin(), new_row.end());
  return row;
}

TriggerEvent TriggerEvent::FromRow(const sql::Row& row) {
  const auto number = [&row](size_t at) { return static_cast<uint32_t>(row[at].int_value()); };
  const auto old_row = row.begin() + kEventHeaderValues;
  const auto new_row = old_row + number(3);
  return {TableId(number(0)),
          number(1),
          number(2),
          {old_row, new_row},
          {new_row, row.end()},
          row[4].is_null() ? std::nullopt : std::optional(number(4))};
}

bool IsDeferredTrigger(txn::Txn& txn, const catalog::TableDescriptor& table,
                       const catalog::TriggerDescriptor& trigger) {
  if (trigger.constraint == 0) return false;
  const auto constraint =
      std::ranges::find(table.constraints, trigger.constraint, &catalog::ConstraintDescriptor::oid);
  return constraint != table.constraints.end() && IsDeferred(txn, *constraint);
}

void DeferTriggers(const ExecContext& context, std::shared_ptr<const RowStore> events) {
  std::shared_ptr<void>& state = context.code->deferred_triggers;
  if (state == nullptr) state = std::make_shared<EventBatches>();
  const auto batches = std::static_pointer_cast<EventBatches>(state);
  batches->push_back(std::move(events));
  context.txn->OnUndo([batches] { batches->pop_back(); });
}

SqlStatus FireDeferredTriggers(const ExecContext& context, bool all) {
  const auto batches = std::static_pointer_cast<EventBatches>(context.code->deferred_triggers);
  if (batches == nullptr) return {};
  context.txn->BeginStatement();
  const auto waiting = std::make_shared<RowStore>(context.work_mem, context.space);
  while (!batches->empty()) {
    const EventBatches taken = std::exchange(*batches, {});
    context.txn->OnUndo([batches, taken] { *batches = taken; });
    for (const std::shared_ptr<const RowStore>& batch : taken) {
      RowStore::Reader reader(batch.get());
      for (size_t i = 0; i < batch->size(); ++i) {
        SQL_ASSIGN_OR_RETURN(const sql::Row* const row, reader.At(i));
        SQL_ASSIGN_OR_RETURN(const bool fired,
                             FireIfDue(context, TriggerEvent::FromRow(*row), all));
        if (!fired) SQL_RETURN_IF_ERROR(waiting->Append(*row));
      }
    }
  }
  if (waiting->size() > 0) DeferTriggers(context, waiting);
  return {};
}

}  // namespace borealis::executor
