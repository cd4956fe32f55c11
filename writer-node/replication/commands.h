// Parses the commands of PostgreSQL 15's streaming replication protocol. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/sql/error.h"
#include "common/sql/replication.h"
#include "common/wire/feed.h"

namespace borealis::replication {

struct Command {
  enum class Kind : uint8_t { kNone, kIdentifySystem, kCreateSlot, kDropSlot, kStart };
  enum class Snapshot : uint8_t { kExport, kUse, kNothing };

  Kind kind = Kind::kNone;
  sql::SlotRequest slot = {};  // only kCreateSlot sets more than the name
  Snapshot snapshot = Snapshot::kExport;
  bool wait = false;  // of kDropSlot
  wire::Lsn start = {};
  sql::PluginOptions options = {};
};

// Returns Kind::kNone for text that does not begin with a command's key word: that is SQL. Fails
// with 42601, and with 0A000 for the commands of physical replication.
sql::SqlResult<Command> ParseCommand(std::string_view text);

// Returns "0/1A2B3C".
std::string LsnText(wire::Lsn lsn);

}  // namespace borealis::replication
