// Which writers the arbiter knows, and what their messages do.
#include "common/locks/arbiter.h"

#include <algorithm>
#include <utility>

#include "common/base/mutant.h"

namespace borealis::locks {

using Type = wire::LockMessageType;

void Arbiter::Send(Incarnation to, wire::LockMessage message) {
  const auto writer = writers_.find(to);
  if (writer != writers_.end()) writer->second.outbox.push_back(std::move(message));
}

void Arbiter::Broadcast(Type type, TableId table) {
  for (auto& [id, writer] : writers_) writer.outbox.push_back({.type = type, .table = table});
}

std::vector<wire::LockFrame> Arbiter::TakeFrames() {
  std::vector<wire::LockFrame> frames = std::exchange(refusals_, {});
  for (auto& [id, writer] : writers_) {
    if (writer.outbox.empty()) continue;
    // Before all have declared, a writer may lack a mark: its weak locks must not count from here.
    const Version version = open_ ? log_->version() : Version();
    frames.push_back({id, writer.epoch, version, {}, std::exchange(writer.outbox, {})});
  }
  return frames;
}

void Arbiter::OnFrame(const wire::LockFrame& frame) {
  const Incarnation from = frame.incarnation;
  const bool hello = !frame.messages.empty() && frame.messages[0].type == Type::kHello;
  auto writer = writers_.find(from);
  // A frame of an earlier epoch came over a connection that has been replaced.
  if (writer != writers_.end() && frame.epoch < writer->second.epoch) return;
  if (hello && std::ranges::binary_search(log_->LiveWriters(), from)) {
    Forget(from);
    writer = writers_.emplace(from, Writer{.epoch = frame.epoch}).first;
  }
  if (writer == writers_.end() || writer->second.epoch != frame.epoch) {
    refusals_.push_back({from, frame.epoch, {}, {}, {{.type = Type::kRefuse}}});
    return;
  }
  writer->second.heard = now_;
  for (const wire::LockMessage& message : frame.messages) {
    OnMessage(from, message);
    // What Forget() has released must not be granted before it is declared again.
    if (!hello) Serve();
  }
  if (!hello) return;
  if (open_) Welcome(from);
  OpenIfAllDeclared();
  for (auto& [id, table] : tables_) Unpark(&table);
  Serve();
}

// The next holder gets its grant together with this one's verdict, instead of a round trip later.
void Arbiter::OnCommitted(const TxnId& txn) {
  const auto writer = writers_.find(txn.incarnation);
  if (writer == writers_.end()) return;
  const auto committed = writer->second.committing.extract(txn.sequence);
  if (committed.empty()) return;
  Cancel(committed.mapped());
  queues_.ReleaseAll(committed.mapped());
  Serve();
}

void Arbiter::OnMessage(Incarnation from, const wire::LockMessage& message) {
  const Owner owner{{from, message.session}, message.owner};
  const auto table = tables_.find(message.table);
  if (message.type == Type::kDeclare) {
    Declare(owner, message);
  } else if (message.type == Type::kAcquire && open_) {
    Acquire(owner, message);
  } else if (message.type == Type::kCancel) {
    Cancel(owner);
  } else if (message.type == Type::kRelease) {
    for (const LockItem& item : message.items) queues_.Release(owner, item);
  } else if (message.type == Type::kReleaseAll) {
    Cancel(owner);
    queues_.ReleaseAll(owner);
    writers_.at(from).committing.erase(message.request);
  } else if (message.type == Type::kCommitting) {
    writers_.at(from).committing.emplace(message.request, owner);
    if (log_->HasCommitted({from, message.request})) OnCommitted({from, message.request});
  } else if (message.type == Type::kReturn && table != tables_.end() &&
             table->second.delegate == from) {
    table->second.delegate = {};
    table->second.recalled = false;
    table->second.delegable_at = now_ + kSilenceMax;
    Unpark(&table->second);
  } else if (message.type == Type::kReported && table != tables_.end()) {
    table->second.unreported.erase(from);
    Unpark(&table->second);
  } else if (message.type >= Type::kReturnSpan && table != tables_.end()) {
    OnSpanMessage(from, message, &table->second);
  } else if (message.type == Type::kPing) {
    Send(from, {.type = Type::kPong, .request = log_->level()});
  } else if (message.type == Type::kList) {
    StartSurvey(from, message);
  } else if (message.type == Type::kSurveyed && surveys_.contains(message.request)) {
    surveys_.at(message.request).missing.erase(from);
  }
}

// A declaration that comes too late may conflict with what was granted meanwhile. Both then hold
// the lock. Certification decides between holders of a row; of a table lock the latecomer is told.
void Arbiter::Declare(const Owner& owner, const wire::LockMessage& message) {
  bool lost = false;
  for (const LockItem& item : message.items) {
    if (!wire::IsRowLock(item.kind) && !queues_.Covers(owner, item.key, item.kind)) {
      lost |= queues_.HasConflict(owner.session, item.key, item.kind);
    }
    const bool delegated =
        wire::IsRowLock(item.kind) && GrantorOf(item.key) == owner.session.incarnation;
    // Unless the key is being handed over, the declaration has crossed the delegation.
    if (delegated && !message.table) continue;
    queues_.Hold(owner, item);
    if (!delegated) NeedsWriters(owner.session.incarnation, item);
  }
  if (lost) Send(owner.session.incarnation, {.type = Type::kLost, .owner = owner.number});
}

void Arbiter::Welcome(Incarnation writer) {
  Send(writer, {.type = Type::kWelcome, .request = log_->level()});
  for (auto& [id, table] : tables_) {
    if (table.rows_in_use) Send(writer, {.type = Type::kRowsInUse, .table = id});
    if (!table.marked) continue;
    table.unreported.insert(writer);
    Send(writer, {.type = Type::kMark, .table = id});
  }
}

void Arbiter::OpenIfAllDeclared() {
  if (open_) return;
  const bool all = std::ranges::all_of(log_->LiveWriters(),
                                       [&](Incarnation id) { return writers_.contains(id); });
  if (!all && now_ < kSilenceMax && !MutantIs(Mutant::kLocksGrantedBeforeDeclared)) return;
  open_ = true;
  for (const auto& [id, writer] : writers_) Welcome(id);
}

void Arbiter::Forget(Incarnation writer) {
  std::vector<Owner> owners = queues_.OwnersOf(writer);
  for (const auto& [owner, request] : requests_) {
    if (owner.session.incarnation == writer) owners.push_back(owner);
  }
  for (const Owner& owner : owners) {
    Cancel(owner);
    queues_.ReleaseAll(owner);
  }
  for (auto& [id, table] : tables_) {
    table.unreported.erase(writer);
    for (auto span = table.spans.begin(); span != table.spans.end();) {
      span = span->second.writer == writer ? EndSpan(&table, span) : std::next(span);
    }
    if (table.delegate != writer) continue;
    table.delegate = {};
    table.recalled = false;
  }
  std::erase_if(surveys_, [&](const auto& survey) { return survey.second.asker == writer; });
  for (auto& [id, survey] : surveys_) survey.missing.erase(writer);
  writers_.erase(writer);
}

// A silent writer keeps its locks for as long as nobody waits.
void Arbiter::ExpelSilentWriters() {
  const std::vector<Incarnation> live = log_->LiveWriters();
  const bool needed = !requests_.empty() || !surveys_.empty();
  std::vector<Incarnation> gone;
  for (const auto& [id, writer] : writers_) {
    const bool silent = needed && now_ - writer.heard > kSilenceMax;
    expulsions_ += silent ? 1 : 0;
    if (silent || !std::ranges::binary_search(live, id)) gone.push_back(id);
  }
  if (gone.empty()) return;
  for (const Incarnation id : gone) Forget(id);
  for (auto& [id, table] : tables_) Unpark(&table);
}

void Arbiter::TidyTables() {
  constexpr Milliseconds kIdleMax{60'000};
  for (auto it = tables_.begin(); it != tables_.end();) {
    auto& [id, table] = *it;
    const bool quiet = table.parked.empty() && table.unreported.empty();
    if (table.marked && quiet && !queues_.HasStrongLock(id)) {
      table.marked = false;
      Broadcast(Type::kUnmark, id);
    }
    const bool delegated = table.delegate || !table.spans.empty();
    if (table.rows_in_use && quiet && !delegated && now_ - table.asked_at > kIdleMax) {
      table.asked_at = now_;
      table.rows_in_use = false;
      queues_.VisitRows(wire::TableLockKey(id), [&in_use = table.rows_in_use](auto&&...) {
        in_use = true;
        return false;
      });
      if (!table.rows_in_use) Broadcast(Type::kRowsUnused, id);
    }
    it = quiet && !table.marked && !table.rows_in_use ? tables_.erase(it) : std::next(it);
  }
}

void Arbiter::Tick(Milliseconds elapsed) {
  now_ += elapsed;
  OpenIfAllDeclared();
  if (!open_) return;
  ExpelSilentWriters();
  Serve();
  CheckDeadlocks();
  TickSpans();
  TidyTables();
}

}  // namespace borealis::locks
