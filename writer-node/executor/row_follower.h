// Locks the rows of a statement with effects before it acts on them, and follows those that have
// changed since its snapshot (docs/design/row-and-table-locks.md). Internal to the executor.
//
// Such a statement must not run twice. So it waits for each row's lock, reads the row again if the
// grant is newer than its snapshot, and tests its conditions on that version. All other rows stay
// as the snapshot shows them. Outside read committed a changed row fails the statement instead,
// still before anything was done with it.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "writer-node/executor/spool.h"
#include "writer-node/planner/plan_recheck.h"

namespace borealis::executor {

// What became of a row before its lock was granted.
enum class RowFate : uint8_t {
  kUnchanged,
  kChanged,
  kGone,     // it was deleted, or has another primary key
  kSkipped,  // by SKIP LOCKED
};

// Lives within one turn of an execution.
class RowFollower {
 public:
  RowFollower(ExecState* state, const planner::Recheck& recheck)
      : state_(state), recheck_(recheck) {}

  // Locks what `input` holds of Recheck::rows[target], and puts the newest version in its place.
  SqlResult<RowFate> Lock(size_t target, txn::AccessKind mode, txn::WaitPolicy policy, Row* input);
  // Returns whether `input` still qualifies after the changes that Lock() has made since the last
  // call. If so, it computes the outputs again.
  SqlResult<bool> StillQualifies(Row* input);
  // Forgets those changes.
  void DropRow() { changed_slots_.clear(); }
  // Locks the first target of the inputs [begin, end) in one request, without reading them again.
  SqlStatus LockAhead(const Spool& inputs, size_t begin, size_t end, txn::AccessKind mode);
  // Returns whether `input` has a row of the first target, and not the nulls of an outer join.
  bool HasRow(const Row& input) const;
  // Replaces that row by nulls.
  void ClearRow(Row* input) const;

  // Returns whether Lock() has found a row gone since the last CollectMovedRows().
  bool has_lost_rows() const { return lost_row_; }
  // A row that is gone may have moved to another key, which nothing points to. So this runs `child`
  // again, and collects its rows whose keys the statement has not met. Volatile conditions and
  // outputs are evaluated for those alone.
  SqlStatus CollectMovedRows(const planner::PlanNode& child, Spool* moved);
  // For MERGE. Adds each of the `lost` inputs to *inputs: joined with the row among `moved` that
  // the same source row has now, or else with none.
  SqlStatus Rejoin(const Spool& lost, const Spool& moved, Spool* inputs) const;

 private:
  struct Stored {
    const catalog::TablePtr& table;
    const std::vector<int>* positions = nullptr;  // FamilyMember::positions
    Bytes key = {};
  };

  Stored StoredRowOf(const planner::LockedRow& row, const Row& input);
  // Returns whether anything differs.
  bool Replace(const planner::LockedRow& row, const Stored& stored, Row newest, Row* input);
  bool IsAffected(const std::vector<size_t>& slots) const;
  // Evaluates the conditions and outputs that `is_due` selects.
  template <typename Predicate>
  SqlResult<bool> Evaluate(const Predicate& is_due, Row* input);
  SqlResult<bool> HasNewKey(const Row& input, Version snapshot);
  SqlStatus ProbeForNewKeys(const planner::PlanNode& child, Spool* found);

  ExecState* const state_;
  const planner::Recheck& recheck_;
  std::vector<size_t> changed_slots_;
  bool lost_row_ = false;
  // The keys of which the snapshot does not tell whether the statement has met their rows: true for
  // a row that was collected, false for one that was gone.
  std::map<Bytes, bool> met_;
};

}  // namespace borealis::executor
