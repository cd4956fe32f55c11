// Runs a fragment over stored rows, with the batch operators that writers use too.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "common/fragment/fragment.h"
#include "common/fragment/top_rows.h"
#include "common/sql/batch/add_to_groups.h"
#include "common/sql/batch/batch_eval.h"
#include "common/sql/session_context.h"

namespace borealis::fragment {

// Turns an SQL error into kInvalidArgument with a constant message. Its text could quote a row, and
// the query might not have come to that row; the writer scans the piece itself and finds out.
Status RefusalOf(const sql::SqlStatus& status);

// Prepares a fragment for runners, which may share it between threads.
std::shared_ptr<const Fragment> PrepareFragment(Fragment fragment);

// Whether the rows are known to have the fragment's types. A member has only the request's word.
enum class RowTypes : uint8_t { kClaimed, kKnown };

// Serves one request on one thread.
class Runner final : private sql::SessionContext {
 public:
  // Requires a decoded fragment. `expired` is asked often; once it is true, the work fails with
  // kDeadlineExceeded.
  Runner(Fragment fragment, std::function<bool()> expired);
  Runner(std::shared_ptr<const Fragment> prepared, RowTypes types, std::function<bool()> expired);
  ~Runner() override;

  // Takes the next rows in key order.
  Status Add(std::span<const ByteView> rows);
  // Returns whether the result is `factor` times as large as one that should be sent. Adding fails
  // at eight times that size.
  bool full(size_t factor = 1) const;
  // Returns Reply::records. Nothing may follow.
  Result<Bytes> Finish();

  // The methods below serve a caller that reads most rows from elsewhere and filters those itself.

  const Fragment& fragment() const { return fragment_; }
  sql::EvalContext* context() { return &context_; }
  sql::SqlStatus CheckCancel() override;
  // Does what Add() does, but returns an SQL error as it is.
  sql::SqlStatus AddStored(std::span<const ByteView> rows);
  // Takes the next rows, which have passed the filter. Their values must be IsPortableValue().
  sql::SqlStatus AddPassed(sql::RowBatch rows);
  // Takes the next record of the reply. Requires that there is no reduction.
  sql::SqlStatus AppendRecord(ByteView record);
  // Returns the group of the next row, without adding the row to its states. Reads only the columns
  // of the keys and joins. Requires that the joins make at most one row of it; KeyTable::kAbsent if
  // they make none.
  sql::SqlResult<uint32_t> GroupOf(const sql::Datum* row);
  // Adds rows to a state of a group, as AggregateState::MergeSaved() does.
  sql::SqlStatus MergeSaved(uint32_t group, size_t call, const sql::Datum& saved);
  // Returns TopRows::bound(); null unless the reduction is kTop.
  const sql::Datum* top_bound() const { return top_ ? top_->bound() : nullptr; }

 private:
  bool UnicodeAware() override { return fragment_.unicode; }

  void PrepareKeysAndCalls();
  sql::SqlStatus AddBatch(std::span<const ByteView> stored);
  sql::RowBatch KeepMatching(sql::RowBatch rows);
  sql::SqlStatus AddJoined(sql::RowBatch rows);
  ByteView RecordOf(const sql::Datum* row);
  sql::SqlStatus Reduce(sql::RowBatch rows, sql::RowBatch keys);
  sql::SqlResult<uint32_t> FindOrAddGroup(const sql::Datum* key);
  sql::SqlStatus AddToStates(sql::RowBatch values);
  sql::SqlStatus SaveGroups();

  const std::shared_ptr<const Fragment> prepared_;
  const Fragment& fragment_ = *prepared_;
  const RowTypes types_;
  const std::function<bool()> expired_;
  sql::EvalContext context_;
  const sql::RowDecoder decoder_;
  sql::BatchBuffer decoded_;
  sql::BatchFilter filter_;
  Joiner joiner_;
  std::vector<const sql::Datum*> matching_;
  Bytes records_;
  Bytes record_;
  sql::Row key_;
  std::optional<TopRows> top_;

  std::optional<sql::BatchProjection> values_;  // the keys, then the values of each call
  std::optional<sql::KeyTable> groups_;
  std::vector<sql::CallLayout> layouts_;
  std::vector<std::vector<sql::Type>> argument_types_;
  std::vector<std::unique_ptr<sql::AggregateState>> owned_states_;
  std::vector<sql::AggregateState*> states_;  // by group, then by call
  size_t group_bytes_ = 0;
};

}  // namespace borealis::fragment
