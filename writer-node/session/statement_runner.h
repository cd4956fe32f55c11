// Declares what a session's own parts may ask of it, beyond StatementContext.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/sql/io.h"
#include "writer-node/session/portals.h"
#include "writer-node/session/statement_context.h"

namespace borealis::session {

class CodeSession;
class Notifications;
class PooledSession;
class ReplicationSession;

// What became of one statement.
struct Outcome {
  std::string tag;         // for CommandComplete
  bool suspended = false;  // the row limit was reached
  bool empty = false;      // an empty query
};

// Implemented by the session and valid for its life. Used only in the session's fiber.
class StatementRunner : public StatementContext {
 public:
  // ---- the catalog as a statement may see it
  // Returns the newest that this writer has: good for a plan that is checked once the snapshot is
  // there.
  virtual catalog::SnapshotPtr LatestCatalog() = 0;
  // Returns the catalog of the running statement, which look-ups by OID use.
  virtual catalog::SnapshotPtr StatementCatalog() = 0;
  // Returns the catalog at the statement's snapshot, which it takes if need be.
  virtual catalog::SnapshotPtr LookupCatalog() = 0;
  // Returns one that is newer than everything acknowledged before, even within a transaction.
  virtual sql::SqlResult<catalog::SnapshotPtr> StrongCatalog() = 0;
  // Returns what names mean for the current role and search path; valid until the next call.
  virtual const PlanScope& ScopeFor(const catalog::CatalogSnapshot& snapshot) = 0;

  // ---- planning and running
  // Plans with the newest catalog, and again with a fresh one before an error is believed.
  // `param_types`: as PlanWithTypes() takes them; null while they are to be inferred.
  virtual sql::SqlResult<planner::PlanRef> PlanForDescribe(
      QueryPtr* query, const std::vector<uint32_t>* param_types) = 0;
  // Plans and starts the portal's statement, unless it has started.
  virtual sql::SqlStatus StartPlanned(Portal* portal, bool auto_commit) = 0;
  // Does the same, and gives up to `limit` rows (0: all) to the sink, or else to the client.
  virtual sql::SqlStatus RunPlanned(Portal* portal, int64_t limit, bool auto_commit,
                                    Outcome* outcome, const RowSink& sink) = 0;
  virtual sql::SqlStatus RunCopy(const parser::CopyStmt& stmt, const Query& query,
                                 Outcome* outcome) = 0;
  virtual SpillPolicy Spilling() const = 0;
  virtual sql::IoContext Io() = 0;

  // ---- the parts that call back into the session
  virtual CodeSession& code() = 0;
  // Returns null unless the client is connected through a proxy.
  virtual PooledSession* pooled_session() = 0;
  // These make the object at the first call.
  virtual Notifications& notifications() = 0;
  virtual ReplicationSession& replication() = 0;
};

}  // namespace borealis::session
