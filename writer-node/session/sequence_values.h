// Implements nextval() and its relatives for a session. docs/design/sequences.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "writer-node/session/client_identity.h"
#include "writer-node/session/running_statement.h"
#include "writer-node/session/sequence_cache.h"
#include "writer-node/session/statement_runner.h"

namespace borealis::session {

// Checks privileges, draws values, and remembers the last ones. Sequences are given by OID. Used by
// the session's fiber; the SQL functions take the loop lock themselves.
class SequenceValues {
 public:
  // What currval() and lastval() return. It does not follow transactions.
  struct Drawn {
    std::map<uint32_t, int64_t> values;  // by sequence
    std::optional<uint32_t> last_sequence;
  };

  // Borrows all of them.
  SequenceValues(StatementRunner* runner, const Services* services, const ClientIdentity* client,
                 TransactionBlock* block, const RunningStatement* statement)
      : runner_(*runner),
        services_(*services),
        client_(*client),
        block_(*block),
        statement_(*statement),
        cache_(services->catalog, &services->loop->clock()) {}

  // These are the functions of sql::SessionContext.
  sql::SqlResult<int64_t> NextVal(uint32_t oid);
  sql::SqlResult<int64_t> CurrVal(uint32_t oid);
  sql::SqlResult<int64_t> LastVal();
  sql::SqlStatus SetVal(uint32_t oid, int64_t value, bool is_called);
  sql::SqlResult<std::pair<int64_t, bool>> SequenceState(uint32_t oid);

  // Lets the statement draw the values of the identity columns of the tables that the plan writes.
  // Requires that the plan's privileges were checked.
  void NoteWrittenTables(const planner::Plan& plan);
  // ForgetWrittenTables() takes back what a nested statement has noted since the mark.
  size_t MarkWrittenTables() const { return written_tables_.size(); }
  void ForgetWrittenTables(size_t mark) { written_tables_.resize(mark); }

  void EndStatement();
  // Runs DISCARD SEQUENCES.
  void Discard();
  // For a session that moves to another writer.
  Drawn& drawn() { return drawn_; }

 private:
  // Fails with 42501 unless the current role has one of the privileges.
  sql::SqlResult<catalog::SequencePtr> SequenceByOid(uint32_t oid, uint32_t privileges);
  sql::SqlStatus WithSequence(const std::string& name, const std::function<Status()>& use);

  StatementRunner& runner_;
  const Services& services_;
  const ClientIdentity& client_;
  TransactionBlock& block_;
  const RunningStatement& statement_;
  SequenceCache cache_;
  Drawn drawn_;
  std::vector<catalog::Oid> written_tables_;
};

}  // namespace borealis::session
