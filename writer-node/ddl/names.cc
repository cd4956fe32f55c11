#include "writer-node/ddl/names.h"

#include "common/env/give_way.h"

namespace borealis::ddl {
namespace {

// Cuts UTF-8 text to at most `bytes`, at the boundary of a character.
std::string Clip(std::string_view text, size_t bytes) {
  while (bytes > 0 && bytes < text.size() && (text[bytes] & 0xC0) == 0x80) --bytes;
  return std::string(text.substr(0, bytes));
}

std::string JoinName(std::string_view first, std::string_view second, const std::string& label) {
  const size_t room = kNameBytesMax - label.size() - (second.empty() ? 1 : 2);
  size_t first_bytes = first.size();
  size_t second_bytes = second.size();
  while (first_bytes + second_bytes > room) {
    --(first_bytes > second_bytes ? first_bytes : second_bytes);
  }
  return Clip(first, first_bytes) + "_" + (second.empty() ? "" : Clip(second, second_bytes) + "_") +
         label;
}

}  // namespace

std::string Quoted(std::string_view name) {
  return "\"" + std::string(name) + "\"";
}

std::string ChooseName(std::string_view table, const std::vector<std::string>& columns,
                       std::string_view label,
                       const std::function<bool(const std::string&)>& taken) {
  std::string middle;
  for (const std::string& column : columns) middle += (middle.empty() ? "" : "_") + column;
  std::string name = JoinName(table, middle, std::string(label));
  for (int i = 1; taken(name); ++i) {
    env::GiveWay();
    name = JoinName(table, middle, std::string(label) + std::to_string(i));
  }
  return name;
}

}  // namespace borealis::ddl
