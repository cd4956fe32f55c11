#include "plugin/cli/command.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>
#include <sstream>
#include <utility>

#include "plugin/cli/terminal.h"

namespace borealis::plugin {
namespace {

Status BadValue(const std::string& flag, const std::string& value, const std::string& expected) {
  return InvalidArgument("invalid value \"" + value + "\" for --" + flag + ": expected " +
                         expected);
}

// Returns the value that is part of the word: "--output=json", "-ojson" or "-o=json".
std::optional<std::string> AttachedValue(const std::string& word) {
  if (word.starts_with("--")) {
    const size_t equals = word.find('=');
    return equals == std::string::npos ? std::nullopt : std::optional(word.substr(equals + 1));
  }
  if (word.size() == 2) return std::nullopt;
  return word.substr(word[2] == '=' ? 3 : 2);
}

// Parses Go's syntax, from milliseconds up.
std::optional<env::Duration> ParseGoDuration(const std::string& text) {
  static const std::map<std::string, double> kSeconds = {
      {"ms", 0.001}, {"s", 1}, {"m", 60}, {"h", 3600}};
  constexpr char kDigits[] = "0123456789.";
  if (text == "0") return env::Duration(0);
  double seconds = 0;
  size_t at = 0;
  do {
    const size_t unit_at = text.find_first_not_of(kDigits, at);
    if (unit_at == std::string::npos) return std::nullopt;
    double number = 0;
    const auto parsed = std::from_chars(&text[at], &text[unit_at], number);
    at = std::min(text.find_first_of(kDigits, unit_at), text.size());
    const auto unit = kSeconds.find(text.substr(unit_at, at - unit_at));
    if (parsed.ec != std::errc() || parsed.ptr != &text[unit_at] || unit == kSeconds.end()) {
      return std::nullopt;
    }
    seconds += number * unit->second;
  } while (at < text.size());
  if (seconds > 1e9) return std::nullopt;
  return env::Duration(std::llround(seconds * 1e6));
}

}  // namespace

const std::vector<Flag>& GlobalFlags() {
  static const std::vector<Flag> flags = {
      {"namespace", "NAMESPACE", "The namespace, instead of the context's", "", 'n'},
      {"context", "CONTEXT", "The kubeconfig context to use"},
      {"kubeconfig", "FILE", "The kubeconfig, instead of $KUBECONFIG or ~/.kube/config"},
      {"cluster", "NAME", "The kubeconfig's Kubernetes cluster to use"},
      {"user", "NAME", "The kubeconfig's user to use"},
      {"server", "URL", "The address of the API server", "", 's'},
      {"token", "TOKEN", "A bearer token for the API server"},
      {"as", "USER", "The user to impersonate"},
      {"as-group", "GROUP", "A group to impersonate; can be repeated"},
      {"certificate-authority", "FILE", "The CA of the API server's certificate"},
      {"client-certificate", "FILE", "A client certificate for the API server"},
      {"client-key", "FILE", "The client certificate's key"},
      {"tls-server-name", "NAME", "The name to expect in the API server's certificate"},
      {"insecure-skip-tls-verify", "", "Do not check the API server's certificate"},
      {"request-timeout", "DURATION", "How long one request may take; 0 is for ever", "34s"},
      {"help", "", "Show the help", "", 'h'}};
  return flags;
}

const Flag* FindFlag(const Command* command, const std::string& word) {
  if (word.size() < 2 || word[0] != '-') return nullptr;
  const bool by_name = word[1] == '-';
  const std::string name = word.substr(0, word.find('='));
  for (const std::vector<Flag>* flags : {command ? &command->flags : nullptr, &GlobalFlags()}) {
    if (flags == nullptr) continue;
    for (const Flag& flag : *flags) {
      if (by_name ? name == "--" + flag.name : word[1] == flag.letter) return &flag;
    }
  }
  return nullptr;
}

const Command* FindCommand(const std::vector<Command>& commands, const std::string& name) {
  const auto found = std::ranges::find(commands, name, &Command::name);
  return found == commands.end() ? nullptr : &*found;
}

std::vector<std::string> ArgumentNames(const Command& command) {
  std::vector<std::string> names;
  std::istringstream words(command.arguments);
  for (std::string word; words >> word && word != "[--";) names.push_back(word);
  return names;
}

Result<Invocation> Invocation::Parse(const std::vector<Command>& commands,
                                     const std::vector<std::string>& words) {
  Invocation invocation;
  for (size_t at = 0; at < words.size(); ++at) {
    const std::string& word = words[at];
    if (word == "--") {
      invocation.after_dashes_.assign(words.begin() + at + 1, words.end());
      break;
    }
    if (word.size() > 1 && word[0] == '-') {
      RETURN_IF_ERROR(invocation.TakeFlag(words, &at));
    } else if (invocation.command_ != nullptr) {
      invocation.arguments_.push_back(word);
    } else if (word == "help") {
      invocation.values_["help"] = {"true"};
    } else {
      invocation.command_ = FindCommand(commands, word);
      if (!invocation.command_) return InvalidArgument("unknown command \"" + word + "\"");
    }
  }
  if (invocation.command_ != nullptr && !invocation.Bool("help")) {
    RETURN_IF_ERROR(invocation.CheckArguments());
  }
  return invocation;
}

Status Invocation::TakeFlag(const std::vector<std::string>& words, size_t* at) {
  const std::string& word = words[*at];
  const Flag* flag = FindFlag(command_, word);
  if (flag == nullptr) return InvalidArgument("unknown flag: " + word.substr(0, word.find('=')));
  std::optional<std::string> value = AttachedValue(word);
  if (flag->value.empty()) {
    // Letters can be joined, as in -Aw.
    if (value && word[1] != '-' && word[2] != '=') {
      values_[flag->name].emplace_back("true");
      std::vector<std::string> rest = words;
      rest[*at] = "-" + *value;
      return TakeFlag(rest, at);
    }
    if (!value) value = "true";
    if (value != "true" && value != "false") return BadValue(flag->name, *value, "true or false");
  } else if (!value) {
    if (++*at == words.size()) return InvalidArgument("flag needs a value: " + word);
    value = words[*at];
  }
  if (!flag->choices.empty() && std::ranges::count(flag->choices, *value) == 0) {
    return BadValue(flag->name, *value, "one of " + Joined(flag->choices, ", "));
  }
  values_[flag->name].push_back(*std::move(value));
  return Status::Ok();
}

Status Invocation::CheckArguments() const {
  const std::vector<std::string> names = ArgumentNames(*command_);
  if (arguments_.size() > names.size()) {
    return InvalidArgument("unexpected argument \"" + arguments_[names.size()] + "\"");
  }
  if (!after_dashes_.empty() && command_->arguments.find("[--") == std::string::npos) {
    return InvalidArgument("unexpected argument \"" + after_dashes_[0] + "\"");
  }
  for (size_t i = 0; i < names.size(); ++i) {
    if (Argument(i).empty() && (i < arguments_.size() || names[i][0] != '[')) {
      return InvalidArgument(command_->name + " needs the argument " + names[i]);
    }
  }
  const std::vector<std::string>& choices = command_->last_argument_choices;
  if (!choices.empty() && arguments_.size() == names.size() &&
      std::ranges::count(choices, arguments_.back()) == 0) {
    return InvalidArgument("\"" + arguments_.back() + "\" is not one of " + Joined(choices, ", "));
  }
  return Status::Ok();
}

std::string Invocation::Argument(size_t index) const {
  return index < arguments_.size() ? arguments_[index] : "";
}

std::string Invocation::Text(const std::string& flag) const {
  if (Given(flag)) return values_.at(flag).back();
  const Flag* definition = FindFlag(command_, "--" + flag);
  BOREALIS_CHECK(definition != nullptr);
  return definition->fallback;
}

std::vector<std::string> Invocation::Texts(const std::string& flag) const {
  std::vector<std::string> all;
  std::istringstream list(Given(flag) ? Joined(values_.at(flag), ",") : Text(flag));
  for (std::string item; std::getline(list, item, ',');) {
    if (!item.empty()) all.push_back(item);
  }
  return all;
}

Result<int64_t> Invocation::Number(const std::string& flag, int64_t min, int64_t max) const {
  const std::string text = Text(flag);
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number < min || number > max) {
    return BadValue(flag, text,
                    "a number from " + std::to_string(min) + " to " + std::to_string(max));
  }
  return number;
}

