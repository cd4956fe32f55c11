// Parses the statements of PL/pgSQL that choose, loop and return.
#include <algorithm>
#include <charconv>
#include <utility>

#include "writer-node/plpgsql/parser_impl.h"

namespace borealis::plpgsql {
namespace {

// The parser and the interpreter recurse over nested statements.
constexpr int kStatementDepthMax = 200;

}  // namespace

Body Parser::ParseBody() {
  if (++depth_ > kStatementDepthMax) Fail("54001", "statements are nested too deeply");
  Body body;
  while (!At({"end", "else", "elsif", "elseif", "when", "exception"})) ParseStatement(&body);
  --depth_;
  return body;
}

void Parser::ParseStatement(Body* body) {
  if (Accept("null")) return Expect(";");
  const std::string label = ReadLabel();
  const int starts = line();
  if (At({"declare", "begin"})) {
    body->push_back(ParseBlock(label));
  } else {
    const bool loops = At({"loop", "while", "for", "foreach"});
    if (!loops && !label.empty()) FailHere();
    body->push_back(loops ? ParseLoop(label) : ParseUnlabeled());
    body->back().line = starts;
  }
  Expect(";");
}

Statement Parser::ParseUnlabeled() {
  static constexpr std::pair<std::string_view, Statement (Parser::*)()> kStatements[] = {
      {"if", &Parser::ParseIf},
      {"case", &Parser::ParseCase},
      {"exit", &Parser::ParseJump},
      {"continue", &Parser::ParseJump},
      {"return", &Parser::ParseReturn},
      {"raise", &Parser::ParseRaise},
      {"assert", &Parser::ParseAssert},
      {"perform", &Parser::ParsePerform},
      {"execute", &Parser::ParseExecute},
      {"get", &Parser::ParseDiagnostics},
      {"open", &Parser::ParseOpen},
      {"fetch", &Parser::ParseFetch},
      {"move", &Parser::ParseFetch},
      {"close", &Parser::ParseClose},
      {"commit", &Parser::ParseEndTransaction},
      {"rollback", &Parser::ParseEndTransaction}};
  const Token& next = Peek(1);
  if (next.Is(":=") || next.Is("=") || next.Is("[") || next.Is(".")) return ParseAssignment();
  for (const auto& [word, parse] : kStatements) {
    if (Peek().Is(word)) return (this->*parse)();
  }
  if (Peek().kind != Token::Kind::kWord) FailHere();
  return ParseSql();
}

Statement Parser::ParseIf() {
  Choice choice;
  Expect("if");
  do {
    SqlPtr condition = ReadExpression({"then"});
    Expect("then");
    choice.branches.push_back({std::move(condition), ParseBody()});
  } while (Accept("elsif") || Accept("elseif"));
  if (Accept("else")) choice.branches.push_back({nullptr, ParseBody()});
  Expect("end");
  Expect("if");
  return {0, "IF", std::move(choice)};
}

Statement Parser::ParseCase() {
  Choice choice;
  choice.is_case = true;
  Expect("case");
  const int outer_names = names_;
  const std::string subject = "case subject " + std::to_string(program_.variables.size());
  if (!At({"when"})) {
    choice.subject = ReadExpression({"when"});
    choice.subject_variable = AddVariable({.name = subject, .type = sql::oid::kRecord});
  }
  do {
    Expect("when");
    const std::string text = ReadUntil({"then"}, "expression");
    SqlPtr condition = MakeExpression(
        choice.subject == nullptr ? text : "\"" + subject + "\".value IN (" + text + ")");
    Expect("then");
    choice.branches.push_back({std::move(condition), ParseBody()});
  } while (At({"when"}));
  if (Accept("else")) choice.branches.push_back({nullptr, ParseBody()});
  Expect("end");
  Expect("case");
  names_ = outer_names;
  return {0, "CASE", std::move(choice)};
}

Body Parser::ParseLoopBody(int id, const std::string& label) {
  Expect("loop");
  enclosing_.push_back({label, id, true});
  Body body = ParseBody();
  enclosing_.pop_back();
  Expect("end");
  Expect("loop");
  CheckEndLabel(label);
  return body;
}

Statement Parser::ParseLoop(const std::string& label) {
  const int outer_names = names_;
  AddName(label, -1);
  const int id = next_id_++;
  Statement statement;
  if (Accept("for")) {
    statement = ParseFor(id, label);
  } else if (Accept("foreach")) {
    statement = ParseForEach(id, label);
  } else {
    Loop loop{id, Accept("while") ? ReadExpression({"loop"}) : nullptr, {}};
    loop.body = ParseLoopBody(id, label);
    statement.description = loop.condition != nullptr ? "WHILE" : "LOOP";
    statement.node = std::move(loop);
  }
  names_ = outer_names;
  return statement;
}

Statement Parser::ParseForRange(int id, const std::string& label, const std::string& name) {
  ForRange loop;
  loop.id = id;
  loop.reverse = Accept("reverse");
  loop.first = ReadExpression({".."});
  Expect("..");
  loop.last = ReadExpression({"loop", "by"});
  if (Accept("by")) loop.step = ReadExpression({"loop"});
  loop.variable = AddVariable({.name = name, .type = sql::oid::kInt4});
  loop.body = ParseLoopBody(id, label);
  return {0, "FOR with integer loop variable", std::move(loop)};
}

// What follows IN decides whether the loop declares its variable, so that is looked at first.
Statement Parser::ParseFor(int id, const std::string& label) {
  const size_t targets_at = at_;
  ReadUntil({"in"}, "loop variable");
  const bool one_name = at_ == targets_at + 1;
  Expect("in");
  const size_t source_at = at_;
  ReadUntil({"loop", ".."}, "expression");
  const bool counts = At({".."});
  at_ = source_at;
  const auto named =
      Peek().is_name() ? FindVariable(program_, names_, {Peek().text}) : std::nullopt;
  const bool over_cursor =
      !counts && named &&
      (Peek(1).Is("loop") ||
       program_.variables[static_cast<size_t>(named->variable)].cursor_query != nullptr);
  if ((counts || over_cursor) && !one_name) {
    Fail("42601", std::string(counts ? "integer" : "cursor") +
                      " FOR loop must have only one target variable");
  }
  if (counts) return ParseForRange(id, label, tokens_[targets_at].text);

  ForRows loop;
  loop.id = id;
  if (over_cursor) {
    const int cursor = ReadCursor();
    if (program_.variables[static_cast<size_t>(cursor)].cursor_query == nullptr)
      Fail("42601", "cursor FOR loop must use a bound cursor variable");
    loop.cursor = ReadCursorArguments(cursor);
    loop.targets.push_back(
        {AddVariable({.name = tokens_[targets_at].text, .type = sql::oid::kRecord})});
  } else {
    if (At({"reverse"})) Fail("42601", "cannot specify REVERSE in query FOR loop");
    at_ = targets_at;
    if (one_name && !FindVariable(program_, names_, {Peek().text})) {
      Fail("42601",
           "loop variable of loop over rows must be a record variable or list of scalar variables");
    }
    loop.targets = ReadTargets();
    Expect("in");
    loop.command = ReadCommand("loop");
  }
  loop.body = ParseLoopBody(id, label);
  const char* description = over_cursor            ? "FOR over cursor"
                            : loop.command.dynamic ? "FOR over EXECUTE statement"
                                                   : "FOR over SELECT rows";
  return {0, description, std::move(loop)};
}

Statement Parser::ParseForEach(int id, const std::string& label) {
  ForEach loop;
  loop.id = id;
  loop.targets = ReadTargets();
  if (Accept("slice")) {
    const std::string& digits = Peek().text;
    const auto [end, error] =
        std::from_chars(digits.data(), digits.data() + digits.size(), loop.slice);
    if (error != std::errc() || end != digits.data() + digits.size()) FailHere();
    ++at_;
  }
  Expect("in");
  Expect("array");
  loop.array = ReadExpression({"loop"});
  loop.body = ParseLoopBody(id, label);
  return {0, "FOREACH over array", std::move(loop)};
}

Statement Parser::ParseJump() {
  Jump jump;
  jump.exits = tokens_[at_++].Is("exit");
  const std::string label = At({"when", ";"}) ? "" : ReadName();
  const auto target =
      std::find_if(enclosing_.rbegin(), enclosing_.rend(), [&label](const Enclosing& each) {
        return label.empty() ? each.is_loop : each.label == label;
      });
  if (target == enclosing_.rend()) {
    Fail("42601", !label.empty() ? "there is no label \"" + label +
                                       "\" attached to any block or loop enclosing this statement"
                  : jump.exits ? "EXIT cannot be used outside a loop, unless it has a label"
                               : "CONTINUE cannot be used outside a loop");
  }
  if (!jump.exits && !target->is_loop)
    Fail("42601", "block label \"" + label + "\" cannot be used in CONTINUE");
  jump.to = target->id;
  if (Accept("when")) jump.condition = ReadExpression({";"});
  const char* description = jump.exits ? "EXIT" : "CONTINUE";
  return {0, description, std::move(jump)};
}

Statement Parser::ParseReturn() {
  Expect("return");
  const bool has_outputs =
      std::ranges::any_of(routine_.parameters, &catalog::RoutineParameter::is_output);
  const bool is_variable =
      Peek(1).Is(";") && !has_outputs && FindVariable(program_, names_, {Peek().text});
  if (At({"next", "query"}) && !is_variable) {
    const bool next = tokens_[at_++].Is("next");
    if (!routine_.returns_set)
      Fail("42804", std::string("cannot use RETURN ") + (next ? "NEXT" : "QUERY") +
                        " in a non-SETOF function");
    if (!next) return {0, "RETURN QUERY", ReturnQuery{ReadCommand(";")}};
    if (has_outputs && !At({";"}))
      Fail("42804", "RETURN NEXT cannot have a parameter in function with OUT parameters");
    return {0, "RETURN NEXT", Return{true, has_outputs ? nullptr : ReadExpression({";"})}};
  }
  if (!routine_.returns_set && !has_outputs && routine_.result != sql::oid::kVoid)
    return {0, "RETURN", Return{false, ReadExpression({";"})}};
  if (At({";"})) return {0, "RETURN", Return{}};
  if (routine_.returns_set)
    Fail("42804", "RETURN cannot have a parameter in function returning set",
         "Use RETURN NEXT or RETURN QUERY.");
  if (routine_.kind == catalog::RoutineKind::kProcedure)
    Fail("42601", "RETURN cannot have a parameter in a procedure");
  Fail("42804", std::string("RETURN cannot have a parameter in function ") +
                    (has_outputs ? "with OUT parameters" : "returning void"));
}

}  // namespace borealis::plpgsql
