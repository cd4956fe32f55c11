// Declares how the functions of logical replication reach slots and the change feed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/sql/functions.h"

namespace borealis::sql {

// Convert between a position in the feed and a value of pg_lsn.
Datum LsnDatum(uint64_t lsn);
uint64_t LsnValue(const Datum& lsn);

// The options of an output plugin, by name. An option may come without a value.
using PluginOptions = std::vector<std::pair<std::string, std::optional<std::string>>>;

struct SlotRequest {
  std::string name;
  std::string plugin;
  bool temporary = false;
  bool two_phase = false;
};

struct ChangesRequest {
  std::string slot;
  // It stops after the transaction that reaches either; 0 is no limit.
  uint64_t up_to_lsn = 0;
  int64_t up_to_changes = 0;
  PluginOptions options = {};
  bool consume = false;
  bool as_text = false;
};

// SessionContext::Replication() returns one. Calls on slots fail with 42501 for a role without the
// REPLICATION attribute.
class ReplicationAccess {
 public:
  virtual ~ReplicationAccess() = default;

  // Returns a position after every commit that was acknowledged before the call.
  virtual SqlResult<uint64_t> CurrentLsn() = 0;
  // Returns the position at which the slot starts.
  virtual SqlResult<uint64_t> CreateSlot(const SlotRequest& request) = 0;
  virtual SqlStatus DropSlot(const std::string& name) = 0;
  // Returns the position that the slot has reached.
  virtual SqlResult<uint64_t> AdvanceSlot(const std::string& name, uint64_t lsn) = 0;
  // Returns (lsn, xid, data) for each message.
  virtual SqlResult<TableFunctionRowsPtr> Changes(const ChangesRequest& request) = 0;

  // Returns (relid, attrs, qual) for each table.
  virtual SqlResult<std::vector<Row>> PublicationTables(const std::string& publication) = 0;
  // Returns 0 if the table has none.
  virtual SqlResult<uint32_t> ReplicaIdentityIndex(uint32_t table) = 0;
};

}  // namespace borealis::sql
