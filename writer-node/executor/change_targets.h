// Takes the changes of a statement, or of a referential action, to the tables that hold the rows:
// the table that it names, or the partitions and children below that. Internal to the executor.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "writer-node/executor/table_writer.h"
#include "writer-node/executor/triggers.h"

namespace borealis::executor {

// One table whose rows are changed.
struct ChangeTarget {
  ChangeTarget(ExecState* state, const binder::RuleSet& rules, TableId table, int update_depth)
      : writer(state, rules, table, update_depth), triggers(state, rules.at(table)) {}

  const catalog::TableDescriptor& table() const { return writer.table(); }
  // Returns the position that a visible column of the named table has in this one.
  size_t PositionOf(size_t named) const {
    return positions == nullptr ? named : static_cast<size_t>((*positions)[named]);
  }
  // Returns a row of this table as one of the named table: `row` itself, or *buffer.
  const Row& AsNamed(const Row& row, Row* buffer) const;
  // Does the reverse.
  Row FromNamed(Row named) const;

  TableWriter writer;
  TableTriggers triggers;
  size_t member = 0;                            // in the family
  const std::vector<int>* positions = nullptr;  // FamilyMember::positions; null in the named table
};

// A change with its tables. Each of the two rows has the columns of its own table.
struct PlacedChange {
  ChangeTarget* from = nullptr;  // null for an insert
  ChangeTarget* to = nullptr;    // null for a delete
  RowChange rows = {};
  bool counts = true;  // false: an update whose row left its partition and arrived in no other

  bool moves() const { return from != nullptr && to != nullptr && from != to; }
  // Return the table and the row that RETURNING shows.
  ChangeTarget& target() const { return to != nullptr ? *to : *from; }
  const Row& row() const { return to != nullptr ? rows.after : rows.before; }
};

// Lives within one turn of an execution. A change passes BeforeRow(), Complete() and AfterRow(),
// and is given to Write() or Queue().
class ChangeTargets {
 public:
  using BatchVisitor = std::function<SqlStatus(std::span<PlacedChange>)>;

  ChangeTargets(ExecState* state, const binder::RuleSet& rules, TableId table,
                int update_depth = 0);

  ChangeTarget& named() { return named_; }
  // Returns the member of the family with that OID.
  SqlResult<ChangeTarget*> Find(catalog::Oid table);
  // Returns the insert of a row of the named table. 23514 if it has no partition for it.
  // After an error the row is as it was.
  SqlResult<PlacedChange> PlaceNew(Row&& row);

  // Fires the BEFORE STATEMENT triggers of the named table. Those of the others never fire.
  SqlStatus Begin(uint32_t events);
  // Returns whether a trigger that fires before a row is changed can read or write rows.
  bool RunsStatementsBeforeRows() const;

  // Fires BEFORE ROW and INSTEAD OF triggers, and sends an updated row to the partition for its new
  // key, or fails with 0A000 unless `may_move`. Returns false if the row is to be skipped.
  SqlResult<bool> BeforeRow(PlacedChange* change, bool may_move = true);
  // Completes the new row, if there is one, and checks its constraints.
  SqlStatus Complete(PlacedChange* change);
  SqlStatus AfterRow(const PlacedChange& change);
  // Fails with 27000 if a nested statement has written the old row since the clock was `since`.
  SqlStatus CheckUnchanged(const PlacedChange& change, uint64_t since) const;

  // Writes the changes now. failed_at() is the position of the one that an error is about.
  SqlStatus Write(std::span<PlacedChange> changes);
  size_t failed_at() const { return failed_at_; }

  // Keeps a change for later, in bounded memory.
  SqlStatus Queue(PlacedChange change);
  // Locks the old rows of the queued changes, which must all have one and stay in their tables.
  SqlStatus LockQueued();
  void DropQueued() { queue_ = nullptr; }
  // Visits the queued changes, and leaves the queue empty for others.
  SqlStatus TakeQueued(const BatchVisitor& visit);
  // Writes them, after CheckUnchanged() if `unchanged_since` is given.
  SqlStatus WriteQueued(std::optional<uint64_t> unchanged_since = std::nullopt);

 private:
  SqlResult<ChangeTarget*> Open(size_t member);
  // Both take a row of the named table.
  SqlResult<size_t> Route(const Row& row);
  SqlStatus CheckBounds(const Row& row);
  SqlStatus CheckStaysAfterTriggers(const PlacedChange& change);
  SqlResult<bool> Move(size_t member, PlacedChange* change);
  // Writes the changes at `positions`, of which there is at least one.
  SqlStatus WriteToOneTable(std::span<PlacedChange> changes, const std::vector<size_t>& positions);
  SqlStatus VisitQueue(const ChangeList& queue, const BatchVisitor& visit);

  ExecState* const state_;
  const binder::RuleSet& all_rules_;
  const binder::TableRules& rules_;  // of the named table
  const int update_depth_;
  ChangeTarget named_;
  std::map<size_t, ChangeTarget> others_;  // by member, from their first use on
  uint32_t events_ = 0;
  // With a family, the members `from` and `to` follow the old row.
  std::unique_ptr<ChangeList> queue_;
  size_t failed_at_ = 0;
  Row key_;
};

}  // namespace borealis::executor
