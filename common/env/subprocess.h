// Runs another program and waits for it. For command line tools; servers start no processes.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"

namespace borealis::env {

struct SubprocessOptions {
  std::vector<std::string> command;  // no shell; the first word is looked up in PATH
  // Changes to this process's environment. A variable without a value is removed.
  std::map<std::string, std::optional<std::string>> environment = {};
  bool inherit_input = true;    // otherwise it reads /dev/null
  bool capture_output = false;  // at most 1 MiB; its standard error is always ours
  // Leaves Ctrl-C to the child: like system(3), this process ignores SIGINT and SIGQUIT meanwhile.
  bool foreground = false;
};

struct SubprocessResult {
  int exit_code = 0;  // 128 + the signal's number if one ended it
  std::string output = {};
};

// Fails with kNotFound if there is no such program.
Result<SubprocessResult> RunSubprocess(const SubprocessOptions& options);

}  // namespace borealis::env
