// Parses the statements of PL/pgSQL that contain no others.
#include <algorithm>
#include <utility>

#include "writer-node/plpgsql/conditions.h"
#include "writer-node/plpgsql/parser_impl.h"

namespace borealis::plpgsql {
namespace {

size_t CountPlaceholders(std::string_view format) {
  size_t count = 0;
  for (size_t i = 0; i < format.size(); ++i) {
    if (format.substr(i, 2) == "%%") {
      ++i;
    } else if (format[i] == '%') {
      ++count;
    }
  }
  return count;
}

}  // namespace

Statement Parser::ParseAssignment() {
  Assign assign{ReadTarget(/*subscripts=*/true), nullptr};
  if (!Accept(":=")) Expect("=");
  assign.value = ReadExpression({";"});
  return {0, "assignment", std::move(assign)};
}

void Parser::ParseRaiseOptions(Raise* raise) {
  do {
    if (!At({"errcode", "message", "detail", "hint", "column", "constraint", "datatype", "table",
             "schema"})) {
      FailHere("unrecognized RAISE statement option");
    }
    std::string name = ReadName();
    if (!Accept("=") && !Accept(":=")) FailHere("syntax error, expected \"=\"");
    raise->options.emplace_back(std::move(name), ReadExpression({";", ","}));
  } while (Accept(","));
}

Statement Parser::ParseRaise() {
  Expect("raise");
  Raise raise;
  raise.again = At({";"});
  if (At({"exception", "warning", "notice", "info", "log", "debug"})) raise.level = ReadName();
  if (Peek().kind == Token::Kind::kString) {
    raise.format = ReadString();
    if (Accept(",")) raise.arguments = ReadExpressionList({";", ",", "using"});
    const size_t wanted = CountPlaceholders(*raise.format);
    if (wanted != raise.arguments.size()) {
      Fail("42601", std::string(wanted > raise.arguments.size() ? "too few" : "too many") +
                        " parameters specified for RAISE");
    }
  } else if (!raise.again && !At({"using"})) {
    const Token& first = Peek();
    raise.sqlstate = ReadCondition().front();
    raise.condition = first.Is("sqlstate") ? raise.sqlstate : first.text;
  }
  if (Accept("using")) ParseRaiseOptions(&raise);
  return {0, "RAISE", std::move(raise)};
}

Statement Parser::ParseAssert() {
  Expect("assert");
  Assert check{ReadExpression({";", ","}), nullptr};
  if (Accept(",")) check.message = ReadExpression({";"});
  return {0, "ASSERT", std::move(check)};
}

void Parser::ReadInto(Execute* execute) {
  if (!execute->into.empty()) FailHere("INTO specified more than once");
  Expect("into");
  execute->strict = Accept("strict");
  execute->into = ReadTargets();
}

// The INTO clause can stand anywhere in the statement, and is cut out of it.
Statement Parser::ParseSql() {
  Execute execute;
  const bool defines = At({"create"});
  const bool calls = At({"call", "do"});
  const char* description = At({"call"}) ? "CALL" : calls ? "DO" : "SQL statement";
  std::string text;
  int from = Peek().begin;
  const auto take_until = [&](int end) {
    text += routine_.source.substr(static_cast<size_t>(from),
                                   static_cast<size_t>(std::max(end - from, 0)));
  };
  // A semicolon ends it only outside parentheses and BEGIN ATOMIC ... END.
  for (int parentheses = 0, blocks = 0; parentheses > 0 || blocks > 0 || !At({";"});) {
    if (Peek().kind == Token::Kind::kEnd) FailHere("unexpected end of function definition");
    if (At({"into"}) && !defines && !tokens_[at_ - 1].Is("insert") &&
        !tokens_[at_ - 1].Is("merge")) {
      take_until(Peek().begin);
      ReadInto(&execute);
      from = Peek().begin;
      continue;
    }
    parentheses += At({"("}) ? 1 : At({")"}) ? -1 : 0;
    if (defines && ((At({"begin"}) && Peek(1).Is("atomic")) || (blocks > 0 && At({"case"}))))
      ++blocks;
    if (blocks > 0 && At({"end"})) --blocks;
    ++at_;
  }
  take_until(tokens_[at_ - 1].end);
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  execute.command.sql = MakeSql(text, text, false);
  return {0, description, std::move(execute)};
}

Statement Parser::ParsePerform() {
  Expect("perform");
  Execute execute;
  const std::string text = "SELECT " + (At({";"}) ? "" : ReadUntil({";"}, "expression"));
  execute.command.sql = MakeSql(text, text, false);
  execute.discards_rows = true;
  return {0, "PERFORM", std::move(execute)};
}

Statement Parser::ParseExecute() {
  Expect("execute");
  Execute execute;
  execute.discards_rows = execute.command.dynamic = true;
  execute.command.sql = ReadExpression({";", "into", "using"});
  while (At({"into", "using"})) {
    if (At({"into"})) {
      ReadInto(&execute);
      continue;
    }
    if (!execute.command.parameters.empty()) FailHere();
    Expect("using");
    execute.command.parameters = ReadExpressionList({";", ",", "into"});
  }
  return {0, "EXECUTE", std::move(execute)};
}

Statement Parser::ParseDiagnostics() {
  Expect("get");
  Diagnostics diagnostics;
  diagnostics.stacked = !Accept("current") && Accept("stacked");
  Expect("diagnostics");
  do {
    Target target = ReadTarget();
    if (!Accept(":=")) Expect("=");
    const bool of_error = At({"returned_sqlstate", "message_text", "pg_exception_detail",
                              "pg_exception_hint", "pg_exception_context", "column_name",
                              "constraint_name", "pg_datatype_name", "table_name", "schema_name"});
    if (!of_error && !At({"row_count", "pg_context"}))
      FailHere("unrecognized GET DIAGNOSTICS item");
    if (of_error != diagnostics.stacked && !At({"pg_context"})) {
      Fail("42601", "diagnostics item " + UpperCase(Peek().text) + " is not allowed in GET " +
                        (of_error ? "CURRENT" : "STACKED") + " DIAGNOSTICS");
    }
    diagnostics.items.emplace_back(std::move(target), ReadName());
  } while (Accept(","));
  const char* description = diagnostics.stacked ? "GET STACKED DIAGNOSTICS" : "GET DIAGNOSTICS";
  return {0, description, std::move(diagnostics)};
}

std::optional<bool> Parser::ReadScroll() {
  if (Accept("scroll")) return true;
  if (!At({"no"}) || !Peek(1).Is("scroll")) return std::nullopt;
  at_ += 2;
  return false;
}

Open Parser::ReadCursorArguments(int cursor) {
  const Variable& variable = program_.variables[static_cast<size_t>(cursor)];
  const std::vector<int>& parameters = variable.cursor_parameters;
  const std::string subject = "cursor \"" + variable.name + "\"";
  Open open;
  open.cursor = cursor;
  open.scroll = variable.scroll;
  if (Accept("(") == parameters.empty())
    Fail("42601", subject + (parameters.empty() ? " has no arguments" : " has arguments"));
  open.arguments.resize(parameters.size());
  const auto name_of = [this](int parameter) {
    return program_.variables[static_cast<size_t>(parameter)].name;
  };
  for (size_t i = 0; i < parameters.size(); ++i) {
    size_t position = i;
    if (Peek(1).Is(":=") || Peek(1).Is("=>")) {
      const std::string name = ReadName();
      ++at_;
      position =
          static_cast<size_t>(std::ranges::find(parameters, name, name_of) - parameters.begin());
      if (position == parameters.size())
        Fail("42601", subject + " has no argument named \"" + name + "\"");
    }
    if (open.arguments[position] != nullptr) {
      Fail("42601", "value for parameter \"" + name_of(parameters[position]) + "\" of " + subject +
                        " specified more than once");
    }
    open.arguments[position] = ReadExpression({")", ","});
    const bool last = i + 1 == parameters.size();
    if (!Accept(last ? ")" : ","))
      Fail("42601", (last ? "too many arguments for " : "not enough arguments for ") + subject);
  }
  return open;
}

Statement Parser::ParseOpen() {
  Expect("open");
  const int cursor = ReadCursor();
  if (program_.variables[static_cast<size_t>(cursor)].cursor_query != nullptr)
    return {0, "OPEN", ReadCursorArguments(cursor)};
  Open open;
  open.cursor = cursor;
  open.scroll = ReadScroll();
  if (!Accept("for")) FailHere("syntax error, expected \"FOR\"");
  open.command = ReadCommand(";");
  return {0, "OPEN", std::move(open)};
}

// Returns whether the direction can pass over several rows.
bool Parser::ReadDirection(Fetch* fetch) {
  using enum parser::FetchDirection;
  if (At({"from", "in"}) || Accept("next")) return false;
  if (At({"prior", "first", "last"})) {
    fetch->direction = At({"prior"}) ? kBackward : kAbsolute;
    fetch->count = ReadName() == "last" ? -1 : 1;
    return false;
  }
  if (At({"absolute", "relative"})) {
    fetch->direction = ReadName() == "absolute" ? kAbsolute : kRelative;
    fetch->count_value = ReadExpression({"from", "in"});
    return false;
  }
  if (At({"forward", "backward"})) {
    fetch->direction = ReadName() == "forward" ? kForward : kBackward;
    if (At({"from", "in"})) return false;
  }
  if (Accept("all")) {
    fetch->count = INT64_MAX;
  } else {
    fetch->count_value = ReadExpression({"from", "in"});
  }
  return true;
}

Statement Parser::ParseFetch() {
  const bool moves = tokens_[at_++].Is("move");
  Fetch fetch;
  bool several = false;
  if (!Peek(1).Is("into") && !Peek(1).Is(";") && !Peek(1).Is(".")) {
    several = ReadDirection(&fetch);
    if (!Accept("from") && !Accept("in")) FailHere("expected FROM or IN");
  }
  fetch.cursor = ReadCursor();
  if (moves) return {0, "MOVE", std::move(fetch)};
  Expect("into");
  fetch.into = ReadTargets();
  if (several) Fail("0A000", "FETCH statement cannot return multiple rows");
  return {0, "FETCH", std::move(fetch)};
}

Statement Parser::ParseClose() {
  Expect("close");
  return {0, "CLOSE", Close{ReadCursor()}};
}

Statement Parser::ParseEndTransaction() {
  EndTransaction end;
  end.commit = tokens_[at_++].Is("commit");
  if (Accept("and")) {
    end.chain = !Accept("no");
    Expect("chain");
  }
  return {0, end.commit ? "COMMIT" : "ROLLBACK", end};
}

}  // namespace borealis::plpgsql
