// Reads the first rows of an operator before its parent needs them. Internal to the executor.
#pragma once

#include <memory>

#include "writer-node/executor/operator_input.h"
#include "writer-node/executor/spool.h"

namespace borealis::executor {

// Yields the rows of a plan unchanged.
class ReadAhead final : public Operator {
 public:
  ReadAhead(ExecState* state, const planner::PlanNode& node)
      : state_(state), width_(node.columns.size()), input_(state, node), memory_(state) {}

  // Opens the plan and keeps its first rows, about `bytes_max` of them. Returns whether those are
  // all. The next Open() does not start over. Requires ExecState::allows_batches().
  SqlResult<bool> Fill(size_t bytes_max);
  const sql::RowArena& rows() const { return rows_; }
  // Makes the next Open() start over in any case.
  void Forget() { filled_ = false; }

  SqlStatus Open() override;
  SqlResult<bool> Next(Row* row) override;
  bool YieldsBatches() const override { return state_->allows_batches(); }
  SqlResult<sql::RowBatch> NextBatch() override;
  void ExpectRows(size_t rows) override { input_.source().ExpectRows(rows); }
  bool OfferFilter(const PushedFilter& filter) override {
    return input_.source().OfferFilter(filter);
  }

 private:
  // Refills unread_, which is empty afterwards only at the end.
  SqlStatus Refill(bool many);

  ExecState* const state_;
  const size_t width_;
  OperatorInput input_;
  MemoryAccount memory_;
  sql::RowArena rows_{width_};
  bool filled_ = false;  // since the last Open()
  size_t position_ = 0;  // in rows_
  std::vector<const Datum*> batch_;
  sql::RowBatch unread_;
};

}  // namespace borealis::executor
