// Changes the rows of one table and their index entries. Internal to the executor.
//
// Accesses (docs/design/transactions.md): a row that is inserted or deleted, or one of whose unique
// keys gets another value, takes UPDATE on the row and on each unique entry that appears or goes.
// Other updates take NO KEY UPDATE on the row. Entries of non-unique indexes are written unchecked.
// Values count, not which columns are named: programs write all columns of a row each time they
// save it.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "writer-node/catalog/row_shape.h"
#include "writer-node/executor/change_list.h"
#include "writer-node/executor/statement_changes.h"
#include "writer-node/txn/bulk_inserter.h"

namespace borealis::executor {

class PublishedChanges;
struct PassedKeys;

// The key under which a unique index holds a row.
struct UniqueKey {
  Bytes key;
  const catalog::IndexDescriptor* index = nullptr;
};

// Lives within one turn of an execution.
class TableWriter {
 public:
  // `update_depth` counts the referential actions that led to these changes.
  TableWriter(ExecState* state, const binder::RuleSet& rules, TableId table, int update_depth = 0);

  const catalog::TableDescriptor& table() const { return *rules_.table; }
  const catalog::TableCodec& codec() const { return codec_; }

  // Computes the generated columns and the hidden row id of a new row, and checks NOT NULL and
  // CHECK constraints.
  SqlStatus Complete(Row* row);
  // Returns the keys that must be free for a new row, the primary key first.
  SqlResult<std::vector<UniqueKey>> UniqueKeysOf(const Row& row);
  // Returns whether a new row would violate the exclusion constraint of that index.
  SqlResult<bool> IsExcluded(const catalog::IndexDescriptor& index, const Row& row);

  // Returns the mode in which an update or delete locks its old row.
  txn::AccessKind LockFor(const RowChange& change) const;

  // Locks, checks uniqueness, writes, and leaves foreign keys and deferrable constraints to
  // StatementChanges::Finish(). A key that one of the rows gives up is free for another. New rows
  // must be complete. `known_free`: the caller has locked and looked up all their unique keys.
  SqlStatus Apply(std::span<const RowChange> changes, bool known_free = false);
  // Does the same for any number of changes, in bounded memory.
  SqlStatus ApplyAll(const ChangeList& changes);
  // Deletes a row that an update takes to another partition, where it becomes `moved`. To a foreign
  // key that references a partitioned table, that is an update.
  SqlStatus MoveOut(const Row& row, const Row& moved);
  // Returns the position of the change that Apply() failed at.
  size_t failed_at() const { return current_; }

 private:
  struct EntryChange {
    size_t index = 0;  // position in table().secondary
    std::optional<catalog::IndexEntry> before;
    std::optional<catalog::IndexEntry> after;
    bool moves() const { return !before || !after || before->key != after->key; }
  };
  struct Step {
    Bytes old_key;  // empty if there is no such row
    Bytes new_key;
    txn::AccessKind kind = txn::AccessKind::kNoKeyUpdate;
    std::vector<EntryChange> entries;  // only those that change
    // Returns whether the row gets a unique key that it did not have.
    bool TakesKey() const;
  };

  SqlResult<std::optional<catalog::IndexEntry>> EntryOf(size_t index, const Row& row);
  SqlResult<Row> IndexValuesOf(const catalog::IndexDescriptor& index, const Row& row);
  // Adds the entries of an inverted index that go and that come.
  SqlStatus PrepareTerms(size_t index, const RowChange& change, Step* step);
  SqlResult<Step> Prepare(const RowChange& change);
  // `published` is null unless the table is.
  SqlResult<std::vector<Step>> PrepareAll(std::span<const RowChange> changes, bool remove_old_keys,
                                          PublishedChanges* published);
  SqlStatus WriteAll(std::span<const RowChange> changes, std::vector<Step> steps, bool known_free,
                     PublishedChanges* published);
  std::unique_ptr<PublishedChanges> StartPublishing(bool may_pass_keys);
  static PassedKeys KeysOf(const Step& step);
  SqlStatus ApplyBatches(const ChangeList& changes);
  SqlStatus LockOldKeys(const Step& step);
  SqlStatus RemoveOldKeys(const Step& step);
  SqlStatus RequireFree(std::span<const RowChange> changes, const std::vector<Step>& steps);
  SqlStatus WriteNewKeys(const RowChange& change, Step* step);
  // table_writer_bulk.cc. TryInsertInBulk() does the work of the two above for all changes, or
  // returns false and does nothing.
  bool MayInsertInBulk(std::span<const RowChange> changes) const;
  SqlResult<bool> TryInsertInBulk(std::span<const RowChange> changes,
                                  const std::vector<Step>& steps);
  void Count(const std::vector<Step>& steps);
  SqlStatus NoteReferences(const RowChange& change);
  SqlStatus NoteLostKeys(const RowChange& change);
  ChangeEvents& events();

  ExecState* const state_;
  StatementChanges& changes_;
  const binder::RuleSet& all_rules_;
  const binder::TableRules& rules_;
  const catalog::TableCodec& codec_;
  const catalog::RowShape shape_;
  const int update_depth_;
  ChangeEvents* events_ = nullptr;           // made at first use
  std::unique_ptr<txn::BulkInserter> bulk_;  // the same
  size_t current_ = 0;
  const Row* moved_ = nullptr;  // during MoveOut()
};

// Waits for the locks of rows that get another primary key or partition, before they ask for that.
SqlStatus SettleBeforeMove(ExecState* state);

}  // namespace borealis::executor
