// The input of an operator with a hash table, which may be too large to handle at once. Internal to
// the executor.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "common/sql/batch/key_table.h"
#include "writer-node/executor/split_rows.h"

namespace borealis::executor {

// A hash table may take so many times work_mem, as by PostgreSQL's default hash_mem_multiplier.
inline constexpr size_t kHashMemoryFactor = 2;

// Returns the check that lets other sessions run, and ends a cancelled statement.
inline sql::PaceCheck PaceOf(ExecState* state) {
  return [state] { return state->CheckCancel(); };
}

// These free the memory in slices, so that the loop is not held up.
void ClearKeys(sql::KeyTable* table);
void ClearRows(sql::RowArena* rows);

// The first batch is the source's rows. The operator defers the rows that it has no room for; they
// are split by their hash into later batches, so rows with equal keys stay together and in order.
// A later batch can be split again, by other bits of the hash.
class BatchedInput {
 public:
  explicit BatchedInput(ExecState* state) : state_(state) {}

  // Forgets all batches, and opens the source.
  SqlStatus Open(Operator* source);
  // Returns false at the end of the batch.
  SqlResult<bool> Next(Row* row);
  // Returns the next few rows, and none at the end of the batch. Only for an operator that reads
  // all rows, and instead of Next().
  SqlResult<sql::RowBatch> NextRows();
  // Returns the next row in the same way, for any operator.
  SqlResult<sql::RowBatch> NextRow();
  bool is_first() const { return level_ == 0; }

  // Returns whether a hash table of that size should take no further keys.
  bool IsFull(size_t bytes) const;
  // Makes the later batches for the rows of this one, if it has none yet. Two inputs that split in
  // the same batches go through the same sequence of batches.
  void Split();
  SqlStatus Defer(size_t hash, std::span<const Datum> row);
  // Returns false if no batch is left.
  bool NextBatch();

 private:
  struct Level {
    std::unique_ptr<SplitRows> rows;
    size_t parts_begun = 0;
  };

  ExecState* const state_;
  Operator* source_ = nullptr;
  // A later batch is the last part begun of levels_[level_ - 1]. Once it is split, its own parts
  // follow as the next level.
  std::vector<Level> levels_;
  size_t level_ = 0;
  bool split_ = false;
  Row row_;                            // of NextRow()
  const Datum* row_values_ = nullptr;  // row_.data()
  std::vector<Row> gathered_;          // by NextRows() from a source without batches
  std::vector<const Datum*> gathered_values_;
  bool ended_ = false;  // NextRows() has seen the end of the batch
};

// Passes on the first row of each key.
class DuplicateFilter {
 public:
  // `slots` are the key's, with these types; empty means the whole row.
  DuplicateFilter(ExecState* state, std::vector<int> slots, const std::vector<sql::Type>& types)
      : slots_(std::move(slots)), seen_(types), input_(state), memory_(state) {}

  SqlStatus Open(Operator* source);
  SqlResult<bool> Next(Row* row);

 private:
  const std::vector<int> slots_;
  sql::KeyTable seen_;
  BatchedInput input_;
  MemoryAccount memory_;
  Row key_;
};

}  // namespace borealis::executor
