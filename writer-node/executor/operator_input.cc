#include "writer-node/executor/operator_input.h"

#include <algorithm>

namespace borealis::executor {

SqlStatus OperatorInput::Open() {
  gathered_ = 0;
  in_batches_ = ended_ = false;
  return source_->Open();
}

SqlResult<sql::RowBatch> OperatorInput::Gather(size_t rows_max) {
  if (in_batches_) return Read(true);  // there is no way back to single rows
  values_.clear();
  for (size_t bytes = 0; !ended_ && values_.size() < rows_max;) {
    if (values_.size() == rows_.size()) rows_.emplace_back();
    Row& row = rows_[values_.size()];
    SQL_ASSIGN_OR_RETURN(const bool more, source_->Next(&row));
    ended_ = !more;
    if (ended_) break;
    values_.push_back(row.data());
    if (rows_max > 1) bytes += sql::BytesOfValues(row.data(), row.size());
    if (bytes < sql::kBatchBytesMax) continue;
    rows_.resize(values_.size());
    break;
  }
  gathered_ += values_.size();
  return sql::RowBatch(values_);
}

SqlResult<sql::RowBatch> OperatorInput::Read(bool many) {
  if (ended_) return sql::RowBatch();
  in_batches_ = in_batches_ || (many && source_->YieldsBatches());
  if (!in_batches_) return Gather(many ? std::clamp<size_t>(gathered_, 16, sql::kBatchRowsMax) : 1);
  SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, source_->NextBatch());
  ended_ = rows.empty();
  return rows;
}

SqlResult<sql::RowBatch> OperatorInput::Stream() {
  constexpr size_t kSingleRows = 128;
  return Read(gathered_ >= kSingleRows && !stops_early_ && state_->allows_batches());
}

bool LeavesSlotNull(const planner::PlanNode* node, size_t slot) {
  if (node == nullptr) return false;
  const std::vector<bool>* needed = nullptr;
  if (node->kind == planner::NodeKind::kTableScan) {
    needed = &static_cast<const planner::TableScan*>(node)->needed;
  } else if (node->kind == planner::NodeKind::kIndexScan) {
    needed = &static_cast<const planner::IndexScan*>(node)->needed;
  }
  return needed != nullptr && slot < needed->size() && !(*needed)[slot];
}

void MarkSlotsRead(const planner::Plan& plan, const sql::Expr& expr, std::vector<bool>* slots) {
  if (expr.kind == sql::ExprKind::kColumn) (*slots)[expr.slot] = true;
  if (expr.kind == sql::ExprKind::kSubplan) {
    for (const planner::ParamBinding& binding : plan.subplans[expr.slot].bindings) {
      MarkSlotsRead(plan, *binding.expr, slots);
    }
  }
  for (const sql::ExprPtr& arg : expr.args) MarkSlotsRead(plan, *arg, slots);
}

}  // namespace borealis::executor
