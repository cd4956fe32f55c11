// Declares what a session tells others about its queries.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "writer-node/session/client_identity.h"
#include "writer-node/session/running_statement.h"
#include "writer-node/session/statement_runner.h"

namespace borealis::session {

// Feeds pg_stat_activity, pg_stat_statements, borealis.conflicts and the log of slow statements.
// Changed by the session's fiber, and read by any.
class QueryActivity {
 public:
  // Borrows all of them.
  QueryActivity(SessionManager* manager, const ClientIdentity* client, const Settings* settings,
                const RunningStatement* statement)
      : manager_(*manager), client_(*client), settings_(*settings), statement_(*statement) {}

  // Notes the text that the client has sent or referred to.
  void NoteQuery(std::string_view text);
  // Notes that this query changes or locks rows.
  void NoteChange() { last_change_ = last_query_; }
  // Return the beginning of those texts.
  const std::string& last_query() const { return last_query_; }
  const std::string& last_change() const { return last_change_; }
  std::optional<int64_t> last_query_id() const { return last_query_id_; }

  // Counts a statement that has completed. `literal_text` is Portal::literal_text.
  void CountStatement(Query& query, std::string_view literal_text, catalog::Oid role,
                      const Outcome& outcome);
  // Logs the statement that began last, if it was slow. `step` names the protocol's message. An
  // empty text stands for last_query().
  void LogIfSlow(std::string_view step, const sql::SqlStatus& status, std::string_view text = {});

 private:
  SessionManager& manager_;
  const ClientIdentity& client_;
  const Settings& settings_;
  const RunningStatement& statement_;
  std::string last_query_;
  std::string last_change_;
  std::optional<int64_t> last_query_id_;
};

}  // namespace borealis::session
