// The audit log of one session, by pgaudit's settings. docs/operations/audit-log.md.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "writer-node/session/audit/audit_class.h"
#include "writer-node/session/audit/audit_objects.h"
#include "writer-node/session/audit/audit_trail.h"
#include "writer-node/session/session_parts.h"

namespace borealis::session {

// Owned by the session, and used by its fiber. Each call comes before the work that it describes,
// for the client's own statements and for those of routines alike.
class AuditLog {
 public:
  explicit AuditLog(const SessionParts* session) : session_(*session) {}

  // Starts a statement of the client, and applies log_statement to it. Has no effect for a portal
  // that only goes on.
  void BeginClientStatement(const Portal& portal);
  // Logs a query or a change of rows, whose privileges have been checked. `start` is empty for
  // its first plan, and is passed again with each further one.
  void LogPlan(const Portal& portal, const planner::Plan& plan,
               const catalog::CatalogSnapshot& catalog, std::optional<size_t>* start);
  // Does the same for COPY.
  void LogCopy(const Query& query, const planner::Plan& plan,
               const catalog::CatalogSnapshot& catalog, std::optional<size_t>* start);
  // Does the same for a plan that a built-in function runs, which has no text of a user.
  void LogInnerPlan(const planner::Plan& plan, const catalog::CatalogSnapshot& catalog);
  // Logs any other statement, whether or not it is going to be permitted.
  void LogUtility(const Portal& portal);
  // Logs the call of a user's function or procedure. May be called without the loop lock.
  void LogCall(const catalog::RoutineDescriptor& routine);

  // Returns whether the client's statement may set a password, if anything of it may be logged.
  bool hides_constants() const { return hides_constants_; }

  // Work that is undone and run again goes back to its position, and is not logged twice.
  size_t position() const { return trail_.position(); }
  void Rewind(size_t position) { trail_.Rewind(position); }

 private:
  struct Entry {
    std::string_view type;  // "SESSION" or "OBJECT"
    AuditClass audit_class = AuditClass::kMisc;
    std::string command;
    AuditObject object = {};
  };

  // Returns the classes of pgaudit.log.
  AuditClasses Selected();
  bool Enabled();
  void StartOrRestart(std::optional<size_t>* start);
  std::vector<Entry> EntriesOfPlan(const planner::Plan& plan,
                                   const catalog::CatalogSnapshot& catalog,
                                   std::string_view command);
  // Writes the entries of one statement. `portal` has its parameters, and may be null.
  void Write(const std::vector<Entry>& entries, std::string_view text, const Portal* portal);
  void SendToClient(const Entry& entry, const AuditTrail::Numbers& numbers, std::string_view text,
                    std::string_view parameters);

  const SessionParts& session_;
  AuditTrail trail_;
  std::string selected_text_ = "none";  // what `selected_` was read from
  AuditClasses selected_;
  // The client's statement may set a password, which could then turn up in any nested one.
  bool hides_constants_ = false;
};

}  // namespace borealis::session
