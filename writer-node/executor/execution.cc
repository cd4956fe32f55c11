// The top of an execution: streaming for what only reads, run-to-the-end for what changes or locks
// rows, and the one loop that runs a statement again.
#include "common/env/loop_lock.h"
#include "common/sql/long_work.h"
#include "writer-node/catalog/definition_fence.h"
#include "writer-node/executor/before_images.h"
#include "writer-node/executor/code_host.h"
#include "writer-node/executor/dml.h"
#include "writer-node/executor/plan_source.h"
#include "writer-node/executor/point_keys.h"
#include "writer-node/executor/shortcuts.h"
#include "writer-node/executor/spool.h"
#include "writer-node/executor/state.h"
#include "writer-node/txn/commit_sharing.h"
#include "writer-node/txn/restart_scope.h"

namespace borealis::executor {

namespace {

// A statement that has been overtaken this often gives up with 40001: somebody else gets through
// each time.
constexpr int kTurnsMax = 64;
// A longer row of RETURNING might be sent before the commit.
constexpr size_t kSharedAnswerBytesMax = 2048;

// The scan of an UPDATE or DELETE by whole primary keys, whose rows can be locked before they are
// read; else null.
const planner::PointGet* PointTarget(const planner::Plan& plan) {
  const planner::DmlNode* dml = MainDmlNode(plan);
  if (dml == nullptr || dml->child->kind != planner::NodeKind::kPointGet ||
      (dml->kind != planner::NodeKind::kUpdate && dml->kind != planner::NodeKind::kDelete)) {
    return nullptr;
  }
  const auto* get = static_cast<const planner::PointGet*>(dml->child.get());
  // The keys of a statement with WITH may need what that has not computed yet.
  if (dml != plan.root.get() || get->table->id != dml->table->id) return nullptr;
  return get->index == dml->table->primary.id ? get : nullptr;
}

// Whether an UPDATE changes a key is known once the row was read. It then takes UPDATE as well, and
// waits for those who insert children of the row; if one of them waits for the row meanwhile, that
// is a deadlock (40P01). Keys seldom change; rows with children are saved all the time.
txn::AccessKind TargetLock(const planner::Plan& plan) {
  return plan.command == planner::CommandKind::kUpdate ? txn::AccessKind::kNoKeyUpdate
                                                       : txn::AccessKind::kUpdate;
}

// Whether the error is about a row that the statement itself spells out. No newer snapshot changes
// it, and running again would only take other values from sequences.
bool RejectsGivenRow(const planner::Plan& plan, const SqlStatus& status) {
  if (plan.root->kind != planner::NodeKind::kInsert || !plan.subplans.empty() ||
      (status.sqlstate() != "23502" && status.sqlstate() != "23514")) {
    return false;
  }
  const auto& insert = static_cast<const planner::Insert&>(*plan.root);
  return insert.on_conflict != planner::ConflictAction::kUpdate &&
         (insert.child->kind == planner::NodeKind::kResult ||
          insert.child->kind == planner::NodeKind::kValues);
}

class FixedPlan final : public PlanSource {
 public:
  explicit FixedPlan(Choice choice) : choice_(std::move(choice)) {}
  SqlResult<Choice> Choose() override { return choice_; }
  SqlResult<bool> IsOutdated(const SqlStatus&, bool) override { return false; }

 private:
  const Choice choice_;
};

// What follows a turn.
struct Turn {
  enum Kind : uint8_t {
    kAnswer,     // with `status`
    kOvertaken,  // it was undone, and another transaction got through
    kWaited,     // the same after a wait in a queue, which is fair, so it need never give up
  };
  Kind kind = kAnswer;
  SqlStatus status = {};
};

SqlStatus OvertakenTooOften() {
  return SqlStatus("40001", "could not serialize access due to concurrent update")
      .WithDetail("The statement was overtaken by other transactions " + std::to_string(kTurnsMax) +
                  " times.")
      .WithHint("Run the transaction again.");
}

}  // namespace

struct Execution::Impl {
  Impl(planner::PlanRef p, const ExecContext& context)
      : plan(std::move(p)), state(*plan, context) {}

