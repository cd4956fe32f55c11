// The commands of borealis-backup that end by themselves.
#pragma once

#include "backup/jobs/source.h"
#include "backup/main/flags.h"
#include "backup/main/reports.h"

namespace borealis::backup {

// What a command works with. Everything is borrowed; flags.cc makes sure that what the command
// needs is there, and the rest may be null.
struct CommandContext {
  const Flags& flags;
  ObjectStore* store = nullptr;
  Source* source = nullptr;
  Progress* progress = nullptr;
};

// Runs flags.command and returns its report.
Result<Json> RunCommand(const CommandContext& context);

}  // namespace borealis::backup
