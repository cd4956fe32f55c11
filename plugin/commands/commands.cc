#include "plugin/commands/commands.h"

#include "common/base/version.h"
#include "operator/specs/specs.h"
#include "plugin/cli/help.h"
#include "plugin/cli/terminal.h"
#include "toolkit/clusters/manifests.h"

namespace borealis::plugin {
namespace {

Status RunVersion(Invocation&) {
  Print(std::string("kubectl-borealis ") + kSoftwareVersion + "\n");
  return Status::Ok();
}

// Completion is silent about errors: a message would garble the shell's prompt.
std::vector<std::string> NamesFor(const std::string& placeholder, Invocation& invocation) {
  std::vector<std::string> names;
  if (placeholder == "FAULT") {
    for (const FaultPreset& preset : FaultPresets()) names.push_back(preset.name);
  }
  if (placeholder == "CONTEXT") {
    const auto merged = MergeKubeconfigs(invocation.Text("kubeconfig"), env::PosixFileSystem());
    if (!merged.ok()) return {};
    for (const auto& entry : kube::At(*merged, {"contexts"}).items()) names.push_back(entry.key());
  }
  const std::map<std::string, kube::Resource> kinds = {
      {"CLUSTER", kube::MultiMasterClusters()},
      {"BACKUP", Backups()},
      {"POD", kube::Pods()},
      {"NAMESPACE", {"", "v1", "namespaces", "Namespace", false}}};
  const auto kind = kinds.find(placeholder);
  if (kind == kinds.end()) return names;
  const Result<KubeClient*> client = invocation.Client();
  if (!client.ok()) return {};
  const auto list = (*client)->List(kind->second, invocation.ns(),
                                    placeholder == "POD" ? specs::kManagedSelector : "");
  if (!list.ok()) return {};
  for (const Json& object : list->items) names.push_back(kube::Name(object));
  return names;
}

}  // namespace

const std::vector<Command>& AllCommands() {
  static const std::vector<Command> commands = {
      CreateCommand(),
      StatusCommand(),
      PsqlCommand(),
      ConnectCommand(),
      LogsCommand(),
      TopCommand(),
      ScaleCommand(),
      RestartCommand(),
      FailoverCommand(),
      BackupCommand(),
      RestoreCommand(),
      CloneCommand(),
      DrillCommand(),
      CostCommand(),
      ReportCommand(),
      ConsoleCommand(),
      {"version", "", "Print the plugin's version", {}, {}, RunVersion},
  };
  return commands;
}

int RunCommandLine(const std::vector<std::string>& words) {
  Result<Invocation> invocation = Invocation::Parse(AllCommands(), words);
  if (!invocation.ok()) {
    const Command* command = FindCommand(AllCommands(), words[0]);
    Note("error: " + invocation.status().message() + "\nSee 'kubectl borealis " +
         (command == nullptr ? "" : command->name + " ") + "--help' for usage.");
    return 1;
  }
  const Command* command = invocation->command();
  if (command == nullptr || invocation->Bool("help")) {
    Print(command == nullptr ? ProgramHelp(AllCommands()) : CommandHelp(*command));
    return 0;
  }
  const Status status = command->run(*invocation);
  if (!status.ok()) Note("error: " + status.message());
  return status.ok() ? invocation->exit_code : 1;
}

void PrintCompletions(const std::vector<std::string>& words) {
  Print(Complete(AllCommands(), words, NamesFor));
}

}  // namespace borealis::plugin
