// Logs the plans of slow statements, as PostgreSQL's module auto_explain does.
// docs/applications/query-plans.md lists the settings.
#pragma once

#include <memory>
#include <string_view>

#include "common/env/clock.h"
#include "writer-node/planner/explain.h"

namespace borealis::session {

struct SessionParts;

// Measures one execution. Borrows the session, and is used in its fiber.
class WatchedExecution {
 public:
  // Reads the settings, which hold for the whole execution.
  WatchedExecution(const SessionParts* session, bool client_may_see);

  // Returns what the execution must fill; null without auto_explain.log_analyze.
  planner::Profile* profile() { return options_.analyze ? &profile_ : nullptr; }

  // Calls `work` and counts its time. A client's pause between two fetches is thus left out.
  template <typename Work>
  auto Timed(const Work& work) {
    const env::MonotonicTime began = Now();
    auto result = work();
    spent_ += Now() - began;
    return result;
  }

  // Logs the plan if the execution was slow. Requires that the execution has been destroyed.
  void Finish(const planner::Plan& plan, std::string_view query_text);

 private:
  env::MonotonicTime Now() const;
  void Log(const std::string& explained) const;
  void SendToClient(const std::string& explained) const;

  const SessionParts& session_;
  const bool client_may_see_;
  const env::Duration threshold_;
  parser::ExplainStmt options_;
  planner::Profile profile_;
  env::Duration spent_{};
};

// Decides which executions of a session are measured.
class AutoExplain {
 public:
  explicit AutoExplain(const SessionParts* session) : session_(*session) {}

  // Returns null if this execution is not to be logged. `nested`: a routine or trigger runs it.
  std::unique_ptr<WatchedExecution> Watch(bool nested);

 private:
  // Returns the same for all executions within one statement of the client.
  bool IsSampled();

  const SessionParts& session_;
  env::MonotonicTime sampled_statement_;  // when it began
  bool is_sampled_ = false;
};

}  // namespace borealis::session
