// Declares what turns a session's results into messages for its client.
#pragma once

#include <string>
#include <vector>

#include "common/obs/log.h"
#include "common/sql/io.h"
#include "writer-node/pgwire/connection.h"
#include "writer-node/session/portals.h"
#include "writer-node/session/settings.h"

namespace borealis::session {

// Adds messages in the client's encoding to the connection's output, and knows whether the
// connection can go on. Used by the session's fiber.
class ClientOutput {
 public:
  // Borrows all of them.
  ClientOutput(pgwire::Connection* connection, Settings* settings, const obs::Logger* logger)
      : connection_(*connection), settings_(*settings), logger_(*logger) {}

  // Sends a row with the portal's columns. Fails with 08006 if the client is gone.
  sql::SqlStatus SendRow(const Portal& portal, const std::vector<pgwire::Format>& formats,
                         const sql::Row& row, const sql::IoContext& io);
  // Describes the first `visible` columns.
  void SendRowDescription(const std::vector<planner::OutputColumn>& columns, size_t visible,
                          const std::vector<pgwire::Format>& formats);
  // Does the same for a plan of the query, which keeps the message for its next execution.
  void SendPlanDescription(Query* query, const planner::Plan& plan,
                           const std::vector<pgwire::Format>& formats);
  // Sends ParameterStatus for the settings that have changed.
  void ReportSettings();

  // These end the session.
  void SendFatal(std::string sqlstate, std::string message);
  void ProtocolError(const std::string& message);
  void Close() { closed_ = true; }
  // Returns whether the session has to end before it reads on.
  bool closed() const { return closed_; }

  // While rows are held, none leaves the writer, so all can still be taken back.
  void set_holds_rows(bool holds) { holds_rows_ = holds; }
  bool holds_rows() const { return holds_rows_; }

 private:
  pgwire::Connection& connection_;
  Settings& settings_;
  const obs::Logger& logger_;
  bool holds_rows_ = false;
  bool closed_ = false;
};

}  // namespace borealis::session
