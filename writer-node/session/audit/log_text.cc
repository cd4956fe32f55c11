#include "writer-node/session/audit/log_text.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

#include "writer-node/pgwire/messages.h"
#include "writer-node/session/redact_statement.h"

namespace borealis::session {
namespace {

// A log line is cut off at 4 KiB, and holds one part and at most six names.
constexpr size_t kLogPartBytesMax = 2000;
constexpr size_t kLogNameBytesMax = 256;
constexpr std::string_view kPasswordWord = "password";
constexpr std::string_view kSqlBlanks = " \t\r\n\f\v";

bool IsWordByte(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

// Returns the position after the next whole `word`, which is in lower case, or npos. An escape such
// as \n before it does not belong to it.
size_t EndOfNextWord(std::string_view text, std::string_view word, size_t from = 0) {
  const auto same = [](char c, char lower) { return (c | 0x20) == lower; };
  for (size_t at = from; at + word.size() <= text.size(); ++at) {
    if (!std::equal(text.begin() + at, text.begin() + at + word.size(), word.begin(), same)) {
      continue;
    }
    const size_t end = at + word.size();
    const bool begins = at == 0 || !IsWordByte(text[at - 1]) || (at > 1 && text[at - 2] == '\\');
    if (begins && (end == text.size() || !IsWordByte(text[end]))) return end;
  }
  return std::string_view::npos;
}

bool HasAnyWord(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [text](std::string_view word) {
    return EndOfNextWord(text, word) != std::string_view::npos;
  });
}

// Returns whether a string constant, or a placeholder of format(), comes next.
bool StartsWithString(std::string_view rest) {
  rest.remove_prefix(std::min(rest.find_first_not_of(kSqlBlanks), rest.size()));
  if (rest.starts_with('E') || rest.starts_with('e')) rest.remove_prefix(1);
  return rest.starts_with('\'') || rest.starts_with('$') || rest.starts_with('%');
}

// Removes one character from the text, and returns what the log shows for it.
std::string_view TakeLogCharacter(std::string_view* text) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kLineBreaks = {
      {{"\xc2\x85", "<U+0085>"}, {"\xe2\x80\xa8", "<U+2028>"}, {"\xe2\x80\xa9", "<U+2029>"}}};
  const auto lead = static_cast<unsigned char>(text->front());
  const size_t size = 1 + static_cast<size_t>((lead >= 0xc0) + (lead >= 0xe0) + (lead >= 0xf0));
  const std::string_view character = text->substr(0, size);
  const bool valid = lead < 0x80 || pgwire::ValidUtf8(character);
  text->remove_prefix(valid ? character.size() : 1);
  if (!valid) return "?";
  for (const auto& [line_break, spelled] : kLineBreaks) {
    if (character == line_break) return spelled;
  }
  return character;
}

// Counts each byte as long as the logger's escape for it can be.
std::string TakeLogPart(std::string_view* text, size_t bytes_max) {
  std::string part;
  for (size_t bytes = 0; !text->empty() && bytes < bytes_max;) {
    const std::string_view character = TakeLogCharacter(text);
    const auto first = static_cast<unsigned char>(character.front());
    const bool escaped = first < ' ' || first == 0x7f || first == '"' || first == '\\';
    bytes += escaped ? 4 : character.size();
    part += character;
  }
  return part;
}

}  // namespace

bool MaySetPassword(std::string_view text) {
  size_t end = EndOfNextWord(text, kPasswordWord);
  if (end == std::string_view::npos) return false;
  for (; end != std::string_view::npos; end = EndOfNextWord(text, kPasswordWord, end)) {
    if (StartsWithString(text.substr(end))) return true;
  }
  return HasAnyWord(text, {"create", "alter"}) && HasAnyWord(text, {"role", "user", "group"});
}

std::string WithoutSecrets(std::string_view text) {
  std::string redacted(text.size(), ' ');
  redacted.resize(RedactStatement(text, redacted));
  // A password without quotes, or in double ones, is a syntax error and still a secret.
  std::string out;
  std::string_view rest = redacted;
  for (size_t end = 0; (end = EndOfNextWord(rest, kPasswordWord)) != std::string_view::npos;) {
    out += rest.substr(0, end);
    rest.remove_prefix(end);
    const size_t begin = rest.find_first_not_of(" =");
    if (begin == std::string_view::npos || rest[begin] == ',' || rest[begin] == ')') continue;
    const bool quoted = rest[begin] == '"';
    const size_t last = quoted ? rest.find('"', begin + 1) : rest.find_first_of(" ;", begin);
    out.append(rest.substr(0, begin)).append("?");
    rest.remove_prefix(last == std::string_view::npos ? rest.size() : last + (quoted ? 1 : 0));
  }
  return out.append(rest);
}

std::string HidePasswords(std::string_view text) {
  return MaySetPassword(text) ? WithoutSecrets(text) : std::string(text);
}

std::vector<std::string> SplitForLog(std::string_view text, size_t parts_max) {
  std::vector<std::string> parts;
  do {
    parts.push_back(TakeLogPart(&text, kLogPartBytesMax));
  } while (!text.empty() && parts.size() < parts_max);
  if (!text.empty()) parts.back() += "...";
  return parts;
}

std::string NameForLog(std::string_view name) {
  std::string part = TakeLogPart(&name, kLogNameBytesMax);
  if (!name.empty()) part += "...";
  return part;
}

}  // namespace borealis::session
