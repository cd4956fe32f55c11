// The leader's side of row and table locks: docs/design/row-and-table-locks.md.
//
// One Arbiter lives for one term of leadership and starts empty: writers declare what they hold.
// It is pure. Time is the sum of its ticks, so a leader that was stalled expels nobody for that.
// Not thread-safe.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/locks/queues.h"
#include "common/locks/span_finder.h"

namespace borealis::locks {

using Milliseconds = std::chrono::milliseconds;

// What the arbiter asks the state machine.
class LogView {
 public:
  virtual ~LogView() = default;
  virtual Version version() const = 0;
  virtual uint32_t level() const = 0;
  // Returns the writers that are not fenced, in ascending order.
  virtual std::vector<Incarnation> LiveWriters() const = 0;
  virtual bool HasCommitted(const TxnId& txn) const = 0;
  struct Change {
    Incarnation writer;  // both are none if the commit has left the certifier's window
    Version version;
  };
  // Returns the newest commit after `base` with an access that conflicts with the row lock.
  virtual std::optional<Change> ChangedBy(const LockItem& item, Version base) = 0;
  // Returns the sessions whose advisory locks this one waits for.
  virtual std::vector<Session> AdvisoryBlockers(const Session& session) const = 0;
  // Returns a kAdvisoryEntry for each advisory lock that is held or waited for.
  virtual std::vector<wire::LockMessage> AdvisoryLocks() const = 0;
};

class Arbiter {
 public:
  // How long a new leader waits for declarations, and others wait for a silent writer.
  static constexpr Milliseconds kSilenceMax{1000};

  // Borrows the view. SpanFinder::Find() explains `span_evidence`.
  explicit Arbiter(LogView* log, int span_evidence = 16)
      : log_(log), span_evidence_(span_evidence) {}

  void OnFrame(const wire::LockFrame& frame);
  // Releases the locks of a transaction that has just committed, if its writer has announced it.
  void OnCommitted(const TxnId& txn);
  void Tick(Milliseconds elapsed);
  // Returns the frames to send, each to the writer that it names.
  std::vector<wire::LockFrame> TakeFrames();

  size_t waiters() const { return requests_.size(); }
  uint64_t deadlocks() const { return deadlocks_; }
  uint64_t expulsions() const { return expulsions_; }

 private:
  // A wait that has lasted so long stays at the arbiter, because it may be part of a deadlock.
  static constexpr Milliseconds kShortWait{100};
  // A transaction with so many row locks may change further rows without one. The writer of a span
  // would not hear of those, so its tables have no spans.
  static constexpr size_t kBulkLocks = 1024;

  struct Writer {
    uint64_t epoch = 0;
    Milliseconds heard{};
    std::vector<wire::LockMessage> outbox = {};
    std::map<uint64_t, Owner> committing = {};  // by the transaction's sequence
  };
  struct Request {
    wire::LockMessage message;
    size_t next = 0;      // the items before it are granted
    bool queued = false;  // for the item `next`; else parked
    TableId parked_at = {};
    Milliseconds since{};
    Milliseconds check_at{};  // of the next deadlock check
    bool checked = false;
    uint64_t arrival = 0;
  };
  // A key of a span that the arbiter grants for the time being.
  struct Loan {
    bool granted = false;  // by the span's writer
    Milliseconds until{};
  };
  struct Table {
    // Row locks.
    bool rows_in_use = false;
    Incarnation delegate;
    bool recalled = false;
    Incarnation last_asker;
    Milliseconds asked_at{};
    Milliseconds delegable_at{};  // if nobody but last_asker asks until then
    Spans<DelegatedSpan> spans;   // empty while there is a delegate
    std::map<Bytes, Loan, std::less<>> loans;
    SpanFinder finder;
    // Table locks.
    bool marked = false;
    std::set<Incarnation> unreported;  // have not answered the mark
    // Requests that wait for the delegate, loans or reports, in the order of their arrival.
    std::vector<Owner> parked;
  };
  // A kList that waits for the writers' locks.
  struct Survey {
    Incarnation asker;
    uint64_t request = 0;
    std::set<Incarnation> missing;
    bool lists = true;
  };

  // arbiter.cc: writers and messages
  void Send(Incarnation to, wire::LockMessage message);
  void Broadcast(wire::LockMessageType type, TableId table);
  void OnMessage(Incarnation from, const wire::LockMessage& message);
  void Declare(const Owner& owner, const wire::LockMessage& message);
  void Welcome(Incarnation writer);
  void OpenIfAllDeclared();
  void Forget(Incarnation writer);
  void ExpelSilentWriters();
  void TidyTables();
  // arbiter_requests.cc
  void Acquire(const Owner& owner, const wire::LockMessage& message);
  void NoteAsker(Incarnation writer, const std::vector<LockItem>& rows);
  // Returns whether the item cannot be granted yet, and asks the writers for what it needs.
  bool NeedsWriters(Incarnation asker, const LockItem& item);
  void ParkOrAdvance(const Owner& owner);
  void Advance(const Owner& owner);
  void Answer(const Owner& owner, wire::LockMessage answer);
  wire::LockMessage Grant(const wire::LockMessage& request);
  wire::LockMessage Refusal(const Owner& owner, const LockItem& item) const;
  void Cancel(const Owner& owner);
  void Unpark(Table* table);
  void Serve();
  void Delegate(TableId id, Table* table);
  // arbiter_spans.cc
  // Returns the writer that grants the row's locks; none if the arbiter does, or has asked to.
  Incarnation GrantorOf(ByteView key) const;
  bool NeedsLoan(Incarnation asker, const LockItem& item, Table* table);
  void OnSpanMessage(Incarnation from, const wire::LockMessage& message, Table* table);
  static Spans<DelegatedSpan>::iterator EndSpan(Table* table, Spans<DelegatedSpan>::iterator span);
  void TickSpans();
  bool HasRangeLock(TableId id) const;
  void RecallSpans(TableId id, Table* table);
  void KeepLoansFor(const wire::LockMessage& dropped);
  void DelegateSpans(TableId id, Table* table);
  void EndLoans(TableId id, Table* table);
  // arbiter_waits.cc
  std::vector<Session> BlockersOf(const Session& session, bool holders_only) const;
  void CheckDeadlocks();
  void CheckDeadlock(const Owner& owner);
  bool FailsMutualUpgrade(const Owner& owner);
  void FailDeadlock(const Owner& owner, const std::vector<Session>& cycle);
  bool HasUncheckedWait(const Session& session) const;
  void ReorderQueues(const std::vector<Session>& cycle);
  void StartSurvey(Incarnation asker, const wire::LockMessage& request);
  void SendEntries(const Survey& survey);
  void FinishSurveys();

  LogView* const log_;
  const int span_evidence_;
  bool sampling_ = false;  // for spans
  Milliseconds now_{};
  bool open_ = false;  // writers have had their time to declare
  std::map<Incarnation, Writer> writers_;
  std::vector<wire::LockFrame> refusals_;
  Queues queues_;
  std::map<Owner, Request> requests_;
  std::map<TableId, Table> tables_;
  std::map<uint64_t, Survey> surveys_;
  uint64_t counter_ = 0;  // numbers requests and surveys
  uint64_t deadlocks_ = 0;
  uint64_t expulsions_ = 0;
};

}  // namespace borealis::locks
