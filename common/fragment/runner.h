// Runs a fragment over stored rows, with the batch operators that writers use too.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "common/fragment/fragment.h"
#include "common/sql/batch/add_to_groups.h"
#include "common/sql/batch/batch_eval.h"
#include "common/sql/session_context.h"

namespace borealis::fragment {

// Serves one request on one thread.
//
// An SQL error fails with kInvalidArgument and a constant message. Its text could quote a row, and
// the query might not have come to that row; the writer scans the piece itself and finds out.
class Runner final : private sql::SessionContext {
 public:
  // Requires a decoded fragment. `expired` is asked often; once it is true, the work fails with
  // kDeadlineExceeded.
  Runner(Fragment fragment, std::function<bool()> expired);

  // Takes the next rows in key order.
  Status Add(std::span<const ByteView> rows);
  // Returns whether the result is large enough to be sent. Add() fails at several times that size.
  bool full() const;
  // Returns Reply::records. Nothing may follow.
  Result<Bytes> Finish();

 private:
  bool UnicodeAware() override { return fragment_.unicode; }
  sql::SqlStatus CheckCancel() override;

  void PrepareAggregation();
  sql::SqlStatus AddBatch(std::span<const ByteView> stored);
  sql::SqlStatus AddRows(sql::RowBatch rows);
  sql::SqlStatus AddToStates(sql::RowBatch values);
  sql::SqlStatus AppendRecord(ByteView record);
  sql::SqlStatus SaveGroups();

  const Fragment fragment_;
  const std::function<bool()> expired_;
  sql::EvalContext context_;
  const sql::RowDecoder decoder_;
  sql::BatchBuffer decoded_;
  sql::BatchFilter filter_;
  Bytes records_;

  std::optional<sql::BatchProjection> values_;  // the keys, then the values of each call
  std::optional<sql::KeyTable> groups_;
  std::vector<sql::CallLayout> layouts_;
  std::vector<std::vector<sql::Type>> argument_types_;
  std::vector<std::unique_ptr<sql::AggregateState>> owned_states_;
  std::vector<sql::AggregateState*> states_;  // by group, then by call
  size_t group_bytes_ = 0;
};

}  // namespace borealis::fragment
