#include "writer-node/executor/read_ahead.h"

#include <algorithm>
#include <utility>

#include "writer-node/executor/batched_input.h"

namespace borealis::executor {

SqlResult<bool> ReadAhead::Fill(size_t bytes_max) {
  filled_ = false;
  SQL_RETURN_IF_ERROR(Open());
  filled_ = true;
  while (memory_.bytes() < bytes_max) {
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, input_.Read(true));
    if (rows.empty()) return true;
    size_t bytes = 0;
    for (const Datum* row : rows) {
      std::copy_n(row, width_, rows_.Add());
      bytes += sizeof(void*) + sql::BytesOfValues(row, width_);
    }
    SQL_RETURN_IF_ERROR(memory_.Charge(bytes));
  }
  return false;
}

SqlStatus ReadAhead::Open() {
  if (std::exchange(filled_, false)) return {};
  ClearRows(&rows_);
  memory_.ReleaseAll();
  position_ = 0;
  unread_ = {};
  return input_.Open();
}

SqlStatus ReadAhead::Refill(bool many) {
  if (!unread_.empty()) return {};
  if (position_ == rows_.size()) {
    SQL_ASSIGN_OR_RETURN(unread_, input_.Read(many));
    return {};
  }
  batch_.resize(std::min(rows_.size() - position_, sql::kBatchRowsMax));
  for (const Datum*& row : batch_) row = rows_[position_++];
  unread_ = batch_;
  return {};
}

SqlResult<bool> ReadAhead::Next(Row* row) {
  SQL_RETURN_IF_ERROR(Refill(false));
  if (unread_.empty()) return false;
  row->assign(unread_[0], unread_[0] + width_);
  unread_ = unread_.subspan(1);
  return true;
}

SqlResult<sql::RowBatch> ReadAhead::NextBatch() {
  SQL_RETURN_IF_ERROR(Refill(true));
  return std::exchange(unread_, {});
}

}  // namespace borealis::executor