  void Begin() {
    txn::Txn& txn = state.txn();
    savepoint = txn.SetSavepoint();
    shortcut = ShortcutFor(*plan, state.context);
    const bool begun = state.context.begun;
    if (plan->read_only) return txn.BeginStatement({.shortcut = shortcut, .keeps_cancel = begun});
    // A commit between its read and its lock would make an optimistic transaction fail.
    if (!txn.waits()) env::HoldLoopLock();
    // A local start certifies what was read, so FOR KEY SHARE would lose to any update.
    const bool locks_only = txn.waits() && plan->command == planner::CommandKind::kSelect;
    start_local =
        state.context.auto_commit && plan->point_access_only && AnswerTells() && !locks_only;
    txn.BeginStatement({.start_local = start_local,
                        .shortcut = shortcut,
                        .begun = begun,
                        .confirms = plan->visible > 0,
                        .keeps_cancel = begun});
    if (state.context.auto_commit)
      txn.ShareCommit(state.context.may_share_commit && MayShareCommit(*plan));
    // A value that was drawn before a wait must not be used after it.
    state.restart_scope = &scope.emplace(&txn, state.context.auto_commit, /*redraws=*/!plan->acts);
  }

  void End(const SqlStatus& status) {
    if (plan->read_only) return;
    state.restart_scope = nullptr;
    scope.reset();
    state.before_images = nullptr;
    if (!status.ok() && state.txn().active()) state.txn().RollbackTo(savepoint);
  }

  // Whether the items of a WITH, or code, have written does not show in the statement's answer.
  bool AnswerTells() const { return !plan->modifying_ctes && !plan->acts; }

  SqlStatus OpenQuery() {
    SQL_RETURN_IF_ERROR(RecordTables());
    SQL_RETURN_IF_ERROR(PrepareForEffects());
    root = Build(&state, *plan->root);
    SqlStatus opened = root->Open();
    if (shortcut == txn::Shortcut::kNone || !state.txn().active()) return opened;
    const Status ended = state.txn().EndShortcut().status();
    return opened.ok() ? state.TxnError(ended) : opened;
  }

  // Answers only if the statement stands on a snapshot that it may answer from.
  Turn RunTurn(bool is_last) {
    if (plan->read_only) return {Turn::kAnswer, OpenQuery()};
    txn::Txn& txn = state.txn();
    scope->BeginTurn();
    SqlStatus status = RunOnce();
    if (txn.sharing() != nullptr && state.context.auto_commit) {
      const bool shares =
          status.ok() && state.rows_affected == 1 && answer_bytes <= kSharedAnswerBytesMax;
      if (txn.sharing()->is_guest()) return EndGuestTurn(shares);
      if (!shares) txn.ShareCommit(false);
    }
    status = AwaitLocks(std::move(status));
    if (state.plan_outdated) return {Turn::kAnswer, status};
    if (txn.failure() == txn::FailureKind::kStaleStatement && !status.ok()) {
      may_hold_rows = true;
      const Bytes changed = txn.conflict() ? txn.conflict()->key : Bytes();
      // A new snapshot also in repeatable read: the old one is this statement's own.
      txn.RestartStatement();
      ReleaseIfRowIsGone(changed);
      if (txn.sharing() != nullptr) txn.sharing()->Enter();
      return {txn.waits() ? Turn::kWaited : Turn::kOvertaken};
    }
    const bool nothing = AnswerTells() && state.rows_affected == 0 && rows.empty();
    may_hold_rows |= !status.ok() || !nothing || txn.skipped_changed();
    // What SKIP LOCKED left out may have changed in a way that still fits. It is looked at again
    // only before "nothing" is answered: where many take from one queue, some row has always just
    // changed.
    if (status.ok() && nothing && txn.skipped_changed() && !is_last) {
      txn.RestartStatement();
      return {Turn::kOvertaken};
    }
    // An error of the transaction itself (conflict, deadlock, no quorum) needs no better
    // snapshot; an error or an emptiness that follows from what was read does.
    bool from_reads = status.ok() ? nothing : txn.failure() == txn::FailureKind::kNone;
    if (status.ok() && !nothing && shortcut != txn::Shortcut::kNone) {
      const Result<bool> proven = txn.EndShortcut(FollowedIndex(*plan, state.rows_affected));
      if (!proven.ok()) return {Turn::kAnswer, state.TxnError(proven.status())};
      from_reads = !*proven;
    }
    if (!from_reads || !txn.active()) return {Turn::kAnswer, status};
    auto check = txn.EnsureStrong();
    if (!check.ok()) return {Turn::kAnswer, state.TxnError(check.status())};
    if (*check == txn::Txn::StrongCheck::kStands)
      return {Turn::kAnswer, nothing ? Settle(status) : status};
    // The caller still checks the plan against the catalog at the strong snapshot.
    return {RejectsGivenRow(*plan, status) ? Turn::kAnswer : Turn::kOvertaken, status};
  }

