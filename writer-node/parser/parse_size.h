// Estimates the memory that parsing a text takes.
#pragma once

#include <cstddef>
#include <string_view>

namespace borealis::parser {

// From this length on, a session's text is parsed on a side thread while its fiber waits.
inline constexpr size_t kLongTextBytes = 32u << 10;

// Errs on the high side. Each operand follows a comma, a parenthesis, an operator or a space, and
// takes a node in PostgreSQL's tree and in ours. The text of a string is copied a few times.
inline size_t ParseBytesOf(std::string_view text) {
  constexpr size_t kOperandBytes = 256;
  constexpr size_t kTextCopies = 5;
  size_t operands = 0;
  bool in_string = false;
  bool after_separator = false;
  for (const char c : text) {
    in_string ^= c == '\'';
    const bool separates = !in_string && (c == ',' || c == '(' || c == ';' || c == '+' ||
                                          c == '|' || c == '=' || c == ':' || c == ' ');
    operands += after_separator && !separates ? 1 : 0;
    after_separator = separates;
  }
  return operands * kOperandBytes + text.size() * kTextCopies;
}

}  // namespace borealis::parser
