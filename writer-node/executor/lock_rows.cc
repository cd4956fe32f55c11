// The operator for FOR UPDATE and its weaker forms.
#include <optional>

#include "writer-node/binder/family.h"
#include "writer-node/executor/operators.h"
#include "writer-node/executor/row_follower.h"

namespace borealis::executor {
namespace {

txn::AccessKind KindOf(parser::LockStrength strength) {
  switch (strength) {
    case parser::LockStrength::kKeyShare:
      return txn::AccessKind::kKeyShare;
    case parser::LockStrength::kShare:
      return txn::AccessKind::kShare;
    case parser::LockStrength::kNoKeyUpdate:
      return txn::AccessKind::kNoKeyUpdate;
    default:
      return txn::AccessKind::kUpdate;
  }
}

txn::WaitPolicy PolicyOf(parser::LockWait wait) {
  switch (wait) {
    case parser::LockWait::kError:
      return txn::WaitPolicy::kNoWait;
    case parser::LockWait::kSkip:
      return txn::WaitPolicy::kSkipLocked;
    default:
      return txn::WaitPolicy::kWait;
  }
}

// Notes the locks and goes on. If a row turns out to have changed, the statement runs again.
class LockRowsOp final : public Operator {
 public:
  LockRowsOp(ExecState* state, const planner::LockRows& node)
      : state_(state), node_(node), child_(Build(state, *node.child)) {}
  SqlStatus Open() override { return child_->Open(); }
  SqlResult<bool> Next(Row* row) override {
    for (;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, child_->Next(row));
      if (!more) return false;
      SQL_ASSIGN_OR_RETURN(const bool locked, LockAll(*row));
      if (locked) return true;
    }
  }

 private:
  SqlResult<Bytes> KeyToLock(const planner::LockTarget& target, const Row& row) {
    std::vector<Datum> key;
    for (const int slot : target.key_slots) {
      key.push_back(row[static_cast<size_t>(slot)]);
      // The binder locks nothing on the nullable side of an outer join: it was not read.
      if (key.back().is_null()) return sql::InternalError("a row to be locked has no key");
    }
    if (target.family == nullptr) return state_->codec(target.table).primary().KeyOfValues(key);
    const size_t member = target.family->by_oid.at(static_cast<catalog::Oid>(key[0].int_value()));
    return state_->codec(target.family->members[member].table)
        .PrimaryKey(key[1].record_value().fields.data());
  }

  // Returns false if SKIP LOCKED passes over the row.
  SqlResult<bool> LockAll(const Row& row) {
    for (const planner::LockTarget& target : node_.targets) {
      SQL_ASSIGN_OR_RETURN(const Bytes bytes, KeyToLock(target, row));
      auto locked = state_->txn().Lock(bytes, KindOf(target.strength), PolicyOf(target.wait));
      if (!locked.ok()) return state_->TxnError(locked.status());
      if (!*locked) return false;
    }
    return true;
  }

  ExecState* const state_;
  const planner::LockRows& node_;
  OperatorPtr child_;
};

// Of a statement with effects: hands a row on only once it is locked, in its newest version.
class FollowingLockRowsOp final : public Operator {
 public:
  FollowingLockRowsOp(ExecState* state, const planner::LockRows& node)
      : node_(node),
        child_(Build(state, *node.child)),
        follower_(state, *node.recheck),
        moved_(state) {}

  SqlStatus Open() override {
    moved_.Clear();
    next_moved_.reset();
    return child_->Open();
  }

  SqlResult<bool> Next(Row* row) override {
    for (;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, NextInput(row));
      if (!more) return false;
      SQL_ASSIGN_OR_RETURN(const bool locked, LockAll(row));
      if (locked) return true;
    }
  }

 private:
  SqlResult<bool> NextInput(Row* row) {
    if (!next_moved_) {
      SQL_ASSIGN_OR_RETURN(const bool more, child_->Next(row));
      if (more) return true;
      next_moved_ = 0;
    }
    // A row may move again before its new key is locked.
    if (*next_moved_ == moved_.size()) {
      SQL_RETURN_IF_ERROR(follower_.CollectMovedRows(*node_.child, &moved_));
    }
    if (*next_moved_ == moved_.size()) return false;
    RowStore::Reader reader = moved_.NewReader();
    SQL_ASSIGN_OR_RETURN(const Row* const moved, reader.At((*next_moved_)++));
    *row = *moved;
    return true;
  }

  SqlResult<bool> LockAll(Row* row) {
    for (size_t i = 0; i < node_.targets.size(); ++i) {
      const planner::LockTarget& target = node_.targets[i];
      SQL_ASSIGN_OR_RETURN(const RowFate fate,
                           follower_.Lock(i, KindOf(target.strength), PolicyOf(target.wait), row));
      if (fate != RowFate::kGone && fate != RowFate::kSkipped) continue;
      follower_.DropRow();
      return false;
    }
    return follower_.StillQualifies(row);
  }

  const planner::LockRows& node_;
  OperatorPtr child_;
  RowFollower follower_;
  Spool moved_;
  std::optional<size_t> next_moved_;  // set once the child has ended
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::LockRows& node) {
  if (node.recheck != nullptr) return std::make_unique<FollowingLockRowsOp>(state, node);
  return std::make_unique<LockRowsOp>(state, node);
}

}  // namespace borealis::executor
