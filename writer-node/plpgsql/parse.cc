// Parses the outline of a body: its blocks with their declarations and handlers.
#include "writer-node/plpgsql/parse.h"

#include <utility>

#include "common/sql/functions.h"
#include "common/sql/long_work.h"
#include "writer-node/parser/parse_size.h"
#include "writer-node/parser/parser.h"
#include "writer-node/plpgsql/conditions.h"
#include "writer-node/plpgsql/parser_impl.h"

namespace borealis::plpgsql {
namespace {

// Looking a name up takes time in proportion to the visible ones.
constexpr size_t kVariablesMax = 10000;

}  // namespace

std::optional<FoundName> FindVariable(const Program& program, int last,
                                      const parser::QualifiedName& name) {
  std::optional<FoundName> plain, qualified;
  for (int at = last; at >= 0; at = program.names[static_cast<size_t>(at)].previous) {
    const Name& entry = program.names[static_cast<size_t>(at)];
    if (entry.variable >= 0) {
      if (!plain && entry.text == name[0]) plain = {entry.variable, 1};
      if (!qualified && name.size() > 1 && entry.text == name[1]) qualified = {entry.variable, 2};
      continue;
    }
    if (qualified && entry.text == name[0]) return qualified;
    if (plain) return plain;
    qualified.reset();
  }
  return std::nullopt;
}

static sql::SqlResult<std::shared_ptr<const Program>> ParseAtOnce(
    const catalog::RoutineDescriptor& routine) {
  auto program = std::make_shared<Program>();
  Parser parser(routine, program.get());
  const bool procedural = routine.language == catalog::kPlpgsqlLanguageOid;
  try {
    procedural ? parser.ParseProcedural() : parser.ParseSqlFunction();
  } catch (SyntaxFailure& failure) {
    failure.status.set_position(0);  // it would be taken for a place in the client's text
    failure.status.mutable_error().context = procedural ? "compilation of PL/pgSQL function \"" +
                                                              routine.name + "\" near line " +
                                                              std::to_string(parser.line())
                                                        : "SQL function \"" + routine.name + "\"";
    return std::move(failure.status);
  }
  return std::shared_ptr<const Program>(std::move(program));
}

sql::SqlResult<std::shared_ptr<const Program>> ParseRoutine(
    const catalog::RoutineDescriptor& routine) {
  if (routine.source.size() < parser::kLongTextBytes) return ParseAtOnce(routine);
  return sql::ComputeLong(sql::kLongWeight, [&] { return ParseAtOnce(routine); });
}

void Parser::AddName(std::string text, int variable) {
  program_.names.push_back({std::move(text), variable, names_});
  names_ = static_cast<int>(program_.names.size()) - 1;
}

int Parser::AddVariable(Variable variable) {
  if (program_.variables.size() >= kVariablesMax)
    Fail("54000", "a function can have at most " + std::to_string(kVariablesMax) + " variables");
  const int number = static_cast<int>(program_.variables.size());
  if (!variable.name.empty()) AddName(variable.name, number);
  program_.variables.push_back(std::move(variable));
  return number;
}

void Parser::DeclareParameters() {
  const bool procedural = routine_.language == catalog::kPlpgsqlLanguageOid;
  AddName(routine_.name, -1);
  int position = 0;
  for (const catalog::RoutineParameter& parameter : routine_.parameters) {
    // A function in SQL sees its inputs only.
    const bool visible = procedural || parameter.is_input();
    const int variable = AddVariable({visible ? parameter.name : ""});
    if (visible) AddName("$" + std::to_string(++position), variable);
  }
}

void Parser::DeclareTriggerVariables() {
  using namespace sql::oid;
  constexpr std::pair<const char*, sql::TypeOid> kVariables[] = {
      {"new", kRecord},           {"old", kRecord},      {"tg_name", kName},
      {"tg_when", kText},         {"tg_level", kText},   {"tg_op", kText},
      {"tg_relid", kOid},         {"tg_relname", kName}, {"tg_table_name", kName},
      {"tg_table_schema", kName}, {"tg_nargs", kInt4},   {"tg_argv", kTextArray}};
  program_.trigger_variables = static_cast<int>(program_.variables.size());
  for (const auto& [name, type] : kVariables) AddVariable({.name = name, .type = type});
}

void Parser::ParseSqlFunction() {
  DeclareParameters();
  program_.conflict = binder::Variables::Conflict::kUseColumn;
  Tokenize();
  auto text =
      routine_.standard_body ? parser::StatementsOfStandardBody(routine_.source) : routine_.source;
  auto statements = text.ok() ? parser::Parse(*text) : text.status();
  if (!statements.ok()) throw SyntaxFailure{std::move(statements.status())};
  for (const parser::ParsedStatement& statement : *statements) {
    program_.statements.push_back(
        MakeSql(std::string(statement.text), std::string(statement.text), false));
  }
}

void Parser::ParseOptions() {
  using Conflict = binder::Variables::Conflict;
  while (Accept("#")) {
    if (Accept("variable_conflict")) {
      if (!At({"error", "use_variable", "use_column"})) FailHere();
      program_.conflict = At({"error"})          ? Conflict::kError
                          : At({"use_variable"}) ? Conflict::kUseVariable
                                                 : Conflict::kUseColumn;
    } else if (Accept("print_strict_params")) {
      if (!At({"on", "off"})) FailHere();
      program_.print_strict_params = At({"on"});
    } else {
      if (At({"option"})) Fail("0A000", "#option is not supported");
      FailHere();
    }
    ++at_;
  }
}

void Parser::ParseProcedural() {
  Tokenize();
  DeclareParameters();
  if (sql::IsPolymorphic(routine_.result)) AddVariable({.name = "$0", .type = routine_.result});
  if (routine_.result == sql::oid::kTrigger) DeclareTriggerVariables();
  program_.found_variable = AddVariable({.name = "found", .type = sql::oid::kBool});
  ParseOptions();
  enclosing_.push_back({routine_.name, next_id_++, false});
  program_.body.push_back(ParseBlock(ReadLabel()));
  Accept(";");
  if (Peek().kind != Token::Kind::kEnd) FailHere();
}

std::string Parser::ReadLabel() {
  if (!Accept("<<")) return "";
  std::string label = ReadName();
  Expect(">>");
  return label;
}

void Parser::CheckEndLabel(const std::string& label) {
  if (!Peek().is_name()) return;
  const std::string end = ReadName();
  if (label.empty()) Fail("42601", "end label \"" + end + "\" specified for unlabeled block");
  if (end != label)
    Fail("42601", "end label \"" + end + "\" differs from block's label \"" + label + "\"");
}

Statement Parser::ParseBlock(const std::string& label) {
  const int outer_names = names_;
  AddName(label, -1);
  Block block;
  block.id = next_id_++;
  if (Accept("declare")) {
    while (!At({"begin"})) {
      if (At({"<<"})) Fail("42601", "block label must be placed before DECLARE, not after");
      if (!Accept("declare")) ParseDeclaration(&block);
    }
  }
  const int begins = line();
  Expect("begin");
  enclosing_.push_back({label, block.id, false});
  block.body = ParseBody();
  if (Accept("exception")) ParseHandlers(&block);
  enclosing_.pop_back();
  Expect("end");
  if (At({"if", "loop", "case"})) FailHere();
  CheckEndLabel(label);
  names_ = outer_names;
  return {begins, "statement block", std::move(block)};
}

void Parser::ReadType(Variable* variable) {
  size_t last = 0;
  while (Peek(last + 1).Is(".")) last += 2;
  if (Peek(last + 1).Is("%") && (Peek(last + 2).Is("type") || Peek(last + 2).Is("rowtype"))) {
    parser::TypeName named;
    do {
      named.names.push_back(ReadName());
    } while (Accept("."));
    Expect("%");
    named.of_column = tokens_[at_++].Is("type");
    const auto found = named.of_column ? FindVariable(program_, names_, named.names) : std::nullopt;
    if (found) {
      variable->type_of = found->variable;
      if (found->parts < named.names.size()) variable->type_of_field = named.names.back();
    } else if (named.of_column && named.names.size() == 1) {
      Fail("42601", "invalid type name \"" + named.names[0] + "%TYPE\"");
    } else {
      variable->type_name = std::move(named);
    }
    return;
  }
  const std::string text =
      ReadUntil({";", "collate", "not", "=", ":=", "default", ",", ")"}, "data type declaration");
  auto cast = parser::ParseExpression("NULL::" + text);
  if (!cast.ok()) throw SyntaxFailure{std::move(cast.status())};
  if ((*cast)->kind != parser::ExprKind::kCast) Fail("42601", "invalid type name \"" + text + "\"");
  variable->type_name = static_cast<const parser::CastExpr&>(**cast).type;
}

void Parser::ParseCursorDeclaration(Variable* cursor) {
  const int outer_names = names_;
  AddName(cursor->name, -1);
  cursor->type = sql::oid::kRefcursor;
  if (Accept("(")) {
    do {
      Variable parameter{ReadName(), cursor->line};
      ReadType(&parameter);
      cursor->cursor_parameters.push_back(AddVariable(std::move(parameter)));
    } while (Accept(","));
    Expect(")");
  }
  if (!Accept("is")) Expect("for");
  cursor->cursor_query = ReadQuery({";"});
  names_ = outer_names;
}

void Parser::ParseDeclaration(Block* block) {
  Variable variable{Peek().text, line()};
  for (size_t at = static_cast<size_t>(names_); program_.names[at].variable >= 0;
       at = static_cast<size_t>(program_.names[at].previous)) {
    if (program_.names[at].text == variable.name) FailHere("duplicate declaration");
  }
  ReadName();
  if (Accept("alias")) {
    Expect("for");
    parser::QualifiedName name = {ReadName()};
    while (Accept(".")) name.push_back(ReadName());
    const std::optional<FoundName> found = FindVariable(program_, names_, name);
    if (!found || found->parts != name.size())
      Fail("42704", "variable \"" + parser::NameText(name) + "\" does not exist");
    AddName(variable.name, found->variable);
    return Expect(";");
  }
  variable.scroll = ReadScroll();
  if (variable.scroll || At({"cursor"})) {
    Expect("cursor");
    ParseCursorDeclaration(&variable);
  } else {
    variable.constant = Accept("constant");
    ReadType(&variable);
    if (Accept("collate")) {
      do {
        variable.collation.push_back(ReadName());
      } while (Accept("."));
    }
    variable.not_null = Accept("not");
    if (variable.not_null) Expect("null");
    if (Accept(":=") || Accept("=") || Accept("default")) variable.initial = ReadExpression({";"});
    if (variable.not_null && variable.initial == nullptr) {
      Fail("22004", "variable \"" + variable.name +
                        "\" must have a default value, since it's declared NOT NULL");
    }
  }
  Expect(";");
  block->variables.push_back(AddVariable(std::move(variable)));
}

std::vector<std::string> Parser::ReadCondition() {
  if (Accept("sqlstate")) {
    std::string sqlstate = ReadString();
    if (IsSqlstate(sqlstate)) return {std::move(sqlstate)};
    --at_;
    FailHere("invalid SQLSTATE code");
  }
  const std::string name = ReadName();
  std::vector<std::string> sqlstates = SqlstatesNamed(name);
  if (sqlstates.empty()) Fail("42704", "unrecognized exception condition \"" + name + "\"");
  return sqlstates;
}

void Parser::ParseHandlers(Block* block) {
  block->sqlstate_variable =
      AddVariable({.name = "sqlstate", .type = sql::oid::kText, .constant = true});
  AddVariable({.name = "sqlerrm", .type = sql::oid::kText, .constant = true});
  do {
    Expect("when");
    Handler handler;
    do {
      const std::vector<std::string> more =
          Accept("others") ? std::vector<std::string>{""} : ReadCondition();
      handler.conditions.insert(handler.conditions.end(), more.begin(), more.end());
    } while (Accept("or"));
    Expect("then");
    handler.body = ParseBody();
    block->handlers.push_back(std::move(handler));
  } while (At({"when"}));
}

}  // namespace borealis::plpgsql
