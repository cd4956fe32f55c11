// The help texts and shell completion, both made from the table of commands.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "plugin/cli/command.h"

namespace borealis::plugin {

std::string ProgramHelp(const std::vector<Command>& commands);
std::string CommandHelp(const Command& command);

// Returns the names that fit a placeholder such as "CLUSTER". The invocation holds the global flags
// that were typed so far.
using NameSource = std::function<std::vector<std::string>(const std::string&, Invocation&)>;

// Returns what kubectl expects from kubectl_complete-borealis: the completions of the last of
// `words`, one a line, and then a directive of Cobra's.
std::string Complete(const std::vector<Command>& commands, std::vector<std::string> words,
                     const NameSource& names);

}  // namespace borealis::plugin
