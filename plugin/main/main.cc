// kubectl-borealis: the kubectl plugin (docs/operations/plugin.md).
#include <string>
#include <string_view>
#include <vector>

#include "common/env/process.h"
#include "plugin/commands/commands.h"

int main(int argc, char** argv) {
  borealis::env::PrepareProcess();
  if (argc < 1) return 1;
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (std::string_view(argv[0]).ends_with("kubectl_complete-borealis")) {
    borealis::plugin::PrintCompletions(words);
    return 0;
  }
  return borealis::plugin::RunCommandLine(words);
}
