// Lists the objects that make up a session.
#pragma once

#include "writer-node/session/client_identity.h"
#include "writer-node/session/client_output.h"
#include "writer-node/session/current_role.h"
#include "writer-node/session/portals.h"
#include "writer-node/session/prepared_statements.h"
#include "writer-node/session/query_activity.h"
#include "writer-node/session/running_statement.h"
#include "writer-node/session/sequence_values.h"
#include "writer-node/session/statement_runner.h"

namespace borealis::session {

// Given to the code that connects them with the client: the login, utility statements and SQL
// functions. The parts themselves get only what they use. All are borrowed from the session.
struct SessionParts {
  StatementRunner& runner;
  pgwire::Connection& connection;
  ClientIdentity& client;
  ClientOutput& output;
  Settings& settings;
  AdvisoryLocks& locks;
  TransactionBlock& block;
  Portals& portals;
  PreparedStatements& prepared;
  CurrentRole& role;
  RunningStatement& statement;
  QueryActivity& activity;
  SequenceValues& sequences;
};

}  // namespace borealis::session
