// The commands of kubectl-borealis (docs/operations/plugin.md).
#pragma once

#include <string>
#include <vector>

#include "plugin/cli/command.h"

namespace borealis::plugin {

Command CreateCommand();
Command RestoreCommand();
Command CloneCommand();
Command StatusCommand();
Command PsqlCommand();
Command ConnectCommand();
Command LogsCommand();
Command TopCommand();
Command ScaleCommand();
Command RestartCommand();
Command FailoverCommand();
Command BackupCommand();
Command DrillCommand();
Command CostCommand();
Command ReportCommand();
Command ConsoleCommand();

// Returns all of them, in the order of the help.
const std::vector<Command>& AllCommands();

// Runs a command line, without the program's name, and returns the exit code.
int RunCommandLine(const std::vector<std::string>& words);
// Prints the completions of the last word.
void PrintCompletions(const std::vector<std::string>& words);

}  // namespace borealis::plugin
