#include "common/sql/system/acl_text.h"

#include <algorithm>

namespace borealis::sql {
namespace {

constexpr PrivilegeName kPrivilegeNames[] = {
    {'a', "INSERT"},   {'r', "SELECT"},       {'w', "UPDATE"},    {'d', "DELETE"},
    {'D', "TRUNCATE"}, {'x', "REFERENCES"},   {'t', "TRIGGER"},   {'X', "EXECUTE"},
    {'U', "USAGE"},    {'C', "CREATE"},       {'T', "TEMPORARY"}, {'c', "CONNECT"},
    {'s', "SET"},      {'A', "ALTER SYSTEM"},
};

bool IsAclNameCharacter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

std::string QuoteAclName(std::string_view name) {
  if (std::all_of(name.begin(), name.end(), IsAclNameCharacter)) return std::string(name);
  std::string out = "\"";
  for (const char c : name) out.append(c == '"' ? 2 : 1, c);
  return out + '"';
}

std::string TakeAclName(std::string_view* text) {
  std::string name;
  bool quoted = false;
  for (; !text->empty(); text->remove_prefix(1)) {
    const char c = text->front();
    if (quoted && text->starts_with("\"\"")) {
      name += c;
      text->remove_prefix(1);
    } else if (c == '"') {
      quoted = !quoted;
    } else if (quoted || IsAclNameCharacter(c) || (c & 0x80) != 0) {
      name += c;
    } else {
      break;
    }
  }
  return name;
}

}  // namespace

std::span<const PrivilegeName> PrivilegeNames() {
  return kPrivilegeNames;
}

uint32_t PrivilegeMask(std::string_view letters) {
  uint32_t mask = 0;
  for (size_t bit = 0; bit < std::size(kPrivilegeNames); ++bit) {
    if (letters.find(kPrivilegeNames[bit].letter) != std::string_view::npos) mask |= 1U << bit;
  }
  return mask;
}

std::string FormatAclText(const AclText& item) {
  std::string out = QuoteAclName(item.grantee) + "=";
  for (size_t bit = 0; bit < std::size(kPrivilegeNames); ++bit) {
    if ((item.privileges >> bit & 1) == 0) continue;
    out += kPrivilegeNames[bit].letter;
    if ((item.grantable >> bit & 1) != 0) out += '*';
  }
  return out + "/" + QuoteAclName(item.grantor);
}

SqlResult<AclText> ParseAclText(std::string_view text) {
  AclText item;
  item.grantee = TakeAclName(&text);
  if (!text.starts_with('=')) return SqlStatus("22P02", "missing \"=\" sign");
  uint32_t last = 0;
  for (text.remove_prefix(1); !text.empty() && text.front() != '/'; text.remove_prefix(1)) {
    if (text.front() == '*') {
      item.grantable |= last;
      continue;
    }
    last = PrivilegeMask(text.substr(0, 1));
    if (last == 0) {
      return SqlStatus("22P02", "invalid mode character: must be one of \"arwdDxtXUCTcsA\"");
    }
    item.privileges |= last;
  }
  if (!text.empty()) text.remove_prefix(1);
  item.grantor = TakeAclName(&text);
  if (item.grantor.empty()) return SqlStatus("22P02", "a name must follow the \"/\" sign");
  if (!text.empty()) return SqlStatus("22P02", "extra garbage at the end of the ACL specification");
  return item;
}

}  // namespace borealis::sql