  // A guest has read a row that is not committed yet. Unless it can join that commit, not even an
  // error may be answered from it.
  Turn EndGuestTurn(bool shares) {
    txn::Txn& txn = state.txn();
    if (shares && txn.sharing()->Fits()) return {};
    txn.RestartStatement();
    txn.ShareCommit(false);
    return {Turn::kWaited};
  }

  // A statement keeps its locks when it runs again, so that it gets on. But the row of a key that
  // is gone may have moved, and whoever holds its new key may want the old one back.
  void ReleaseIfRowIsGone(const Bytes& key) {
    txn::Txn& txn = state.txn();
    if (key.empty() || !txn.MayFollowRows() || PointTarget(*plan) != nullptr) return;
    const Result<std::optional<Bytes>> row = txn.GetAt(txn.snapshot(), key);
    if (row.ok() && !row->has_value()) txn.RollbackTo(savepoint);
  }

  // An error that follows from what was read stands only once the rows are locked and unchanged.
  SqlStatus AwaitLocks(SqlStatus status) {
    const bool interrupted = !status.ok() && status.sqlstate().starts_with("57");
    if (interrupted || state.txn().failure() != txn::FailureKind::kNone) return status;
    const SqlStatus settled = state.SettleLocks();
    return settled.ok() ? status : settled;
  }

  // A statement that found nothing to do leaves nothing behind that would have to be certified. In
  // a block that waits for locks, it keeps the partitions that it has locked, unless those go with
  // the rows of an earlier turn. ON CONFLICT DO UPDATE keeps a row even if its condition fails.
  SqlStatus Settle(SqlStatus status) {
    const bool upserts = plan->command == planner::CommandKind::kInsert;
    const bool keeps_locks =
        state.txn().waits() && !state.context.auto_commit && (upserts || !may_hold_rows);
    if (status.ok() && !keeps_locks) state.txn().RollbackTo(savepoint);
    return status;
  }

  // A serializable transaction reads the definitions of its tables as it reads rows. Any other that
  // changes or locks rows reads those of the tables that it does so to, or takes values from: a
  // TRUNCATE changes nothing else.
  SqlStatus RecordTables() {
    const bool all = state.txn().RecordsReads();
    if (plan->read_only && !all) return {};
    for (const catalog::TablePtr& table : all ? plan->dependencies : plan->accessed) {
      const bool may_change = std::ranges::any_of(plan->locks, [&table](const auto& lock) {
        return lock.relation->id == table->id && lock.mode == wire::LockKind::kRowExclusive;
      });
      Status status = catalog::UseDefinition(&state.txn(), *table, may_change);
      if (!status.ok()) return state.TxnError(status);
    }
    return {};
  }

  // Gets a turn ready to run functions and triggers. It takes back the notices of the turn before.
  SqlStatus PrepareForEffects() {
    if (!plan->code.runs && !plan->acts) return {};
    const env::LockedSection locked;
    CodeHost* code = state.context.code;
    if (code == nullptr) {
      return plan->code.runs ? sql::FeatureNotSupported("running a function or trigger here")
                             : state.TxnError(state.txn().EnsureSnapshot().status());
    }
    if (notice_mark) code->RetractNotices(*notice_mark);
    notice_mark = code->NoticeMark();
    // The past does not change, and need not be what the session's own transaction reads.
    if (!state.txn().reads_past()) SQL_RETURN_IF_ERROR(code->BeforeCode(*plan));
    if (!plan->code.runs) return {};
    state.before_images = std::make_shared<BeforeImages>(&state);
    return {};
  }

