// pg_tle keeps an extension in functions of its schema that return a constant: "<name>.control",
// "<name>--<version>.sql" and "<name>--<from>--<to>.sql". That way pg_dump saves them. The
// constants are read from the functions' sources, so finding an extension runs no code.
#include "writer-node/ddl/extension_source.h"

#include <algorithm>
#include <deque>
#include <sstream>

#include "writer-node/parser/parser.h"
#include "writer-node/parser/scanner.h"

namespace borealis::ddl {
namespace {

sql::SqlResult<std::string> ConstantOf(const catalog::RoutineDescriptor& routine) {
  SQL_ASSIGN_OR_RETURN(const std::vector<parser::Token> tokens, parser::Scan(routine.source));
  if (tokens.size() > 2 && tokens[0].Is("select") && tokens[1].kind == parser::Token::Kind::kString)
    return parser::StringValue(tokens[1]);
  return sql::SqlStatus("22023",
                        "function \"" + routine.name + "\" does not hold the text of an extension");
}

// Reads lines of the form name = 'value'.
sql::SqlStatus ReadControlText(const std::string& text, ExtensionSource* source) {
  SQL_ASSIGN_OR_RETURN(const std::vector<parser::Token> tokens, parser::Scan(text));
  for (size_t i = 0; i + 2 < tokens.size(); ++i) {
    if (!tokens[i + 1].Is("=") || tokens[i + 2].kind != parser::Token::Kind::kString) continue;
    SQL_ASSIGN_OR_RETURN(const std::string value, parser::StringValue(tokens[i + 2]));
    if (tokens[i].Is("default_version")) source->default_version = value;
    if (tokens[i].Is("comment")) source->comment = value;
    if (tokens[i].Is("schema")) source->schema = value;
    std::istringstream names(tokens[i].Is("requires") ? value : "");
    for (std::string name; std::getline(names >> std::ws, name, ',');)
      source->required.push_back(name);
  }
  return {};
}

}  // namespace

std::vector<std::string> ExtensionSource::Path(const std::string& from,
                                               const std::string& to) const {
  std::map<std::string, std::string> reached_from = {{from, from}};
  for (std::deque<std::string> queue = {from}; !queue.empty(); queue.pop_front()) {
    for (auto step = scripts.lower_bound({queue.front(), ""});
         step != scripts.end() && step->first.first == queue.front(); ++step) {
      if (reached_from.emplace(step->first.second, queue.front()).second)
        queue.push_back(step->first.second);
    }
  }
  std::vector<std::string> path;
  for (std::string at = to; at != from && reached_from.contains(at); at = reached_from[at])
    path.push_back(at);
  std::ranges::reverse(path);
  return path;
}

sql::SqlResult<ExtensionSource> FindExtensionSource(const catalog::CatalogSnapshot& catalog,
                                                    const std::string& name) {
  ExtensionSource source;
  source.builtin = catalog::FindBuiltinExtension(name);
  if (source.builtin != nullptr) {
    source.default_version = source.builtin->version;
    source.comment = source.builtin->comment;
    source.schema = source.builtin->schema;
    source.scripts[{"", source.default_version}] = source.builtin->script;
    return source;
  }
  bool has_control = false;
  for (const auto& [oid, routine] : catalog.routines()) {
    const std::string& file = routine->name;
    const bool control = file == name + ".control";
    if (routine->schema != catalog::kTleSchema ||
        (!control && !(file.starts_with(name + "--") && file.ends_with(".sql"))))
      continue;
    SQL_ASSIGN_OR_RETURN(std::string text, ConstantOf(*routine));
    if (control) {
      has_control = true;
      SQL_RETURN_IF_ERROR(ReadControlText(text, &source));
      continue;
    }
    const std::string versions = file.substr(name.size() + 2, file.size() - name.size() - 6);
    const size_t between = versions.find("--");
    source.scripts[between == std::string::npos
                       ? std::pair(std::string(), versions)
                       : std::pair(versions.substr(0, between), versions.substr(between + 2))] =
        std::move(text);
  }
  if (has_control && catalog.FindExtension("pg_tle") != nullptr) return source;
  return sql::SqlStatus("0A000", "extension \"" + name + "\" is not available")
      .WithHint(
          "pg_available_extensions lists the built-in extensions. Others can be installed with "
          "pg_tle.");
}

}  // namespace borealis::ddl
