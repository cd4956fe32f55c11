// Fires the triggers of the tables that a statement changes: docs/design/routines.md. Internal to
// the executor.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "writer-node/binder/table_rules.h"
#include "writer-node/executor/deferred_triggers.h"
#include "writer-node/executor/spool.h"
#include "writer-node/executor/state.h"

namespace borealis::executor {

// What one turn of a statement has fired, and the AFTER triggers that it still owes.
class TriggerQueue {
 public:
  explicit TriggerQueue(ExecState* state) : state_(state), events_(state) {}

  // Fires or defers the AFTER triggers, in the order in which they were queued.
  SqlStatus FireAll();

 private:
  friend class TableTriggers;
  using TableEvent = std::pair<TableId, uint32_t>;
  using TriggerAndEvent = std::pair<catalog::Oid, uint32_t>;

  struct Transition {
    std::unique_ptr<RowStore> old_rows;
    std::unique_ptr<RowStore> new_rows;
  };

  ExecState* const state_;
  Spool events_;  // of TriggerEvent
  std::map<TableId, catalog::TablePtr> tables_;
  std::map<TableEvent, Transition> transitions_;
  // A statement trigger fires once, however many parts of the statement change its table.
  std::set<TriggerAndEvent> fired_before_;
  std::map<TriggerAndEvent, size_t> last_after_;  // to its position in events_
};

// The triggers of one table, for one part of a statement. An empty row stands for none.
class TableTriggers {
 public:
  TableTriggers(ExecState* state, const binder::TableRules& rules) : state_(state), rules_(rules) {}

  // Says that the part assigns this column, for UPDATE OF. Call it before Begin().
  void Assigns(size_t position) {
    if (!rules_.triggers.empty() || rules_.family != nullptr)
      assigned_.push_back(rules_.table->columns[position].id);
  }
  // Fires the BEFORE STATEMENT triggers. `events` are bits of catalog::kTriggerOn...
  SqlStatus Begin(uint32_t events);
  // Stands for Assigns() and Begin() in a table below the one that the statement names.
  void BeginBelow(const TableTriggers& named);
  // Returns whether a trigger that fires before a row is changed can read or write rows.
  bool RunsStatementsBeforeRows(uint32_t events) const;
  // Returns whether a trigger fires before a row is updated or deleted.
  bool HasBeforeRow() const;
  // Fires BEFORE ROW and INSTEAD OF triggers, which may change the new row. Returns false to skip
  // the row.
  SqlResult<bool> BeforeRow(const Row& old_row, Row* new_row);
  // Queues the AFTER ROW triggers of a complete change.
  SqlStatus AfterRow(const Row& old_row, const Row& new_row);
  // Adds a complete change to the transition tables that a trigger asks for.
  SqlStatus KeepTransitions(const Row& old_row, const Row& new_row);
  // Queues the AFTER STATEMENT triggers.
  SqlStatus End();

 private:
  // `timing` is the bits for BEFORE or INSTEAD OF, and FOR EACH ROW.
  SqlResult<bool> Fires(const binder::TriggerRule& rule, uint32_t timing, uint32_t event,
                        const Row& old_row, const Row& new_row);
  SqlStatus KeepTransition(std::unique_ptr<RowStore>* store, const Row& row);
  void AssignGenerated();
  TriggerQueue& queue();

  ExecState* const state_;
  const binder::TableRules& rules_;
  std::vector<ColumnId> assigned_;
  uint32_t events_ = 0;
};

// Fails with 27000 if a nested statement has written the row since BeforeImages::clock() was
// `since`.
SqlStatus CheckNotChangedByCode(const ExecState& state, const Bytes& key, uint64_t since,
                                bool deletes);

}  // namespace borealis::executor