Result<env::Duration> Invocation::Duration(const std::string& flag) const {
  const std::optional<env::Duration> duration = ParseGoDuration(Text(flag));
  if (!duration) return BadValue(flag, Text(flag), "a duration such as 90s, 5m or 1h30m");
  return *duration;
}

Result<KubeClient*> Invocation::Client() {
  if (client_ != nullptr) return client_.get();
  AccessOverrides flags{.kubeconfig = Text("kubeconfig"),
                        .context = Text("context"),
                        .cluster = Text("cluster"),
                        .user = Text("user"),
                        .ns = Text("namespace"),
                        .server = Text("server"),
                        .token = Text("token"),
                        .certificate_authority = Text("certificate-authority"),
                        .client_certificate = Text("client-certificate"),
                        .client_key = Text("client-key"),
                        .tls_server_name = Text("tls-server-name"),
                        .insecure_skip_tls_verify = Bool("insecure-skip-tls-verify"),
                        .as_user = Text("as")};
  if (Given("as-group")) flags.as_groups = values_.at("as-group");  // A name may hold commas.
  // kubectl takes a bare number as seconds here.
  const Result<int64_t> seconds = Number("request-timeout", 0, 1'000'000);
  ASSIGN_OR_RETURN(const env::Duration timeout,
                   seconds.ok() ? Result<env::Duration>(std::chrono::seconds(*seconds))
                                : Duration("request-timeout"));
  ASSIGN_OR_RETURN(Access access, LoadAccess(flags, env::PosixFileSystem()));
  client_ = std::make_unique<KubeClient>(std::move(access), timeout);
  return client_.get();
}

}  // namespace borealis::plugin