  SqlStatus RunOnce() {
    rows.Clear();
    answer_bytes = 0;
    root = nullptr;
    state.ResetForTurn();
    SQL_RETURN_IF_ERROR(RecordTables());
    state.certify_reads = start_local && !state.txn().snapshot_is_strong();
    // With locks across writers a row is locked only if it is visible and matches, as in
    // PostgreSQL.
    const planner::PointGet* target = state.txn().waits() ? nullptr : PointTarget(*plan);
    state.locked_target = target;
    if (target != nullptr) {
      SQL_ASSIGN_OR_RETURN(std::vector<Bytes> keys, PointKeys(&state, *target));
      for (const Bytes& key : keys) {
        auto locked = state.txn().Lock(key, TargetLock(*plan));
        if (!locked.ok()) return state.TxnError(locked.status());
      }
    }
    SQL_RETURN_IF_ERROR(PrepareForEffects());
    root = Build(&state, *plan->root);
    SQL_RETURN_IF_ERROR(root->Open());
    Row row;
    for (;;) {
      SQL_ASSIGN_OR_RETURN(bool more, root->Next(&row));
      if (!more) return state.changes == nullptr ? SqlStatus() : state.changes->Finish();
      if (rows.empty()) answer_bytes = sql::WeightOf(row);
      SQL_RETURN_IF_ERROR(rows.Push(row));
    }
  }

  planner::PlanRef plan;
  std::optional<uint64_t> notice_mark;
  bool start_local = false;
  size_t answer_bytes = 0;     // of the first row
  bool may_hold_rows = false;  // a turn has gone so far as to lock rows
  txn::Shortcut shortcut = txn::Shortcut::kNone;
  std::optional<txn::RestartScope> scope;
  ExecState state;
  OperatorPtr root;
  txn::Savepoint savepoint = 0;
  RowQueue rows{&state};  // of what changes or locks
};

Execution::Execution(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Execution::~Execution() = default;

SqlResult<std::unique_ptr<Execution>> Execution::Start(planner::PlanRef plan,
                                                       const ExecContext& context) {
  FixedPlan source({std::move(plan), context});
  return Start(&source);
}

SqlResult<std::unique_ptr<Execution>> Execution::Start(PlanSource* source) {
  std::unique_ptr<Impl> impl;
  std::optional<uint64_t> notice_mark;  // of a plan that was undone
  for (int overtaken = 0; overtaken < kTurnsMax;) {
    if (impl == nullptr) {
      SQL_ASSIGN_OR_RETURN(PlanSource::Choice choice, source->Choose());
      impl = std::make_unique<Impl>(std::move(choice.plan), choice.context);
      if (notice_mark) impl->state.context.code->RetractNotices(*notice_mark);
      impl->Begin();
    }
    const Turn turn = impl->RunTurn(/*is_last=*/overtaken + 1 == kTurnsMax);
    if (turn.kind == Turn::kOvertaken) ++overtaken;
    if (turn.kind != Turn::kAnswer) continue;
    impl->End(turn.status);
    SQL_ASSIGN_OR_RETURN(const bool outdated,
                         source->IsOutdated(turn.status, impl->state.plan_outdated));
    if (!outdated) {
      SQL_RETURN_IF_ERROR(turn.status);
      return std::unique_ptr<Execution>(new Execution(std::move(impl)));
    }
    txn::Txn& txn = impl->state.txn();
    const txn::Savepoint savepoint = impl->savepoint;
    notice_mark = impl->notice_mark;
    impl->state.UncountChanges();
    impl = nullptr;
    txn.RollbackTo(savepoint);
    ++overtaken;
  }
  if (impl != nullptr) impl->End(OvertakenTooOften());
  return OvertakenTooOften();
}

SqlResult<bool> Execution::Next(Row* row) {
  if (!impl_->plan->read_only) return impl_->rows.Next(row);
  SqlResult<bool> more = impl_->root->Next(row);
  if (!more.ok() || !*more) impl_->state.before_images = nullptr;
  return more;
}

uint64_t Execution::rows_affected() const {
  return impl_->state.rows_affected;
}
const planner::Plan& Execution::plan() const {
  return *impl_->plan;
}

}  // namespace borealis::executor
