// A command is one entry of a table, from which parsing, help and completion all follow.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "toolkit/client/kube_client.h"

namespace borealis::plugin {

struct Flag {
  std::string name;   // without the dashes
  std::string value;  // the placeholder in the help, such as "N"; empty for a boolean
  std::string help;
  std::string fallback = {};  // the default
  char letter = 0;
  std::vector<std::string> choices = {};  // if not empty, the only values allowed
};

class Invocation;

struct Command {
  std::string name;
  // As in the help: "CLUSTER [VIEW]". Brackets mark optional ones, and a final "[-- ...]" takes
  // everything after two dashes.
  std::string arguments;
  std::string summary;
  std::vector<std::string> examples;  // without "kubectl borealis"
  std::vector<Flag> flags;
  Status (*run)(Invocation&);
  std::vector<std::string> last_argument_choices = {};
};

// Returns kubectl's flags, which every command takes.
const std::vector<Flag>& GlobalFlags();

// A parsed command line. The getters require a flag that the command has.
class Invocation {
 public:
  // `words` follow the program's name. Flags may stand before and after the command.
  static Result<Invocation> Parse(const std::vector<Command>& commands,
                                  const std::vector<std::string>& words);

  // Returns null if the line names no command.
  const Command* command() const { return command_; }
  // Returns "" for an optional argument that was left out.
  std::string Argument(size_t index) const;
  const std::vector<std::string>& after_dashes() const { return after_dashes_; }

  bool Given(const std::string& flag) const { return values_.contains(flag); }
  // Returns the last value, or the default.
  std::string Text(const std::string& flag) const;
  // Returns all values of a flag that is repeated or holds a list with commas.
  std::vector<std::string> Texts(const std::string& flag) const;
  bool Bool(const std::string& flag) const { return Text(flag) == "true"; }
  Result<int64_t> Number(const std::string& flag, int64_t min, int64_t max) const;
  // Reads a duration as kubectl does: "90s", "1h30m", "0".
  Result<env::Duration> Duration(const std::string& flag) const;

  // Loads the kubeconfig at the first call. The client lives as long as this object.
  Result<KubeClient*> Client();
  // Returns the namespace to work in. Requires that Client() has succeeded.
  const std::string& ns() const { return client_->access().config.default_namespace; }

  // The program's exit code if the command returns OK. An error always gives 1.
  int exit_code = 0;

 private:
  Status TakeFlag(const std::vector<std::string>& words, size_t* at);
  Status CheckArguments() const;

  const Command* command_ = nullptr;
  std::vector<std::string> arguments_, after_dashes_;
  std::map<std::string, std::vector<std::string>> values_;
  std::unique_ptr<KubeClient> client_;
};

// Returns the flag that a word such as "--output=json" or "-o" names, or null. `command` may be
// null.
const Flag* FindFlag(const Command* command, const std::string& word);
const Command* FindCommand(const std::vector<Command>& commands, const std::string& name);
// Returns the words of `arguments` before the dashes, with their brackets.
std::vector<std::string> ArgumentNames(const Command& command);

}  // namespace borealis::plugin
