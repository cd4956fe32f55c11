// The operator's SQL sessions on a cluster.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/sql_client/connection.h"
#include "operator/reconcile/context.h"
#include "operator/specs/statements.h"

namespace borealis::reconcile {

// Calls block. An error of the server is kInvalidArgument with its message, unless trying again may
// help: that is kUnavailable, like a cluster without a serving writer.
class SqlSession {
 public:
  // Logs in as specs::kOperatorRole, which the superuser creates first if need be.
  static Result<SqlSession> AsOperator(const Context& context, const api::Cluster& cluster,
                                       const std::string& database = "postgres");
  static Result<SqlSession> AsSuperuser(const Context& context, const api::Cluster& cluster,
                                        const std::string& database);

  Status Run(const std::string& statement);
  // Runs the statements in one transaction.
  Status RunAtomically(const specs::Statements& statements);
  // Returns the first value that a query with the parameter $1 finds, if any.
  Result<std::optional<std::string>> Value(const std::string& query, const std::string& parameter);
  Result<bool> HasRole(const std::string& name);
  Status SetPassword(const std::string& role, const std::string& password);

 private:
  explicit SqlSession(std::unique_ptr<sql_client::Connection> connection)
      : connection_(std::move(connection)) {}
  static Result<SqlSession> Open(const Context& context, const api::Cluster& cluster,
                                 sql_client::Credentials login);

  std::unique_ptr<sql_client::Connection> connection_;
};

// A connection Secret records which password was last set in which cluster. These compare with that
// record, and set the password and renew the record. No session is needed while it is current.
bool IsPasswordApplied(const api::Cluster& cluster, const Json& secret);
Status ApplyPassword(const Context& context, const api::Cluster& cluster, const Json& secret,
                     SqlSession& session);

}  // namespace borealis::reconcile
