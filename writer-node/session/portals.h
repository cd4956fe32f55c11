// Declares portals, and the named portals and cursors of a session. docs/design/sessions.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "writer-node/executor/executor.h"
#include "writer-node/session/auto_explain.h"
#include "writer-node/session/cursor_position.h"
#include "writer-node/session/plan_cache.h"
#include "writer-node/session/transaction.h"

namespace borealis::session {

// A bound statement and how far it has run. That of a simple query or a nested statement is a local
// variable. All that SQL or a message can name are owned by Portals.
struct Portal {
  enum class State : uint8_t {
    kReady,
    kActive,  // a call further up the stack is running it
    kFailed,  // it has no rows any more, and can only be dropped
  };

  // Returns the next row of a started statement; false at the end.
  sql::SqlResult<bool> NextRow(sql::Row* row);
  // Does the same with a row of `run`, which must not be null, and not of `kept`.
  sql::SqlResult<bool> Pull(sql::Row* row) {
    return watch == nullptr ? run->Next(row) : watch->Timed([&] { return run->Next(row); });
  }
  // Destroys an execution that has succeeded, and lets auto_explain log its plan.
  void FinishRun();
  // Returns a portal for the statement inside DECLARE or EXPLAIN, with this one's parameters.
  Portal Inner() const;

  QueryPtr query;
  MemoryCharge charge;  // for `query`, which it may keep after its prepared statement has gone
  std::vector<uint32_t> param_types;                  // of its prepared statement
  std::vector<sql::Datum> params;                     // of these types
  std::vector<pgwire::Format> formats;                // none, one, or one a column
  std::optional<std::vector<uint32_t>> result_types;  // of its prepared statement
  std::shared_ptr<PlanHistory> history;  // of its prepared statement, if that has a name

  planner::PlanRef plan;                     // once it has started
  std::unique_ptr<WatchedExecution> watch;   // of auto_explain, or null; `run` borrows it
  std::unique_ptr<executor::Execution> run;  // null before the start and after the end
  KeptRows kept;  // rows pulled ahead, because another statement had to run
  // What a utility statement answers: columns and all rows.
  std::vector<planner::OutputColumn> columns;
  bool started = false;
  bool done = false;
  bool cursor = false;      // DECLARE or OPEN
  bool hold = false;        // WITH HOLD: all its rows are in `kept`
  bool pinned = false;      // a FOR loop reads it; all its rows are in `kept`
  CursorPosition position;  // of FETCH and MOVE
  int64_t created = 0;      // a timestamptz
  // Of the transaction when this portal was made, or when it started. While it streams there is no
  // newer one: SAVEPOINT takes all rows into `kept`. So one that outlives an error or ROLLBACK TO
  // reads nothing any more through what is undone.
  size_t savepoints = 0;
  sql::SqlStatus failure;  // met while pulling ahead; it comes after the rows in `kept`
  std::string tag;         // of a utility statement that has run
  bool check_privileges = true;
  planner::Profile* profile = nullptr;  // of EXPLAIN ANALYZE
  // The client's text, if `query` has parameters in the place of its literals. Borrowed.
  std::string_view literal_text;
  bool literals_failed = false;  // that query has no plan, or one with other parameter types

  // Only Portals changes these.
  std::string_view name;
  State state = State::kReady;
  bool committed = false;  // WITH HOLD, and its transaction has committed
};

// Owns the portals of one session by name; the empty name is the unnamed portal. It is one of the
// hooks of the session's transaction block, and so drops portals with their (sub)transaction.
//
// Running a portal runs the user's functions, which may close any cursor, roll back a
// subtransaction or end the transaction. So a portal is only run within Run(), which makes it
// active, and an active portal is never dropped. Any other pointer to a portal is valid only until
// a statement runs.
class Portals final : public TransactionHooks {
 public:
  static constexpr size_t kPortalsMax = 1000;

  // `spilling` returns the policy for rows that are pulled ahead.
  explicit Portals(std::function<SpillPolicy()> spilling) : spilling_(std::move(spilling)) {}

  // Fails with 42P03 if the name is taken, and with 53000. The unnamed portal is replaced.
  sql::SqlResult<Portal*> Add(const std::string& name, Portal portal);
  // Returns null if there is none.
  Portal* Find(std::string_view name);
  // Does the same, but fails with 34000.
  sql::SqlResult<Portal*> FindCursor(std::string_view name);
  // Also fails with 55000 unless the cursor can be run. The result has a plan.
  sql::SqlResult<Portal*> FindForFetch(std::string_view name);

  // Drops the portal, if there is one. Fails with 24000 if it is active or pinned.
  sql::SqlStatus Drop(std::string_view name);
  // Drops all but the active ones, as CLOSE ALL does. Fails with 24000 at one that is pinned.
  sql::SqlStatus DropAll();
  // Drops those that do not outlive a transaction. Called when the session is idle again, for the
  // portal that ended the transaction and those that were bound without one.
  void DropOfTransaction();

  // Calls `work`, which returns a SqlStatus, while the portal is active. An error makes it a failed
  // portal. Fails with 55000 unless it is ready.
  template <typename Work>
  static sql::SqlStatus Run(Portal* portal, const Work& work) {
    if (portal->state != Portal::State::kReady) return CannotRun(*portal);
    portal->state = Portal::State::kActive;
    sql::SqlStatus status = work();
    portal->state = Portal::State::kReady;
    if (!status.ok()) MarkFailed(portal);
    return status;
  }
  // Runs FETCH or MOVE, and returns the number of rows given to `sink`.
  static sql::SqlResult<int64_t> Fetch(Portal* cursor, parser::FetchDirection direction,
                                       int64_t count, const CursorPosition::Sink& sink);

  // Has the portals that are still streaming take the rest of their rows. Called before another
  // statement runs, which they must not see.
  sql::SqlStatus KeepStreaming();
  // Ends all executions, as they read through the transaction that is about to end. Requires that
  // none of them is on the stack.
  void StopRuns();
  // Fails the portals that are newer than the last of that many savepoints, after an error.
  void FailUndone(size_t savepoints);

  // Returns whether a cursor WITH HOLD exists beyond the open transaction, or would if that
  // committed.
  bool HasHeld(bool committing) const;
  // Returns the rows of pg_cursors.
  std::vector<catalog::CursorRow> Rows() const;

  bool needs_loop_lock() const override { return false; }
  void AfterTransaction(bool committed) override;
  void OnRelease(size_t savepoint) override;
  void OnRollbackTo(size_t savepoint) override;

 private:
  static sql::SqlStatus CannotRun(const Portal& portal);
  static void MarkFailed(Portal* portal);
  // Calls Drop() for those that match and are not active, and returns its first error.
  template <typename Predicate>
  sql::SqlStatus DropEach(const Predicate& matches);

  const std::function<SpillPolicy()> spilling_;
  // A portal never moves: its execution borrows its parameters.
  std::map<std::string, Portal, std::less<>> portals_;
};

}  // namespace borealis::session
