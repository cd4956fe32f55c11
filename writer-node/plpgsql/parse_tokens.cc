// Reads the tokens of a PL/pgSQL body, and the SQL and the variables between its key words.
#include <algorithm>
#include <utility>

#include "writer-node/parser/parser.h"
#include "writer-node/plpgsql/conditions.h"
#include "writer-node/plpgsql/parser_impl.h"

namespace borealis::plpgsql {

void Parser::Tokenize() {
  auto scanned = parser::Scan(routine_.source);
  if (!scanned.ok()) throw SyntaxFailure{std::move(scanned.status())};
  tokens_ = *std::move(scanned);
  int line = 1;
  auto counted = routine_.source.begin();
  for (const Token& token : tokens_) {
    const auto start = routine_.source.begin() + token.begin;
    line += static_cast<int>(std::count(counted, start, '\n'));
    counted = start;
    lines_.push_back(line);
    if (token.Is("(") && &token != tokens_.data() && (&token - 1)->is_name())
      program_.called_names.insert((&token - 1)->text);
    const bool distinct_from =
        token.Is("from") && &token != tokens_.data() && (&token - 1)->Is("distinct");
    program_.has_queries |=
        (token.Is("from") && !distinct_from) || token.Is("table") || token.Is("execute");
  }
}

int Parser::line() const {
  return lines_.empty() ? 1 : lines_[std::min(at_, lines_.size() - 1)];
}

bool Parser::At(Words words) const {
  return std::ranges::any_of(words, [this](std::string_view word) { return Peek().Is(word); });
}

bool Parser::Accept(std::string_view word) {
  if (!Peek().Is(word)) return false;
  ++at_;
  return true;
}

void Parser::Expect(std::string_view word) {
  if (!Accept(word)) FailHere();
}

std::string Parser::ReadName() {
  if (!Peek().is_name() && Peek().kind != Token::Kind::kParameter) FailHere();
  return tokens_[at_++].text;
}

std::string Parser::ReadString() {
  if (Peek().kind != Token::Kind::kString) FailHere();
  auto value = parser::StringValue(tokens_[at_++]);
  if (!value.ok()) throw SyntaxFailure{std::move(value.status())};
  return *std::move(value);
}

void Parser::Fail(std::string_view sqlstate, std::string message, std::string hint) {
  throw SyntaxFailure{sql::SqlStatus(sqlstate, std::move(message)).WithHint(std::move(hint))};
}

void Parser::FailHere(const std::string& message) const {
  const Token& token = Peek();
  if (token.kind == Token::Kind::kEnd) Fail("42601", message + " at end of input");
  Fail("42601", message + " at or near \"" +
                    routine_.source.substr(static_cast<size_t>(token.begin),
                                           static_cast<size_t>(token.end - token.begin)) +
                    "\"");
}

std::string Parser::ReadUntil(Words ends, std::string_view what) {
  const size_t first = at_;
  for (int depth = 0; depth > 0 || !At(ends); ++at_) {
    depth += At({"(", "["}) ? 1 : At({")", "]"}) ? -1 : 0;
    const bool over = Peek().kind == Token::Kind::kEnd || Peek().Is(";");
    if (depth < 0 || (over && depth > 0)) FailHere("mismatched parentheses");
    if (!over) continue;
    if (std::ranges::count(ends, ";") > 0) FailHere();
    Fail("42601", "missing \"" + UpperCase(*ends.begin()) + "\" at end of SQL " +
                      (what == "expression" ? "expression" : "statement"));
  }
  if (at_ == first) FailHere("missing " + std::string(what));
  return routine_.source.substr(static_cast<size_t>(tokens_[first].begin),
                                static_cast<size_t>(tokens_[at_ - 1].end - tokens_[first].begin));
}

SqlPtr Parser::MakeSql(std::string text, std::string source, bool is_expression) {
  auto out = std::make_unique<Sql>();
  auto parsed = parser::Parse(source);
  if (parsed.sqlstate() == "42601") throw SyntaxFailure{std::move(parsed.status())};
  if (!parsed.ok()) {
    out->refusal = std::move(parsed.status());
  } else if (parsed->size() != 1 ||
             (is_expression && parsed->front().statement->kind != parser::StatementKind::kSelect)) {
    Fail("42601", "syntax error in \"" + text + "\"");
  } else {
    out->statement = std::move(parsed->front().statement);
  }
  program_.has_queries |=
      out->statement == nullptr || out->statement->kind != parser::StatementKind::kSelect;
  out->id = program_.sql_count++;
  out->text = std::move(text);
  out->source = std::move(source);
  out->is_expression = is_expression;
  out->names = names_;
  return out;
}

SqlPtr Parser::MakeExpression(const std::string& text) {
  return MakeSql(text, "SELECT " + text, true);
}

SqlPtr Parser::ReadQuery(Words ends) {
  const std::string text = ReadUntil(ends, "SQL statement");
  return MakeSql(text, text, false);
}

std::vector<SqlPtr> Parser::ReadExpressionList(Words ends) {
  std::vector<SqlPtr> list;
  do {
    list.push_back(ReadExpression(ends));
  } while (Accept(","));
  return list;
}

Command Parser::ReadCommand(std::string_view end) {
  Command command;
  command.dynamic = Accept("execute");
  command.sql = command.dynamic ? ReadExpression({end, "using"}) : ReadQuery({end});
  if (Accept("using")) command.parameters = ReadExpressionList({end, ","});
  return command;
}

Step Parser::ReadSubscripts() {
  Step step;
  while (Accept("[")) {
    Subscript& subscript = step.subscripts.emplace_back();
    if (!At({":"})) subscript.upper = ReadExpression({"]", ":"});
    if (Accept(":")) {
      subscript.is_slice = true;
      subscript.lower = std::move(subscript.upper);
      if (!At({"]"})) subscript.upper = ReadExpression({"]"});
    }
    Expect("]");
  }
  return step;
}

Target Parser::ReadTarget(bool subscripts) {
  parser::QualifiedName name = {ReadName()};
  while (Accept(".")) name.push_back(ReadName());
  const std::optional<FoundName> found = FindVariable(program_, names_, name);
  if (!found) Fail("42601", "\"" + parser::NameText(name) + "\" is not a known variable");
  const Variable& variable = program_.variables[static_cast<size_t>(found->variable)];
  if (variable.constant) Fail("22005", "variable \"" + variable.name + "\" is declared CONSTANT");
  Target target{found->variable};
  for (size_t i = found->parts; i < name.size(); ++i) target.path.push_back({name[i]});
  while (subscripts && At({"[", "."}))
    target.path.push_back(Accept(".") ? Step{ReadName()} : ReadSubscripts());
  if (target.path.size() > parser::kMaxDepth) Fail("54001", "stack depth limit exceeded");
  return target;
}

std::vector<Target> Parser::ReadTargets() {
  std::vector<Target> targets;
  do {
    targets.push_back(ReadTarget());
  } while (Accept(","));
  return targets;
}

int Parser::ReadCursor() {
  parser::QualifiedName name = {ReadName()};
  while (Accept(".")) name.push_back(ReadName());
  const std::optional<FoundName> found = FindVariable(program_, names_, name);
  if (!found) Fail("42601", "\"" + parser::NameText(name) + "\" is not a known variable");
  if (found->parts != name.size() || At({"["}))
    Fail("42804", "cursor variable must be a simple variable");
  return found->variable;
}

}  // namespace borealis::plpgsql
