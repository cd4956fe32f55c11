// Locks the rows of a statement with effects before it acts on them, and follows those that have
// changed since its snapshot (docs/design/row-and-table-locks.md). Internal to the executor.
//
// Such a statement must not run twice. So it waits for each row's lock, reads the row again if the
// grant is newer than its snapshot, and tests its conditions on that version. All other rows stay
// as the snapshot shows them. Outside read committed a changed row fails the statement instead,
// still before anything was done with it.
#pragma once

#include <cstdint>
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

  // A row that is gone may have moved to another key, which nothing points to. If there was one,
  // this runs `child` again and collects its rows whose keys are newer than the snapshot.
  SqlStatus CollectMovedRows(const planner::PlanNode& child, Spool* moved);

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

  ExecState* const state_;
  const planner::Recheck& recheck_;
  std::vector<size_t> changed_slots_;
  bool lost_row_ = false;
};

}  // namespace borealis::executor
