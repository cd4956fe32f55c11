// Declares the recursive-descent parser of PL/pgSQL. Private to this module.
//
// It knows the procedural statements only. The SQL within them is cut out at the key word that ends
// it, and given to PostgreSQL's grammar. Errors are thrown as SyntaxFailure, and caught in
// parse.cc.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "writer-node/catalog/code_descriptors.h"
#include "writer-node/parser/scanner.h"
#include "writer-node/plpgsql/program.h"

namespace borealis::plpgsql {

struct SyntaxFailure {
  sql::SqlStatus status;
};

class Parser {
 public:
  Parser(const catalog::RoutineDescriptor& routine, Program* program)
      : routine_(routine), program_(*program) {}

  void ParseProcedural();
  void ParseSqlFunction();
  int line() const;

 private:
  using Token = parser::Token;
  using Words = std::initializer_list<std::string_view>;

  // A block or loop that is being parsed.
  struct Enclosing {
    std::string label;
    int id = 0;
    bool is_loop = false;
  };

  // ---- parse_tokens.cc
  void Tokenize();
  const Token& Peek(size_t ahead = 0) const {
    return tokens_[std::min(at_ + ahead, tokens_.size() - 1)];
  }
  bool At(Words words) const;
  bool Accept(std::string_view word);
  void Expect(std::string_view word);
  std::string ReadName();
  std::string ReadString();
  [[noreturn]] static void Fail(std::string_view sqlstate, std::string message,
                                std::string hint = "");
  // Fails with 42601 "<message> at or near <the next token>".
  [[noreturn]] void FailHere(const std::string& message = "syntax error") const;
  // Moves to the first of `ends` that is in no parentheses, and returns the text up to there.
  std::string ReadUntil(Words ends, std::string_view what);
  SqlPtr MakeSql(std::string text, std::string source, bool is_expression);
  SqlPtr MakeExpression(const std::string& text);
  SqlPtr ReadExpression(Words ends) { return MakeExpression(ReadUntil(ends, "expression")); }
  SqlPtr ReadQuery(Words ends);
  // Reads a command up to one of `ends`: EXECUTE with its USING, or a statement.
  Command ReadCommand(std::string_view end);
  std::vector<SqlPtr> ReadExpressionList(Words ends);
  // Reads a variable, or a field of one. With `subscripts`, any part of one.
  Target ReadTarget(bool subscripts = false);
  std::vector<Target> ReadTargets();
  Step ReadSubscripts();
  int ReadCursor();

  // ---- parse.cc: names and declarations
  void AddName(std::string text, int variable);
  int AddVariable(Variable variable);
  void DeclareParameters();
  void DeclareTriggerVariables();
  void ParseOptions();
  Statement ParseBlock(const std::string& label);
  void ParseDeclaration(Block* block);
  void ParseCursorDeclaration(Variable* cursor);
  void ReadType(Variable* variable);
  void ParseHandlers(Block* block);
  std::vector<std::string> ReadCondition();
  std::string ReadLabel();
  void CheckEndLabel(const std::string& label);

  // ---- parse_control.cc
  Body ParseBody();
  void ParseStatement(Body* body);
  Statement ParseUnlabeled();
  Statement ParseIf();
  Statement ParseCase();
  Statement ParseLoop(const std::string& label);
  Statement ParseFor(int id, const std::string& label);
  Statement ParseForRange(int id, const std::string& label, const std::string& name);
  Statement ParseForEach(int id, const std::string& label);
  Body ParseLoopBody(int id, const std::string& label);
  Statement ParseJump();
  Statement ParseReturn();

  // ---- parse_commands.cc
  Statement ParseAssignment();
  Statement ParseRaise();
  void ParseRaiseOptions(Raise* raise);
  Statement ParseAssert();
  Statement ParseSql();
  Statement ParsePerform();
  Statement ParseExecute();
  void ReadInto(Execute* execute);
  Statement ParseDiagnostics();
  Statement ParseOpen();
  Open ReadCursorArguments(int cursor);
  std::optional<bool> ReadScroll();
  Statement ParseFetch();
  bool ReadDirection(Fetch* fetch);
  Statement ParseClose();
  Statement ParseEndTransaction();

  const catalog::RoutineDescriptor& routine_;
  Program& program_;
  std::vector<Token> tokens_;
  std::vector<int> lines_;  // parallel to tokens_
  size_t at_ = 0;
  int names_ = -1;  // the last visible one
  std::vector<Enclosing> enclosing_;
  int next_id_ = 0;
  int depth_ = 0;
};

}  // namespace borealis::plpgsql
