#include "plugin/cli/help.h"

#include <utility>

#include "plugin/cli/terminal.h"

namespace borealis::plugin {
namespace {

constexpr char kCompleteFiles[] = ":0\n", kCompleteNoFiles[] = ":4\n";

std::string FlagTable(const std::vector<Flag>& flags) {
  std::vector<TableRow> rows;
  for (const Flag& flag : flags) {
    const std::string letter = flag.letter ? std::string{'-', flag.letter, ','} : "   ";
    std::string help = flag.help;
    if (!flag.choices.empty()) help += ": " + Joined(flag.choices, ", ");
    if (!flag.fallback.empty()) help += " (default " + flag.fallback + ")";
    rows.push_back(
        {"  " + letter + " --" + flag.name + (flag.value.empty() ? "" : "=" + flag.value), help});
  }
  return FormatTable(rows);
}

// What a partial command line holds. Unlike parsing, reading it tolerates mistakes.
struct PartialLine {
  const Command* command = nullptr;
  size_t arguments = 0;
  const Flag* awaits_value = nullptr;
  bool after_dashes = false;
  std::vector<std::string> global_flags = {};
};

PartialLine ReadPartialLine(const std::vector<Command>& commands,
                            const std::vector<std::string>& words) {
  PartialLine line;
  bool global = false;
  for (const std::string& word : words) {
    if (std::exchange(line.awaits_value, nullptr) != nullptr) {
      if (global) line.global_flags.push_back(word);
    } else if (word == "--") {
      line.after_dashes = true;
    } else if (const Flag* flag = FindFlag(line.command, word)) {
      global = flag == FindFlag(nullptr, word);
      if (global) line.global_flags.push_back(word);
      const bool bare = word.size() == 2 || word == "--" + flag->name;
      if (bare && !flag->value.empty()) line.awaits_value = flag;
    } else if (line.command == nullptr) {
      line.command = FindCommand(commands, word);
    } else {
      ++line.arguments;
    }
  }
  if (line.awaits_value != nullptr && global) line.global_flags.pop_back();
  return line;
}

std::vector<std::string> FlagCompletions(const Command* command) {
  std::vector<std::string> all;
  for (const std::vector<Flag>& flags :
       {command ? command->flags : std::vector<Flag>(), GlobalFlags()}) {
    for (const Flag& flag : flags) all.push_back("--" + flag.name + "\t" + flag.help);
  }
  return all;
}

}  // namespace

std::string ProgramHelp(const std::vector<Command>& commands) {
  std::vector<TableRow> rows;
  for (const Command& command : commands) rows.push_back({"  " + command.name, command.summary});
  return "Manages Borealis database clusters.\n\nUsage:\n  kubectl borealis COMMAND [flags]\n\n"
         "Commands:\n" +
         FormatTable(rows) + "\nFlags of all commands:\n" + FlagTable(GlobalFlags()) +
         "\nUse \"kubectl borealis COMMAND --help\" for more about a command.\n";
}

std::string CommandHelp(const Command& command) {
  std::string text = command.summary + ".\n\nUsage:\n  kubectl borealis " + command.name +
                     " [flags]" + (command.arguments.empty() ? "" : " ") + command.arguments + "\n";
  if (!command.examples.empty()) text += "\nExamples:\n";
  for (const std::string& example : command.examples) {
    text += "  kubectl borealis " + example + "\n";
  }
  if (!command.flags.empty()) text += "\nFlags:\n" + FlagTable(command.flags);
  return text + "\nUse \"kubectl borealis --help\" for the flags of all commands.\n";
}

std::string Complete(const std::vector<Command>& commands, std::vector<std::string> words,
                     const NameSource& names) {
  std::string prefix = words.empty() ? "" : words.back();
  if (!words.empty()) words.pop_back();
  if (const size_t equals = prefix.find('='); prefix.starts_with('-') && equals != prefix.npos) {
    words.push_back(prefix.substr(0, equals));
    prefix.erase(0, equals + 1);
  }
  const PartialLine line = ReadPartialLine(commands, words);
  if (line.after_dashes) return kCompleteFiles;
  std::vector<std::string> candidates;
  std::string placeholder;
  if (line.awaits_value != nullptr) {
    if (line.awaits_value->value == "FILE") return kCompleteFiles;
    candidates = line.awaits_value->choices;
    placeholder = line.awaits_value->value;
  } else if (prefix.starts_with('-')) {
    candidates = FlagCompletions(line.command);
  } else if (line.command == nullptr) {
    for (const Command& each : commands) candidates.push_back(each.name + "\t" + each.summary);
  } else if (const auto arguments = ArgumentNames(*line.command);
             line.arguments < arguments.size()) {
    if (line.arguments + 1 == arguments.size()) candidates = line.command->last_argument_choices;
    placeholder = arguments[line.arguments];
    std::erase_if(placeholder, [](char c) { return c == '[' || c == ']'; });
  }
  if (candidates.empty() && !placeholder.empty()) {
    std::vector<std::string> flags = line.global_flags;
    flags.insert(flags.begin(), "--request-timeout=5s");
    Result<Invocation> invocation = Invocation::Parse(commands, flags);
    if (invocation.ok()) candidates = names(placeholder, *invocation);
  }
  std::string text;
  for (const std::string& candidate : candidates) {
    if (candidate.starts_with(prefix)) text += candidate + "\n";
  }
  return text + kCompleteNoFiles;
}

}  // namespace borealis::plugin
