// The input of an operator with a hash table, which may be too large to handle at once. Internal to
// the executor.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "common/sql/batch/batch_eval.h"
#include "common/sql/batch/key_table.h"
#include "writer-node/executor/split_rows.h"

namespace borealis::executor {

// A hash table may take so many times work_mem, as by PostgreSQL's default hash_mem_multiplier.
inline constexpr size_t kHashMemoryFactor = 2;

// Returns the check that lets other sessions run, and ends a cancelled statement.
inline sql::PaceCheck PaceOf(ExecState* state) {
  return [state] { return state->CheckCancel(); };
}

// Returns the filter of an operator's condition, which may be null.
inline sql::BatchFilter FilterOf(ExecState* state, const sql::Expr* condition) {
  sql::BatchFilter filter(condition, &state->eval, PaceOf(state));
  if (state->allows_batches()) filter.AllowAnyOrder();
  return filter;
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
  // `slots` are the key's, of these columns; empty means the whole row.
  DuplicateFilter(ExecState* state, const std::vector<planner::OutputColumn>& columns,
                  const std::vector<int>& slots)
      : width_(columns.size()),
        slots_(slots),
        seen_(TypesOf(columns, slots)),
        input_(state),
        memory_(state),
        keys_(slots.size()) {}

  SqlStatus Open(Operator* source);
  // Returns the next rows, and none at the end. With `many` the source is read in batches.
  SqlResult<sql::RowBatch> NextRows(bool many);
  // Returns one of those at a time.
  SqlResult<bool> Next(Row* row, bool many);

 private:
  SqlStatus KeepNew(sql::RowBatch rows);

  const size_t width_;
  const std::vector<int> slots_;
  sql::KeyTable seen_;
  BatchedInput input_;
  MemoryAccount memory_;
  sql::BatchBuffer keys_;
  std::vector<const Datum*> new_rows_;
  size_t taken_ = 0;  // so many of them
};

}  // namespace borealis::executor
