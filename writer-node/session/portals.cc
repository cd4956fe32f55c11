#include "writer-node/session/portals.h"

#include <algorithm>
#include <tuple>

#include "common/sql/sqlstate.h"

namespace borealis::session {
namespace {

sql::SqlStatus NoSuchCursor(std::string_view name) {
  return {sql::sqlstate::kInvalidCursorName, "cursor \"" + std::string(name) + "\" does not exist"};
}

sql::SqlStatus PullAhead(Portal* portal, const SpillPolicy& policy) {
  while (true) {
    sql::Row row;
    const sql::SqlResult<bool> more = portal->Pull(&row);
    if (!more.ok()) {
      // An error in a row's data (class 22) belongs to the FETCH that reaches that row.
      if (portal->hold || !more.sqlstate().starts_with("22")) return more.status();
      portal->failure = more.status();
    }
    if (!more.ok() || !*more) break;
    SQL_RETURN_IF_ERROR(portal->kept.Append(std::move(row), policy));
  }
  portal->FinishRun();
  return {};
}

}  // namespace

sql::SqlResult<bool> Portal::NextRow(sql::Row* row) {
  if (kept.HasNext()) {
    SQL_ASSIGN_OR_RETURN(const sql::Row* const next, kept.Next());
    *row = *next;
    return true;
  }
  SQL_RETURN_IF_ERROR(failure);
  if (run == nullptr) return false;
  SQL_ASSIGN_OR_RETURN(const bool more, Pull(row));
  if (!more && cursor) FinishRun();
  return more;
}

void Portal::FinishRun() {
  run.reset();
  if (watch == nullptr) return;
  const std::unique_ptr<WatchedExecution> finished = std::move(watch);
  std::string_view text = literal_text.empty() ? query->own_text : literal_text;
  if (text.empty()) text = query->text;
  if (failure.ok()) finished->Finish(*plan, text);
}

Portal Portal::Inner() const {
  Portal inner;
  inner.query = query->inner;
  if (inner.query != nullptr) inner.query->own_text = query->own_text;
  inner.param_types = param_types;
  inner.params = params;
  return inner;
}

sql::SqlResult<Portal*> Portals::Add(const std::string& name, Portal portal) {
  if (name.empty()) SQL_RETURN_IF_ERROR(Drop(name));
  if (portals_.contains(name)) {
    return sql::SqlStatus(sql::sqlstate::kDuplicateCursor,
                          "cursor \"" + name + "\" already exists");
  }
  if (portals_.size() >= kPortalsMax) {
    return sql::SqlStatus(sql::sqlstate::kInsufficientResources, "too many portals");
  }
  auto& [key, added] = *portals_.emplace(name, std::move(portal)).first;
  added.name = key;
  return &added;
}

Portal* Portals::Find(std::string_view name) {
  const auto found = portals_.find(name);
  return found == portals_.end() ? nullptr : &found->second;
}

sql::SqlResult<Portal*> Portals::FindCursor(std::string_view name) {
  Portal* const cursor = Find(name);
  if (cursor == nullptr) return NoSuchCursor(name);
  return cursor;
}

sql::SqlResult<Portal*> Portals::FindForFetch(std::string_view name) {
  SQL_ASSIGN_OR_RETURN(Portal* const cursor, FindCursor(name));
  if (cursor->state != Portal::State::kReady) return CannotRun(*cursor);
  if (cursor->plan == nullptr) return NoSuchCursor(name);
  return cursor;
}

// This is the only place where a portal is destroyed.
sql::SqlStatus Portals::Drop(std::string_view name) {
  const auto found = portals_.find(name);
  if (found == portals_.end()) return {};
  const Portal& portal = found->second;
  if (portal.pinned || portal.state == Portal::State::kActive) {
    return {sql::sqlstate::kInvalidCursorState, std::string("cannot drop ") +
                                                    (portal.pinned ? "pinned" : "active") +
                                                    " portal \"" + found->first + "\""};
  }
  portals_.erase(found);
  return {};
}

template <typename Predicate>
sql::SqlStatus Portals::DropEach(const Predicate& matches) {
  sql::SqlStatus first;
  for (auto next = portals_.begin(); next != portals_.end();) {
    const Portal& portal = (next++)->second;
    if (portal.state == Portal::State::kActive || !matches(portal)) continue;
    sql::SqlStatus status = Drop(portal.name);
    if (first.ok()) first = std::move(status);
  }
  return first;
}

sql::SqlStatus Portals::DropAll() {
  return DropEach([](const Portal&) { return true; });
}

// Drop() refuses the cursor of a FOR loop, which is how that outlives COMMIT in a procedure.
void Portals::DropOfTransaction() {
  std::ignore = DropEach([](const Portal& portal) { return !portal.committed; });
}

sql::SqlStatus Portals::CannotRun(const Portal& portal) {
  return {sql::sqlstate::kObjectNotInPrerequisiteState,
          "portal \"" + std::string(portal.name) + "\" cannot be run"};
}

void Portals::MarkFailed(Portal* portal) {
  portal->state = Portal::State::kFailed;
  portal->run.reset();
  portal->kept.Clear();
}

sql::SqlResult<int64_t> Portals::Fetch(Portal* cursor, parser::FetchDirection direction,
                                       int64_t count, const CursorPosition::Sink& sink) {
  const auto source = [cursor](sql::Row* row) { return cursor->NextRow(row); };
  int64_t fetched = 0;
  const auto fetch = [&]() -> sql::SqlStatus {
    SQL_ASSIGN_OR_RETURN(fetched, cursor->position.Fetch(direction, count, source, sink));
    return {};
  };
  SQL_RETURN_IF_ERROR(Run(cursor, fetch));
  return fetched;
}

// The loop's iterator stays valid although functions may drop portals meanwhile: it points at the
// one that is active.
sql::SqlStatus Portals::KeepStreaming() {
  for (auto& entry : portals_) {
    Portal* const portal = &entry.second;
    if (portal->run == nullptr || portal->done || portal->state != Portal::State::kReady) continue;
    SQL_RETURN_IF_ERROR(Run(portal, [&] { return PullAhead(portal, spilling_()); }));
  }
  return {};
}

void Portals::StopRuns() {
  for (auto& [name, portal] : portals_) {
    if (portal.hold) continue;
    portal.run.reset();
    portal.done = portal.done || portal.started;
  }
}

void Portals::FailUndone(size_t savepoints) {
  for (auto& [name, portal] : portals_) {
    const bool undone = !portal.committed && portal.savepoints >= savepoints;
    if (undone && portal.state == Portal::State::kReady) MarkFailed(&portal);
  }
}

bool Portals::HasHeld(bool committing) const {
  return std::ranges::any_of(portals_, [committing](const auto& entry) {
    return entry.second.committed || (committing && (entry.second.hold || entry.second.pinned));
  });
}

std::vector<catalog::CursorRow> Portals::Rows() const {
  std::vector<catalog::CursorRow> rows;
  for (const auto& [name, portal] : portals_) {
    if (name.empty()) continue;
    const bool binary = portal.cursor && !portal.formats.empty();
    rows.push_back({name, std::string(std::string_view(portal.query->text)), portal.hold, binary,
                    portal.position.scrollable(), portal.created});
  }
  return rows;
}

void Portals::AfterTransaction(bool committed) {
  for (auto& [name, portal] : portals_) {
    if (committed && portal.hold && portal.state != Portal::State::kFailed) portal.committed = true;
  }
  DropOfTransaction();
}

// Their fate is that of the savepoint before it from here on.
void Portals::OnRelease(size_t savepoint) {
  for (auto& [name, portal] : portals_) portal.savepoints = std::min(portal.savepoints, savepoint);
}

void Portals::OnRollbackTo(size_t savepoint) {
  std::ignore = DropEach([savepoint](const Portal& portal) {
    return !portal.committed && portal.savepoints > savepoint;
  });
}

}  // namespace borealis::session
