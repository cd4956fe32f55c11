#include "writer-node/session/long_text.h"

#include <optional>
#include <utility>

#include "common/env/loop_lock.h"

namespace borealis::session {
namespace {

constexpr size_t kLongTextBytes = 32u << 10;

// Errs on the high side. Each operand follows a comma, a parenthesis, an operator or a space, and
// takes a node in PostgreSQL's tree and in ours. The text of a string is copied a few times.
size_t ParseBytesOf(std::string_view text) {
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

}  // namespace

sql::SqlResult<std::vector<parser::ParsedStatement>> ParseWithinBudget(
    std::string_view text, spill::Workspace* workspace) {
  if (text.size() < kLongTextBytes) {
    const env::ParallelScope scope;
    env::ReleaseLoopLock();
    return parser::Parse(text);
  }
  size_t bytes = 0;
  workspace->RunBlocking([&] { bytes = ParseBytesOf(text); });
  if (const Status room = workspace->CheckAllocation(bytes); !room.ok()) {
    return sql::SqlStatus("53200", "out of memory")
        .WithDetail("The statement is too long to parse. " + room.message())
        .WithHint("Split it into several statements, or use COPY.");
  }
  std::optional<sql::SqlResult<std::vector<parser::ParsedStatement>>> parsed;
  workspace->RunBlocking([&] { parsed.emplace(parser::Parse(text)); });
  return std::move(*parsed);
}

}  // namespace borealis::session
