// These commands have a grammar of their own: key words are in upper case only, and 0/16B3748 is
// one token.
#include "writer-node/replication/commands.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <set>

#include "common/sql/io.h"

namespace borealis::replication {
namespace {

constexpr size_t kIdentifierBytesMax = 63;

sql::SqlStatus CommandSyntaxError() {
  return {"42601", "syntax error"};
}

sql::SqlStatus PhysicalReplication() {
  return sql::FeatureNotSupported("physical replication")
      .WithHint("Use a logical slot with the plugin pgoutput.");
}

class CommandScanner {
 public:
  explicit CommandScanner(std::string_view text) : rest_(text) { Skip(0); }

  bool AtEnd() {
    Take(";");
    return rest_.empty();
  }
  // Takes the key word or symbol if it comes next.
  bool Take(std::string_view token) {
    if (token.size() == 1 ? !rest_.starts_with(token) : Word() != token) return false;
    Skip(token.size());
    return true;
  }
  std::optional<std::string> Name() {
    std::optional<std::string> name = Quoted('"');
    if (!name && !Word().empty()) {
      name = Word();
      Skip(name->size());
      for (char& c : *name) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    }
    if (name) name->resize(sql::ClipUtf8(*name, kIdentifierBytesMax).size());
    return name;
  }
  std::optional<std::string> Quoted(char quote) {
    if (!rest_.starts_with(quote)) return std::nullopt;
    std::string text;
    for (size_t i = 1; i < rest_.size(); text += rest_[i++]) {
      if (rest_[i] != quote || (++i < rest_.size() && rest_[i] == quote)) continue;
      Skip(i);
      return text;
    }
    return std::nullopt;
  }
  std::optional<wire::Lsn> Position() {
    const std::string_view text =
        rest_.substr(0, rest_.find_first_not_of("0123456789abcdefABCDEF/"));
    const auto value = sql::TextInput(sql::Type{sql::oid::kPgLsn}, text);
    if (!value.ok()) return std::nullopt;
    Skip(text.size());
    return wire::Lsn(sql::LsnValue(*value));
  }

 private:
  std::string_view Word() const {
    const auto in_word = [](unsigned char c) {
      return std::isalnum(c) != 0 || c == '_' || c == '$' || c >= 0x80;
    };
    return {rest_.begin(), std::ranges::find_if_not(rest_, in_word)};
  }
  void Skip(size_t bytes) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\n\r\f", bytes), rest_.size()));
  }

  std::string_view rest_;
};

// Reads "name 'value', name, ...)" after its opening parenthesis.
sql::SqlResult<sql::PluginOptions> ParseOptionList(CommandScanner* in) {
  sql::PluginOptions options;
  do {
    std::optional<std::string> name = in->Name();
    if (!name) return CommandSyntaxError();
    std::optional<std::string> value = in->Quoted('\'');
    options.emplace_back(*std::move(name), value ? std::move(value) : in->Name());
  } while (in->Take(","));
  if (!in->Take(")")) return CommandSyntaxError();
  return options;
}

// Reads the key words of PostgreSQL 14 and before.
sql::PluginOptions ParseLegacySlotOptions(CommandScanner* in) {
  for (sql::PluginOptions options;;) {
    if (in->Take("EXPORT_SNAPSHOT")) {
      options.emplace_back("snapshot", "export");
    } else if (in->Take("NOEXPORT_SNAPSHOT")) {
      options.emplace_back("snapshot", "nothing");
    } else if (in->Take("USE_SNAPSHOT")) {
      options.emplace_back("snapshot", "use");
    } else if (in->Take("TWO_PHASE")) {
      options.emplace_back("two_phase", std::nullopt);
    } else {
      return options;
    }
  }
}

sql::SqlStatus ApplySlotOptions(const sql::PluginOptions& options, Command* command) {
  std::set<std::string> seen;
  for (const auto& [name, value] : options) {
    if (!seen.insert(name).second) return {"42601", "conflicting or redundant options"};
    if (name == "two_phase") {
      SQL_ASSIGN_OR_RETURN(const sql::Datum on,
                           sql::TextInput(sql::Type{sql::oid::kBool}, value.value_or("on")));
      command->slot.two_phase = on.bool_value();
    } else if (name != "snapshot") {
      return {"42601", "unrecognized CREATE_REPLICATION_SLOT option \"" + name + "\""};
    } else if (value == "use" || value == "nothing") {
      command->snapshot = value == "use" ? Command::Snapshot::kUse : Command::Snapshot::kNothing;
    } else if (value != "export") {
      return {"22023", "unrecognized value for CREATE_REPLICATION_SLOT option \"snapshot\": \"" +
                           value.value_or("") + "\""};
    }
  }
  return {};
}

sql::SqlStatus ParseSlotName(CommandScanner* in, Command* command) {
  std::optional<std::string> name = in->Name();
  if (!name) return CommandSyntaxError();
  command->slot.name = *std::move(name);
  return {};
}

sql::SqlStatus ParseCreateSlot(CommandScanner* in, Command* command) {
  command->kind = Command::Kind::kCreateSlot;
  SQL_RETURN_IF_ERROR(ParseSlotName(in, command));
  command->slot.temporary = in->Take("TEMPORARY");
  if (in->Take("PHYSICAL")) return PhysicalReplication();
  const std::optional<std::string> plugin = in->Take("LOGICAL") ? in->Name() : std::nullopt;
  if (!plugin) return CommandSyntaxError();
  command->slot.plugin = *plugin;
  if (!in->Take("(")) return ApplySlotOptions(ParseLegacySlotOptions(in), command);
  SQL_ASSIGN_OR_RETURN(const sql::PluginOptions options, ParseOptionList(in));
  return ApplySlotOptions(options, command);
}

sql::SqlStatus ParseStart(CommandScanner* in, Command* command) {
  command->kind = Command::Kind::kStart;
  if (in->Take("SLOT")) SQL_RETURN_IF_ERROR(ParseSlotName(in, command));
  if (command->slot.name.empty() || !in->Take("LOGICAL")) return PhysicalReplication();
  const std::optional<wire::Lsn> start = in->Position();
  if (!start) return CommandSyntaxError();
  command->start = *start;
  if (!in->Take("(")) return {};
  SQL_ASSIGN_OR_RETURN(command->options, ParseOptionList(in));
  return {};
}

}  // namespace

sql::SqlResult<Command> ParseCommand(std::string_view text) {
  CommandScanner in(text);
  Command command;
  if (in.Take("IDENTIFY_SYSTEM")) {
    command.kind = Command::Kind::kIdentifySystem;
  } else if (in.Take("CREATE_REPLICATION_SLOT")) {
    SQL_RETURN_IF_ERROR(ParseCreateSlot(&in, &command));
  } else if (in.Take("DROP_REPLICATION_SLOT")) {
    command.kind = Command::Kind::kDropSlot;
    SQL_RETURN_IF_ERROR(ParseSlotName(&in, &command));
    command.wait = in.Take("WAIT");
  } else if (in.Take("START_REPLICATION")) {
    SQL_RETURN_IF_ERROR(ParseStart(&in, &command));
  } else if (in.Take("BASE_BACKUP") || in.Take("TIMELINE_HISTORY") ||
             in.Take("READ_REPLICATION_SLOT")) {
    return PhysicalReplication();
  } else {
    return command;
  }
  if (!in.AtEnd()) return CommandSyntaxError();
  return command;
}

std::string LsnText(wire::Lsn lsn) {
  return sql::ToText(sql::Type{sql::oid::kPgLsn}, sql::LsnDatum(lsn.value()));
}

}  // namespace borealis::replication
