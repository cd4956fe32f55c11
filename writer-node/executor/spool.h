// Rows that an operator keeps, counted against the statement's memory. Internal to the executor.
#pragma once

#include <utility>
#include <vector>

#include "writer-node/executor/operator_input.h"
#include "writer-node/executor/row_store.h"
#include "writer-node/executor/state.h"

namespace borealis::executor {

// An operator's share of the statement's memory.
class MemoryAccount {
 public:
  explicit MemoryAccount(ExecState* state) : state_(state) {}
  SqlStatus Charge(size_t bytes) {
    bytes_ += bytes;
    return state_->Charge(bytes);
  }
  void ReleaseAll() { state_->Release(std::exchange(bytes_, 0)); }
  size_t bytes() const { return bytes_; }

 private:
  ExecState* state_;
  size_t bytes_ = 0;
};

// A RowStore that spills beyond work_mem.
class Spool {
 public:
  explicit Spool(ExecState* state) : Spool(state, state->work_memory()) {}
  Spool(ExecState* state, size_t memory_bytes)
      : store_(memory_bytes, state->context.space), memory_(state) {}

  SqlStatus Append(Row row) {
    SQL_RETURN_IF_ERROR(store_.Append(std::move(row)));
    const size_t bytes = store_.memory_bytes();
    return bytes > memory_.bytes() ? memory_.Charge(bytes - memory_.bytes()) : SqlStatus();
  }
  void Clear() {
    store_.Clear();
    memory_.ReleaseAll();
  }
  size_t size() const { return store_.size(); }
  const Row* InMemory(size_t index) const { return store_.InMemory(index); }
  SqlStatus ForEachBatch(size_t rows_max, const RowStore::BatchVisitor& visit) const {
    return store_.ForEachBatch(0, size(), rows_max, visit);
  }
  RowStore::Reader NewReader() const { return RowStore::Reader(&store_); }

 private:
  RowStore store_;
  MemoryAccount memory_;
};

// Rows that are collected first, and then handed out once, in order.
class RowQueue {
 public:
  explicit RowQueue(ExecState* state) : rows_(state), reader_(rows_.NewReader()) {}

  SqlStatus Push(Row row) { return rows_.Append(std::move(row)); }
  // Returns false at the end.
  SqlResult<bool> Next(Row* row);
  void Clear() {
    rows_.Clear();
    position_ = 0;
  }
  bool empty() const { return rows_.size() == 0; }

 private:
  Spool rows_;
  RowStore::Reader reader_;
  size_t position_ = 0;
};

// The rows of a plan, computed only as far as they are asked for, and then kept.
class LazyRows {
 public:
  LazyRows(ExecState* state, const planner::PlanNode& plan)
      : state_(state), width_(plan.columns.size()), source_(state, plan), rows_(state) {}

  // Forgets the rows: the plan runs again.
  void Reset();
  // Returns whether there is a row at `index`. Requires that the one before was asked for. With
  // `many`, missing rows are computed in batches.
  SqlResult<bool> Has(size_t index, bool many = false);
  // As Has(), and copies the row.
  SqlResult<bool> Get(size_t index, RowStore::Reader* reader, Row* row);
  const Spool& rows() const { return rows_; }

 private:
  ExecState* const state_;
  const size_t width_;
  OperatorInput source_;
  Spool rows_;
  bool opened_ = false;
  bool ended_ = false;
};

// One pass over LazyRows, as the methods of an Operator. Borrows them.
class LazyRowsCursor {
 public:
  explicit LazyRowsCursor(LazyRows* rows) : rows_(*rows), reader_(rows->rows().NewReader()) {}

  void Rewind() { position_ = 0; }
  SqlResult<bool> Next(Row* row) { return rows_.Get(position_++, &reader_, row); }
  SqlResult<sql::RowBatch> NextBatch();

 private:
  LazyRows& rows_;
  RowStore::Reader reader_;
  size_t position_ = 0;
  std::vector<Row> from_disk_;
  std::vector<const Datum*> batch_;
};

// Notices when some values are not what they were.
class ChangeDetector {
 public:
  // Returns true the first time, too.
  bool Changed(Row values);
  // The same for internal parameters.
  bool Changed(const ExecState& state, const std::vector<int>& params);

 private:
  bool seen_ = false;
  Row values_;
};

// A WITH query while its statement runs.
struct CteState {
  CteState(ExecState* state, const planner::PlanNode& plan) : rows(state, plan) {}
  LazyRows rows;
  ChangeDetector bindings;
};

}  // namespace borealis::executor
