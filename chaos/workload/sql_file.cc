#include "chaos/workload/sql_file.h"

#include <algorithm>
#include <cctype>
#include <cinttypes>
#include <cstdio>
#include <sstream>
#include <string_view>

namespace borealis::chaos {
namespace {

std::string_view TrimmedLine(std::string_view line) {
  constexpr std::string_view kBlanks = " \t\r";
  line.remove_prefix(std::min(line.find_first_not_of(kBlanks), line.size()));
  return line.substr(0, line.find_last_not_of(kBlanks) + 1);
}

Result<SqlFile::Draw> ParseDraw(const std::string& line) {
  constexpr int64_t kBound = 999'999'999'999'999;
  char name[64] = {};
  SqlFile::Draw draw;
  int length = 0;
  // NOLINTNEXTLINE(cert-err34-c): the widths rule out an overflow.
  std::sscanf(line.c_str(), "\\set %63[A-Za-z0-9_] random( %17" SCNd64 " , %17" SCNd64 " )%n", name,
              &draw.low, &draw.high, &length);
  if (static_cast<size_t>(length) != line.size() || draw.low > draw.high || draw.low < -kBound ||
      draw.high > kBound) {
    return InvalidArgument("expected \\set name random(low, high)");
  }
  draw.name = name;
  return draw;
}

// Returns the length of the quoted text or comment that `text` begins with, or 0. One that is not
// closed gives npos.
size_t OpaqueLength(std::string_view text) {
  if (text.starts_with("--")) return std::min(text.find('\n'), text.size());
  for (const std::string_view quote : {"'", "\"", "$$"}) {
    if (!text.starts_with(quote)) continue;
    const size_t close = text.find(quote, quote.size());
    return close == std::string_view::npos ? close : close + quote.size();
  }
  return 0;
}

// Returns `sql` up to its last character that is no blank and in no comment, or nothing if it ends
// inside quotes.
std::string_view CodeOf(std::string_view sql) {
  size_t end = 0;
  for (size_t at = 0; at < sql.size();) {
    const size_t opaque = OpaqueLength(sql.substr(at));
    if (opaque == std::string_view::npos) return {};
    const bool code =
        !sql.substr(at).starts_with("--") && std::isspace(static_cast<unsigned char>(sql[at])) == 0;
    at += std::max<size_t>(opaque, 1);
    if (code) end = at;
  }
  return sql.substr(0, end);
}

}  // namespace

Result<SqlFile> ParseSqlFile(const std::string& text) {
  constexpr std::string_view kJournal = "-- journal:", kStore = "\\gset";
  SqlFile parsed;
  std::string pending;
  std::istringstream lines(text);
  int number = 0;
  for (std::string whole; std::getline(lines, whole);) {
    ++number;
    const std::string_view line = TrimmedLine(whole);
    if (pending.empty() && line.starts_with('\\')) {
      Result<SqlFile::Draw> draw = ParseDraw(std::string(line));
      if (!draw.ok()) return draw.status().WithContext("line " + std::to_string(number));
      parsed.draws.push_back(std::move(*draw));
    } else if (pending.empty() && line.starts_with(kJournal)) {
      parsed.journal = TrimmedLine(line.substr(kJournal.size()));
    } else if (!pending.empty() || !(line.empty() || line.starts_with("--"))) {
      pending += whole + "\n";
      if (line.find(';') == line.npos && line.find(kStore) == line.npos) continue;
      const std::string_view code = CodeOf(pending);
      const bool stores = code.ends_with(kStore);
      if (!stores && !code.ends_with(';')) continue;
      parsed.statements.push_back(
          {std::string(code.substr(0, code.size() - (stores ? kStore.size() : 1))), stores});
      pending.clear();
    }
  }
  if (!pending.empty()) return InvalidArgument("the last statement ends in neither ; nor \\gset");
  if (parsed.statements.empty()) return InvalidArgument("there is no statement");
  return parsed;
}

BoundStatement BindVariables(const std::string& sql, const Variables& variables) {
  constexpr char kNameCharacters[] =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
  BoundStatement bound;
  for (std::string_view rest = sql; !rest.empty();) {
    size_t length = rest.starts_with("::") ? 2 : std::min(OpaqueLength(rest), rest.size());
    if (length == 0 && rest[0] == ':') {
      length = std::min(rest.find_first_not_of(kNameCharacters, 1), rest.size());
      const auto variable = variables.find(std::string(rest.substr(1, length - 1)));
      if (variable != variables.end()) {
        // Each use gets its own parameter, whose type the server infers from its place.
        bound.parameters.push_back(variable->second);
        bound.sql += "$" + std::to_string(bound.parameters.size());
        rest.remove_prefix(length);
        continue;
      }
    }
    length = std::max<size_t>(length, 1);
    bound.sql += rest.substr(0, length);
    rest.remove_prefix(length);
  }
  return bound;
}

}  // namespace borealis::chaos
